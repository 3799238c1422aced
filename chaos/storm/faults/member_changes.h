// What administrators do to members and replicas during a storm. One new node at a time (the
// guest) joins, gets a replica of the cp keyspace and a vote, has its disk replaced, and leaves.
// Whatever was begun is completed, even after the storm.
#pragma once

#include <optional>

#include "chaos/storm/faults/cp_ambushes.h"
#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

class MemberChanges {
 public:
  MemberChanges(Toolbox& tools, const ElectionDuel& duel)
      : tools_(tools), cluster_(tools.cluster), administrator_(tools.membership.administrator()), duel_(duel) {}

  // Each does nothing while another change is under way.
  void advance_guest();
  void shrink_and_grow();
  bool has_guest() const { return guest_.has_value(); }

 private:
  void add_guest();
  void replace_guest_disk();
  void retire_guest();
  void remove_guest(NodeId id);
  void forget_when_removed(NodeId guest);
  bool is_in_no_group(NodeId guest);

  Toolbox& tools_;
  sim::Cluster& cluster_;
  sim::Administrator& administrator_;
  const ElectionDuel& duel_;
  std::optional<NodeId> guest_;
};

void transfer_leadership(Toolbox& tools);

}  // namespace rift::chaos::storm
