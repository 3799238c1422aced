// ReplicaKeeper starts and stops the replicas of this node, so that they match the cluster map. Its
// ReplicaHost knows the disk; the keeper tells the loop, the router and the map follower. Used on
// the shard's thread. A function that takes a Turn must be called inside a job.
//
// Invariant, between rounds: the loop hosts no replica that the status reports as not running.
#pragma once

#include <string>

#include "kv/admin.h"
#include "node/context.h"
#include "node/map/replica_host.h"

namespace rift::node {

class ReplicaKeeper {
 public:
  // Why a replica stops. Its open requests get this answer.
  struct Reason {
    Code code = Code::wrong_node;
    std::string why;
  };

  ReplicaKeeper(const Context& context, const StartState& start);

  ReplicaHost& host() { return host_; }

  void start_missing(Turn& turn);
  void start(const topology::Keyspace& keyspace, const topology::Partition& partition, Turn& turn);
  // Stops the replica and answers its requests. Its records stay on the disk.
  void stop(PartitionId partition, const Reason& reason);
  // Stops the replica and deletes its records.
  void remove(PartitionId partition, const Reason& reason, Turn& turn);
  // Removes the replicas of partitions that the map no longer names.
  void remove_dropped(Turn& turn);
  // Removes the replicas that their groups have removed, if the map agrees. Call it often.
  void remove_released();
  // Begins to delete what the lost-write log holds of dropped partitions.
  void forget_dropped_losses();

  void transfer(PartitionId partition, NodeId to, Admin::Done<void> done);  // as in Admin

  const NodeCounters& counters() const { return counters_; }
  void check_invariants() const;

 private:
  void delete_dropped_losses();

  Env& env_;
  const Options& options_;
  ShardLoop& loop_;
  MapFollower& map_;
  Router& router_;
  ReplicaHost host_;
  NodeCounters counters_;
};

}  // namespace rift::node
