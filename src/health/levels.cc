#include "health/levels.h"

#include <algorithm>

#include "base/node_list.h"
#include "topology/loss.h"
#include "topology/regions.h"

namespace rift::health {
namespace {

Quorum majority_of(const std::vector<NodeId>& replicas, const Losses& lost, const std::string& region = {}) {
  const std::size_t full = replicas.size() + count_lost_in(lost, region);
  return {.replicas = replicas, .needed = std::clamp<std::size_t>(replicas.size(), 1, full / 2 + 1), .region = region};
}

}  // namespace

std::size_t Quorum::count_among(const std::vector<NodeId>& nodes) const {
  return static_cast<std::size_t>(std::ranges::count_if(replicas, [&](NodeId node) { return holds(nodes, node); }));
}

std::vector<Quorum> quorums_of(const topology::Catalog& map, const std::vector<NodeId>& replicas, Level level,
                               const std::string& from, const Losses& lost) {
  if (level == Level::all) return {{.replicas = replicas, .needed = replicas.size()}};
  if (is_weaker(level, Level::local_majority)) return {{.replicas = replicas, .needed = 1}};
  if (level == Level::majority || !topology::has_regions(map)) return {majority_of(replicas, lost)};
  auto regions = topology::by_region(map, replicas);
  if (level == Level::local_majority) return {majority_of(regions[from], lost, from)};
  std::vector<Quorum> each;
  each.reserve(regions.size() + 1);
  for (const auto& [region, nodes] : regions) each.push_back(majority_of(nodes, lost, region));
  if (!lost.empty()) each.push_back(majority_of(replicas, lost));
  return each;
}

Level write_level_of(const topology::Keyspace& keyspace) {
  return keyspace.mode == Mode::cp && keyspace.write != Level::all ? Level::majority : keyspace.write;
}

bool has_default_level(const topology::Keyspace& keyspace, Level level) {
  return keyspace.read == level || keyspace.write == level;
}

bool counts_by_region(const topology::Catalog& map, const topology::Keyspace& keyspace) {
  return (is_regional(keyspace.read) || is_regional(keyspace.write)) && topology::has_regions(map);
}

}  // namespace rift::health
