// Watches the Raft group of a cp keyspace during a run, by the status of its nodes: who leads, how
// often that changed, when a cut-off leader stepped down, and when all replicas had caught up after
// the heal. The times are as exact as the statuses are frequent. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/check/row.h"
#include "kv/admin.h"

namespace rift::chaos::experiment {

using Statuses = std::map<NodeId, NodeStatus>;  // of the nodes that answer

class GroupWatch {
 public:
  GroupWatch(PartitionId partition, std::vector<NodeId> owners) : partition_(partition), owners_(std::move(owners)) {}

  void begin_fault(Time now);  // the first one
  void end_fault(Time now);    // the last one
  void observe(Time now, const Statuses& statuses, const std::optional<topology::Keyspace>& keyspace);

  // Of the nodes that claim to lead, the one with the highest term.
  std::optional<NodeId> leader() const { return leader_; }
  const std::vector<NodeId>& claimants() const { return claimants_; }
  const std::vector<NodeId>& owners() const { return owners_; }
  // Adds what the group tells: terms, leader, times.
  void add_to(check::RowFacts& facts) const;

 private:
  const ReplicaStatus* replica_of(const Statuses& statuses, NodeId node) const;
  bool have_caught_up(const Statuses& statuses) const;
  bool match_spec(const Statuses& statuses, const topology::Keyspace& keyspace) const;

  PartitionId partition_;
  std::vector<NodeId> owners_;
  std::optional<NodeId> leader_;
  std::vector<NodeId> claimants_;
  Term highest_;
  std::optional<Time> fault_began_;
  std::optional<NodeId> first_leader_;  // when the fault began
  Term first_term_;
  std::optional<Time> healed_;
  std::optional<LogIndex> committed_at_heal_;
  check::RowFacts facts_;
};

}  // namespace rift::chaos::experiment
