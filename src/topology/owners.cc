#include "topology/owners.h"

#include <algorithm>
#include <tuple>

#include "base/node_list.h"
#include "topology/moves.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::topology {
namespace {

struct Load {
  // The number of partitions of one mode whose first owner the node is. In cp, that is the
  // preferred leader; in ap, the owner that clients ask first.
  std::map<NodeId, std::size_t> leads;
  std::map<NodeId, std::size_t> owns;  // partitions of both modes
};

// Leaves out `_system`, which is on every node.
Load load_of(const Catalog& catalog, Mode mode) {
  Load load;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    if (keyspace.id == system_keyspace) continue;
    for (const Partition& partition : keyspace.partitions) {
      if (keyspace.mode == mode) ++load.leads[final_owners(partition).front()];
      for (const NodeId owner : final_owners(partition)) ++load.owns[owner];
    }
  }
  return load;
}

std::size_t count(const std::map<NodeId, std::size_t>& counts, NodeId node) {
  const auto it = counts.find(node);
  return it == counts.end() ? 0 : it->second;
}

}  // namespace

bool is_active(const Catalog& catalog, NodeId node) {
  const Member* member = catalog.member(node);
  return member != nullptr && member->state == MemberState::active;
}

std::vector<NodeId> active_members(const Catalog& catalog) {
  std::vector<NodeId> nodes;
  for (const auto& [node, member] : catalog.members) {
    if (member.state == MemberState::active) nodes.push_back(node);
  }
  return nodes;
}

// The same order as by crowding_of(), without computing that for each candidate.
std::vector<NodeId> least_crowding(const Catalog& catalog, const Keyspace& keyspace, const std::vector<NodeId>& owners,
                                   std::vector<NodeId> candidates) {
  std::erase_if(candidates, [&](NodeId node) { return holds(owners, node); });
  if (!keyspace.region_copies.empty())
    std::erase_if(candidates, [&](NodeId node) { return room_beside(catalog, keyspace, owners, node) <= 0; });
  if (candidates.empty() || !has_regions(catalog)) return candidates;
  std::map<std::string_view, std::size_t> counts;
  for (const NodeId owner : owners) counts[region_of(catalog, owner)] += is_active(catalog, owner) ? 1U : 0U;
  const auto weight = [&](NodeId node) {
    const std::string& region = region_of(catalog, node);
    return std::pair(counts[region], region != keyspace.leader_region);
  };
  const auto least = weight(std::ranges::min(candidates, {}, weight));
  std::erase_if(candidates, [&](NodeId node) { return weight(node) != least; });
  return candidates;
}

// Among equals, takes the next node in a rotation that starts at the partition's id. Otherwise the
// same few nodes could share all their partitions.
std::vector<NodeId> choose_owners(const Catalog& catalog, const Keyspace& keyspace, PartitionId partition) {
  std::vector<NodeId> rest = active_members(catalog);
  std::rotate(rest.begin(), rest.begin() + static_cast<std::ptrdiff_t>(partition.value() % rest.size()), rest.end());
  const Load load = load_of(catalog, keyspace.mode);
  std::vector<NodeId> owners;
  while (owners.size() < keyspace.copies) {
    const bool leads = owners.empty();
    const auto weight = [&](NodeId n) { return std::tuple(leads ? count(load.leads, n) : 0, count(load.owns, n)); };
    owners.push_back(std::ranges::min(least_crowding(catalog, keyspace, owners, rest), {}, weight));
    std::erase(rest, owners.back());
  }
  return owners;
}

NodeId choose_another_owner(const Catalog& catalog, const Keyspace& keyspace, const Partition& partition) {
  const Load load = load_of(catalog, Mode::cp);  // `owns` is the same for either mode
  const auto best = least_crowding(catalog, keyspace, final_owners(partition), active_members(catalog));
  return best.empty() ? NodeId() : std::ranges::min(best, {}, [&](NodeId node) { return count(load.owns, node); });
}

std::size_t fewest_copies(const Keyspace& keyspace) {
  const auto fewest = [](const Partition& a, const Partition& b) { return a.owners.size() < b.owners.size(); };
  return std::min_element(keyspace.partitions.begin(), keyspace.partitions.end(), fewest)->owners.size();
}

}  // namespace rift::topology
