// Writes: admits, proposes and answers the writes of one cp replica. An admitted write may wait in
// the WriteQueue, in the LockQueue, among the Proposals, and with level ALL until every voter has
// it. It gets exactly one answer: when its entry is applied, when another entry takes its place, or
// when time runs out. CpReplica owns it, on the shard's thread.
#pragma once

#include <deque>

#include "cp/core.h"
#include "cp/txn/lock_queue.h"
#include "cp/write/proposals.h"
#include "cp/write/write_queue.h"

namespace rift::cp {

class Writes {
 public:
  explicit Writes(Core& core) : core_(core) {}

  Result<void> submit(std::vector<Request> writes, Round& round);
  // Proposes queued writes if it can. Returns true if it did: the core then has new effects.
  Result<bool> release_queued(Round& round);
  pacing::Pace pace(std::size_t queued_bytes, const Turn& turn) const;
  // The queued writes are refused. Those already proposed wait for their outcome.
  void lose_leadership(Turn& turn);
  void refuse_queued(Code code, const std::string& why, Turn& turn);

  // Call begin_answers() once before a round's entries are applied, and answer() after each one.
  void begin_answers() { peers_ = core_.raft.peers(); }
  void answer(const raft::Entry& entry, std::span<const Applied> results, Turn& turn);
  void answer_superseded(const raft::Superseded& superseded, Turn& turn);
  // Answers the applied writes of level ALL that every voter has, or whose time is over.
  void release_ack_waits(Turn& turn);
  void end_ack_waits(Turn& turn);  // answers all of them: they are done, but ALL was not reached
  void expire_proposed(Turn& turn);
  void expire_queued(Turn& turn);

  // For Turn::note(): `node` has the entries of `term` up to `match` on disk.
  void note_stored(NodeId node, Term term, LogIndex match, Turn& turn) const;

  std::size_t proposed() const { return proposals_.waiting(); }
  std::size_t waiting() const { return proposals_.waiting() + ack_waits_.size() + queue_.size() + locks_.size(); }
  std::size_t waiting_for_locks() const { return locks_.size(); }
  Time next_deadline() const;
  void check_invariants() const;

 private:
  // A committed write of level ALL that waits until every voter has it on disk.
  struct AckWait {
    LogIndex index{};
    Time deadline{};
    Response response{};
  };

  // admission.cc
  std::vector<Request> admit(std::vector<Request> writes, Turn& turn);
  std::optional<Response> refuse_under_pressure(const Request& request, Turn& turn) const;
  std::optional<Response> refuse_too_wide(const Request& request, Turn& turn) const;

  // writes.cc
  bool must_gather(std::size_t bytes, Turn& turn) const;
  void follow_commits(Turn& turn);
  void hold_or_refuse(std::vector<Request> writes, Round& round);
  Result<void> propose_unlocked(std::vector<Request> writes, Round& round);
  Result<void> propose(std::vector<Request> writes, Round& round);
  void refuse_all(const std::vector<RequestId>& ids, Code code, const std::string& why, const std::string& hint,
                  Turn& turn);

  // write_answers.cc
  Response response_to(const Waiter& waiter, const raft::Entry& entry, const Applied& result) const;
  std::vector<NodeId> holders_of(LogIndex index) const;

  Core& core_;
  Proposals proposals_;
  WriteQueue queue_;
  LockQueue locks_{core_};
  // For each uncommitted proposal: its last entry, and when it was made.
  std::deque<std::pair<LogIndex, Time>> uncommitted_;
  Duration last_commit_time_{};
  std::deque<AckWait> ack_waits_;
  Time next_ack_deadline_ = Time::max();  // no later than the earliest deadline in ack_waits_
  std::vector<raft::PeerStatus> peers_;   // as of begin_answers() or the last release_ack_waits()
};

}  // namespace rift::cp
