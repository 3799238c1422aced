#include "cp/members/succession.h"

#include <algorithm>
#include <tuple>

#include "topology/regions.h"

namespace rift::cp {

std::vector<NodeId> order_of_succession(std::vector<NodeId> voters, PartitionId partition, const topology::View& view) {
  NodeId preferred;
  std::string region;
  for (const auto& [name, keyspace] : view.catalog->keyspaces) {
    const auto found = std::ranges::find(keyspace.partitions, partition, &topology::Partition::id);
    if (found == keyspace.partitions.end() || found->owners.empty()) continue;
    preferred = found->owners.front();
    region = keyspace.leader_region;
  }
  const auto rank = [&](NodeId node) {
    const bool is_elsewhere = !region.empty() && topology::region_of(*view.catalog, node) != region;
    const std::uint64_t lot = Rng((std::uint64_t{partition.value()} << 32) + node.value()).next();
    return std::tuple(!view.reaches(node), is_elsewhere, node != preferred, lot, node);
  };
  std::sort(voters.begin(), voters.end(), [&](NodeId a, NodeId b) { return rank(a) < rank(b); });
  return voters;
}

std::optional<NodeId> first_in_leader_region(std::vector<NodeId> voters, PartitionId partition,
                                             const topology::View& view) {
  if (voters.empty() || !view.catalog) return std::nullopt;
  const NodeId first = order_of_succession(std::move(voters), partition, view).front();
  for (const auto& [name, keyspace] : view.catalog->keyspaces) {
    const bool is_there =
        !keyspace.leader_region.empty() && topology::region_of(*view.catalog, first) == keyspace.leader_region;
    if (is_there && std::ranges::count(keyspace.partitions, partition, &topology::Partition::id) > 0) return first;
  }
  return std::nullopt;
}

Result<void> replace_if_leader(NodeId gone, Core& core, Round& round) {
  if (core.raft.leader() != gone || !core.has_copy() || core.health == Health::recovering) return {};
  std::vector<NodeId> voters = core.raft.config()->all_voters();
  std::erase(voters, gone);
  if (core.view && core.view->catalog)
    voters = order_of_succession(std::move(voters), core.options.partition, *core.view);
  const auto ahead = std::ranges::find(voters, core.options.self) - voters.begin();
  return core.raft.replace_leader(static_cast<std::size_t>(ahead), round.context);
}

}  // namespace rift::cp
