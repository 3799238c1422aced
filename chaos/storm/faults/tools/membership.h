// The members of the cluster as a storm's administrator sees them, and that administrator.
//
// Invariant: one change at a time, of members, of their disks, or of the replication factor.
#pragma once

#include <set>
#include <vector>

#include "chaos/sim/administrator.h"
#include "chaos/sim/cluster.h"

namespace rift::chaos::storm {

class Membership {
 public:
  explicit Membership(sim::Cluster& cluster)
      : cluster_(cluster), administrator_(cluster, [this] { return members(); }) {}

  // The active members of the newest cluster map, without those that are cut off. Empty if no node
  // is up.
  std::vector<NodeId> members();
  // The administrator does not ask a member that is cut off.
  void mark_cut_off(NodeId id) { cut_off_.insert(id); }
  void clear_cut_off() { cut_off_.clear(); }
  bool is_cut_off(NodeId id) const { return cut_off_.contains(id); }

  bool is_changing() const { return is_changing_; }
  void begin_change();
  void end_change() { is_changing_ = false; }

  sim::Administrator& administrator() { return administrator_; }
  const sim::Administrator& administrator() const { return administrator_; }

 private:
  sim::Cluster& cluster_;
  sim::Administrator administrator_;
  std::set<NodeId> cut_off_;
  bool is_changing_ = false;
};

}  // namespace rift::chaos::storm
