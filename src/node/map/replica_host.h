// The replicas that belong on this node's disk: decides which do, creates and opens them, and says
// why one cannot run. ShardLoop runs what is opened here. Owned by ReplicaKeeper.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/identity.h"
#include "node/map/map_follower.h"
#include "node/map/replica_factory.h"

namespace rift::node {

class ReplicaHost {
 public:
  ReplicaHost(const Options& options, const MapFollower& map, const StartState& start);

  ReplicaSeed seed(const topology::Keyspace& keyspace, const topology::Partition& partition);
  struct Opened {
    std::unique_ptr<Replica> replica;  // null: none runs here now
    std::uint64_t generation = 0;      // of its group
  };
  // Opens the replica, and creates it first if it is new. Errors: it cannot run. Nothing of what
  // it wrote stays then.
  Result<Opened> open(const topology::Keyspace& keyspace, const topology::Partition& partition, Turn& turn);
  // Deletes everything that is stored for the partition. The caller has stopped the replica.
  void remove(PartitionId partition, Turn& turn);
  // The partitions with a replica on this disk that the map no longer names. The caller must
  // remove() them: each is returned only once.
  std::vector<PartitionId> take_dropped(Turn& turn);

  // The replica belongs to a group that quorum recovery has replaced. It does not run, and its
  // records stay until the new group is heard (Recoverer).
  bool awaits_successor(PartitionId partition) const { return superseded_.contains(partition); }
  void end_wait_for_successor(PartitionId partition) { superseded_.erase(partition); }
  bool has_failed(PartitionId partition) const { return failed_.contains(partition); }
  std::vector<ReplicaStatus> not_running() const;

  bool had_unclean_stop() const { return unclean_start_; }
  const causal::Stamper& stamper() const { return services_.stamper; }
  ap::Ledger& ledger() { return services_.ledger; }
  void set_batching_members(std::set<NodeId> nodes) { services_.batching_members = std::move(nodes); }
  void set_older_members(const std::vector<NodeId>& nodes) { services_.older_members = {nodes.begin(), nodes.end()}; }

 private:
  Result<bool> belongs_here(const topology::Keyspace& keyspace, const topology::Partition& partition, Turn& turn);
  Result<void> ensure_bootstrap(const ReplicaSeed& seed, Turn& turn);
  Result<Opened> open_in_turn(ReplicaSeed seed, Turn& turn);
  std::set<NodeId> hint_targets(PartitionId partition, Turn& turn);

  const Options& options_;
  const MapFollower& map_;
  const bool unclean_start_;
  ApServices services_;
  std::map<PartitionId, ReplicaStatus> failed_;      // replicas that belong here and cannot run
  std::map<PartitionId, ReplicaStatus> superseded_;  // awaits_successor(); their last status
  // Partitions that may have records on this disk. Unknown before the first map.
  std::optional<std::set<PartitionId>> seen_;
  std::set<NodeId> owners_seen_;  // in all maps since the start
};

}  // namespace rift::node
