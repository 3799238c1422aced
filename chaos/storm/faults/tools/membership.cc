#include "chaos/storm/faults/tools/membership.h"

#include "base/assert.h"

namespace rift::chaos::storm {

// The nodes that administrators may ask. A node that the cluster map does not name cannot answer.
std::vector<NodeId> Membership::members() {
  std::vector<NodeId> result;
  const auto map = cluster_.catalog();
  if (!map) return result;
  for (const auto& [id, member] : map->members) {
    if (member.state == topology::MemberState::active && !is_cut_off(id)) result.push_back(id);
  }
  return result;
}

void Membership::begin_change() {
  ASSERT(!is_changing_);
  is_changing_ = true;
}

}  // namespace rift::chaos::storm
