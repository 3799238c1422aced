// The Raft group of a keyspace's first partition in a simulated cluster. It reads the memory and
// the disks of the nodes, so looking does not change the history.
#pragma once

#include "chaos/fault/fault.h"
#include "chaos/sim/cluster.h"
#include "raft/raft.h"

namespace rift::chaos::lab {

class RaftGroup {
 public:
  RaftGroup(sim::Cluster& cluster, const topology::Keyspace& keyspace);

  const std::string& keyspace() const { return keyspace_; }
  const fault::Nodes& voters() const { return voters_; }  // ascending
  std::size_t majority() const { return voters_.size() / 2 + 1; }

  // Null if the node is down. Valid until time passes.
  const raft::Raft* core(NodeId node) const;
  // The time left on the election timer. Nothing if the node leads or is down.
  std::optional<Duration> timer(NodeId node) const;
  // Nothing if the node's log has no such entry. A node that is down still has its log.
  std::optional<raft::Entry> entry(NodeId node, LogIndex index) const;

 private:
  sim::Cluster& cluster_;
  std::string keyspace_;
  PartitionId partition_;
  fault::Nodes voters_;
};

}  // namespace rift::chaos::lab
