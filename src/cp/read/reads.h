// Reads: the reads of one cp replica. Level ONE reads the applied state at once. MAJORITY and ALL
// are linearizable, by ReadIndex: a leader starts a read round in its Raft core, a follower sends a
// query to the leader. A follower that lacks its state, or much of the log, refuses them and names
// the leader. CpReplica owns it, on the shard's thread, and reports changes of leader and state.
// Refusals go to the clients; an error that is returned means that this replica has failed.
#pragma once

#include <algorithm>

#include "cp/core.h"
#include "cp/read/freshness.h"
#include "cp/read/read_queue.h"

namespace rift::cp {

// Answers are much larger than requests. Once a round has served this many bytes, it starts no
// further read.
constexpr std::size_t read_bytes_per_round_max = 2 * limits::mebi;

class Reads {
 public:
  explicit Reads(Core& core) : core_(core) {}
  // Call this once, with a random number. So the answer to a query of an earlier run of this
  // process is not taken for an answer to one of this run.
  void start_call_ids(std::uint64_t last) { last_call_id_ = last; }

  // Apply what is committed first: level ONE reads the state as it is.
  Result<void> submit(std::vector<Request> reads, Round& round);
  void cancel(std::span<const RequestId> requests) { queue_.cancel(requests); }
  void confirm(const raft::ReadReady& ready);  // the core has confirmed a read round
  Result<void> on_reply(NodeId from, const wire::ReadIndexReply& reply, Round& round);
  // Serves what the applied state may serve. All calls of a round share the limit of bytes.
  Result<void> serve(Turn& turn);
  void begin_tick() { served_bytes_ = 0; }  // renews the limit, even if no time has passed

  void lose_leadership(Turn& turn);
  void on_leader_changed(NodeId leader, Turn& turn);  // 0: there is none now
  // If the leader has changed since the last call, sends it a single query for all reads that
  // waited for the old one, and returns true: the core may then have new effects.
  Result<bool> restart_queries(Round& round);
  // Repeats queries that have waited too long: the query or its answer may be lost.
  void repeat_queries(Round& round);
  Result<void> keep_fresh(Round& round);  // for reads with max_staleness; due at next_repeat()
  bool needs_proof(Time now) const;       // the next keep_fresh() sends a routine query
  bool lacks_proof() const { return core_.options.keeps_proof && !freshness_.has_proof(); }
  void state_replaced() { freshness_.forget(); }

  void refuse_expired(Turn& turn);
  void refuse_unreachable(Turn& turn);  // reads of level ALL, if a voter cannot be reached
  void refuse_all(const std::string& why, Turn& turn);

  std::size_t waiting() const { return queue_.waiting(); }
  Time next_deadline() const { return queue_.next_deadline(); }
  Time next_repeat() const { return std::min(queue_.next_repeat(), freshness_.next_refresh()); }
  bool has_more() const { return has_more_; }  // the limit of bytes left some unserved
  // For Turn::note(): `from` has confirmed the read rounds up to this one.
  void note_confirmed(NodeId from, raft::ReadRound read_round, Turn& turn) const;
  void check_invariants() const { queue_.check_invariants(); }

 private:
  // reads.cc
  void add_local(std::vector<PendingRead> reads, LogIndex index, Turn& turn);
  Result<void> start_all(std::vector<PendingRead> reads, Round& round);
  Result<void> start(std::vector<PendingRead> reads, bool needs_all, Round& round);
  std::optional<Duration> bound_within(const Request& request, Time now);
  Result<void> probe_freshness(Round& round);
  std::uint64_t next_call_id();
  void ask_leader(std::uint64_t call_id, Turn& turn);
  raft::ReadRound echoed_by_all() const;

  // read_intents.cc
  // Moves the read to `held` if it has to wait for a transaction.
  Result<void> answer_or_hold(PendingRead& read, const ReadBatch& batch, ReadBatch& held, Turn& turn);
  Result<const OpenTxn*> oldest_writer(const PendingRead& read, Turn& turn);
  void refuse_for_lock(const PendingRead& read, Turn& turn);
  void claim_keys();  // brings Core::read_claims up to date

  // read_answers.cc
  void refuse(const std::vector<PendingRead>& reads, Code code, const std::string& why, Turn& turn);
  std::string why_expired(const ReadBatch& batch) const;
  Result<void> answer(const PendingRead& read, ReadPath path, Turn& turn);
  Result<void> answer_get(ByteView key, Response& response, Turn& turn);
  Result<void> answer_multi_get(const Operands& operands, Response& response, Turn& turn);

  Core& core_;
  ReadQueue queue_;
  Freshness freshness_;
  std::uint64_t last_call_id_ = 0;
  bool must_restart_ = false;  // restart_queries() has to ask a new leader
  LogIndex hurried_for_;       // the last token for which the leader was queried
  bool has_more_ = false;
  bool has_overtaken_ = false;    // some waiting read may be PendingRead::is_overtaken
  std::size_t served_bytes_ = 0;  // in the round of served_at_, or since begin_tick()
  Time served_at_{};
};

}  // namespace rift::cp
