// RepairRequests: how a replica that does not trust its own state asks the other nodes for theirs
// (repair.h), and how a leader answers: with the state that its snapshot must include. CpReplica
// owns it, on the shard's thread.
#pragma once

#include <map>

#include "cp/core.h"
#include "cp/snapshot/snapshot_sender.h"

namespace rift::cp {

// The nodes that the catalog lists as owners of the partition; empty if no keyspace has it.
std::vector<NodeId> owners_of(PartitionId id, const topology::Catalog& catalog);

class RepairRequests {
 public:
  explicit RepairRequests(Core& core) : core_(core) {}

  // On the replica that needs a state.
  void begin(Turn& turn);
  bool ask_due(Time now);  // true when it is time to ask (again)
  void ask(Round& round);
  bool wants(const wire::SnapshotOffer& offer) const;  // true for a healthy replica that lags, too
  void end() { known_before_.clear(); }
  // True when the others can decide without this replica, which the barrier of repair.h requires.
  bool has_enough_helpers() const;
  // Call this before the replica drops its log, and with it the configuration.
  void keep_helpers() { known_before_ = helpers(); }
  Time next_wake() const { return core_.health != Health::good ? next_ask_ : Time::max(); }

  // On the leader: what to send. Nothing: the request is refused for now, and will be repeated.
  Result<std::optional<SnapshotSender::Want>> on_request(NodeId from, const wire::SnapshotRequest& request,
                                                         Round& round);
  void forget_barriers() { barriers_.clear(); }  // the role has changed

 private:
  // The log entry that a snapshot for a recovering peer must include.
  struct Barrier {
    std::uint64_t request_id = 0;
    LogIndex index{};
  };
  std::vector<NodeId> helpers() const;  // the nodes that could send a new state

  Core& core_;
  std::uint64_t request_id_ = 0;      // a recovering replica takes only a snapshot sent for it
  std::vector<NodeId> known_before_;  // the helpers at the time when this replica lost its log
  Time next_ask_{};
  std::map<NodeId, Barrier> barriers_;
};

}  // namespace rift::cp
