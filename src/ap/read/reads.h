// Coordinates gets and multi_gets: keeps the table of the reads that wait (pending_read.h), passes
// each event to its read, and responds when one ends. Part of ApReplica.
//
// ONE answers from the local copy, unless that is catching up. MAJORITY and ALL ask the other
// owners for versions, and fetch the value only if another owner has a newer one. Before they
// answer, they make as many owners as the level needs hold the returned version, this node
// included. If that takes too long, the client gets the value marked as degraded, with the level
// that holds it. An atomic keyspace refuses, because its keys are linearizable.
//
// If the client names a version that it has seen (Request::seen), no level returns an older one.
// If no reachable owner holds that version, the read fails soon. A read has no effect, so one
// that misses its level is not done. The same holds if the node lacks memory for the values of
// waiting reads.
//
// Invariant: only reads in the table wait for the disk.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "ap/core.h"
#include "ap/hints/hint_book.h"
#include "ap/read/joint_reads.h"
#include "ap/read/pending_read.h"
#include "ap/read/quick_owners.h"
#include "ap/read/staleness.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class Reads {
 public:
  Reads(Core& core, HintBook& hints, Staleness& staleness)
      : core_(core), hints_(hints), staleness_(staleness), joints_(*core.options.waiting_reads) {}
  Reads(const Reads&) = delete;  // the pending reads refer to its members
  Reads& operator=(const Reads&) = delete;

  Result<void> submit(const Request& request, Turn& turn);  // get, multi_get
  // Brings to this copy what the owners of the write's level hold, so that the write can remove it.
  // take_gathered() then returns the write, with the time that is left. If the read fails, the
  // client gets its refusal.
  Result<void> gather(Request write, Turn& turn);
  std::vector<Request> take_gathered() { return std::exchange(gathered_, {}); }
  // Call after a step of a move: begins all reads again, because their answers were for other
  // owners.
  Result<void> restart(Turn& turn);
  bool waits(std::uint64_t call_id) const { return pending_.contains(call_id); }
  Result<void> on_versions(NodeId from, const wire::VersionsReply& reply, Turn& turn);
  Result<void> on_fetched(NodeId from, const wire::FetchReply& reply, Turn& turn);
  Result<void> on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn);
  Result<void> on_durable(Turn& turn);  // call when more of Core::rounds are durable
  Result<void> on_deadline(std::uint64_t call_id, Turn& turn);
  void cancel(Cancelled cancelled);
  // Call when this node no longer serves the partition: refuses all pending reads.
  void let_go(Turn& turn);
  std::size_t size() const { return pending_.size(); }
  void check_invariants() const;

 private:
  using Entry = std::map<std::uint64_t, PendingRead>::iterator;
  using Progress = PendingRead::Progress;

  Result<void> submit_joint(const Request& request, Turn& turn);
  Result<void> read_key(const Request& request, ReadPart part, Turn& turn);
  void respond_from_own_copy(const Request& request, ReadPart part, const Slot& slot, Turn& turn);
  Result<void> begin(ReadTerms terms, ReadQuorum quorum, Turn& turn);
  Entry find_by_question(std::uint64_t token);
  // Responds and ends the read, unless it is still waiting. Do not use `entry` afterwards.
  Result<void> settle(Entry entry, Progress progress, Turn& turn);
  Result<void> restart_one(Entry entry, Turn& turn);
  // Removes a read that needs no further response. Returns the next entry.
  Entry end(Entry entry);
  void complete(const PendingRead& read, Turn& turn);
  void pass_write_on(const PendingRead& read, Turn& turn);
  // Responds to a get, or hands the response for one key to its multi_get.
  void respond(ReadPart part, Response response, Turn& turn);
  void respond_when_durable(ReadPart part, Response response, Turn& turn);
  void refuse_for_memory(RequestId request, ReadPart part, Turn& turn);

  Core& core_;
  HintBook& hints_;
  Staleness& staleness_;
  DiskWaits own_disk_;
  QuickOwners quick_owners_;
  std::map<std::uint64_t, PendingRead> pending_;  // by call id
  JointReads joints_;
  std::vector<Request> gathered_;
};

}  // namespace rift::ap
