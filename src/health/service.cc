#include "health/service.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "health/levels.h"
#include "health/quorum.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::health {
namespace {

// The replicas of one partition by some map, and the nodes that can answer for it.
struct Placed {
  const topology::Catalog& map;
  std::vector<std::vector<NodeId>> sets;
  std::vector<topology::LostOwner> lost;  // beside the first set
  std::vector<NodeId> working;
};

Placed placed_by(const topology::Catalog& map, const Survey& survey, const Group& group) {
  const topology::Partition& partition = *map.partition(group.partition);
  Placed placed{.map = map, .sets = {partition.owners}, .lost = unresolved_losses(survey, group), .working = {}};
  if (group.mode == Mode::cp) placed.sets = {replica_sets(survey, group).front()};
  if (!partition.next_owners.empty()) placed.sets.push_back(partition.next_owners);
  for (const auto& [node, reply] : survey.nodes) {
    if (!reply) continue;
    const bool is_present = holds(placed.sets.front(), node);
    if (is_present ? is_available(state_of(survey, group, node)) : !disk_hangs(reply->status))
      placed.working.push_back(node);
  }
  return placed;
}

std::optional<Quorum> unmet_quorum(const Survey& survey, const Placed& placed, Level level, NodeId through) {
  std::vector<NodeId> usable = placed.working;
  std::erase_if(usable, [&](NodeId node) { return !survey.are_connected(through, node); });
  const std::string& region = topology::region_of(placed.map, through);
  for (const std::vector<NodeId>& replicas : placed.sets) {
    const bool is_first = &replicas == &placed.sets.front();
    for (const Quorum& quorum : quorums_of(placed.map, replicas, level, region, is_first ? placed.lost : Losses())) {
      if (!quorum.is_met_by(usable)) return quorum;
    }
  }
  return std::nullopt;
}

std::string describe_unmet(const Quorum& quorum, Level level, NodeId through) {
  if (quorum.replicas.empty())
    return fmt::format("{} would fail in {}, which would have no replica", to_string(level), quorum.region);
  return fmt::format("{} would fail through {}, which cannot use {} of {}", to_string(level), to_string(through),
                     quorum.needed, names_of(quorum.replicas));
}

std::optional<Outage> outage_between(const Survey& survey, const Group& group, const Placed& before,
                                     const Placed& after, NodeId stopped) {
  const topology::Keyspace& keyspace = *after.map.find(group.keyspace);
  if (keyspace.sloppy) return std::nullopt;  // any node stands in for a replica
  for (const auto& [through, reply] : survey.nodes) {
    if (!reply || through == stopped || !topology::is_active(after.map, through)) continue;
    for (const Level level : {keyspace.read, write_level_of(keyspace)}) {
      // The operator has kept the keyspace out of this region on purpose.
      if (level == Level::local_majority && !topology::may_store(after.map, keyspace, through)) continue;
      const auto unmet = unmet_quorum(survey, after, level, through);
      if (!unmet || unmet_quorum(survey, before, level, through)) continue;
      return Outage{.keyspace = group.keyspace, .partition = group.name, .why = describe_unmet(*unmet, level, through)};
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<Outage> outage_after_change(const Survey& survey, const topology::Catalog& next) {
  const bool has_same_members = next.members == survey.catalog.members;
  for (const Group& group : survey.groups) {
    const topology::Partition* changed = next.partition(group.partition);
    if (group.mode == Mode::cp || changed == nullptr) continue;
    if (has_same_members && *changed == *survey.catalog.partition(group.partition)) continue;
    auto outage =
        outage_between(survey, group, placed_by(survey.catalog, survey, group), placed_by(next, survey, group), {});
    if (outage) return outage;
  }
  return std::nullopt;
}

std::optional<Outage> outage_after_stop(const Survey& survey, const Group& group, NodeId node) {
  if (group.partition == topology::system_partition) return std::nullopt;
  const Placed before = placed_by(survey.catalog, survey, group);
  Placed after = before;
  std::erase(after.working, node);
  return outage_between(survey, group, before, after, node);
}

}  // namespace rift::health
