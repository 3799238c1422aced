#include "health/quorum.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "base/text.h"
#include "health/levels.h"
#include "health/service.h"
#include "topology/regions.h"

namespace rift::health {
namespace {

using Nodes = std::vector<NodeId>;

// Unlike topology::group_spec(), this includes a node with a replaced disk, which will join again.
Nodes wanted_voters(const Survey& survey, const Group& group) {
  const std::size_t voters = std::min<std::size_t>(survey.catalog.find(group.keyspace)->copies, group.owners.size());
  return {group.owners.begin(), group.owners.begin() + static_cast<std::ptrdiff_t>(voters)};
}

Nodes current_voters(const Survey& survey, const Group& group) {
  if (!group.voters.empty()) return group.voters;
  const ReplicaStatus* newest = nullptr;
  for (const auto& [node, replica] : group.replicas) {
    if (takes_part(replica.role) && (newest == nullptr || replica.last > newest->last)) newest = &replica;
  }
  return newest == nullptr || newest->voters.empty() ? wanted_voters(survey, group) : newest->voters;
}

std::string why_unreliable(const Survey& survey, const Group& group, const Nodes& others) {
  const Nodes reliable = reliable_among(survey, group, others);
  std::vector<std::string> reasons;
  for (const NodeId node : others) {
    if (holds(reliable, node)) continue;
    Nodes cut_off = others;
    std::erase_if(cut_off, [&](NodeId it) { return survey.status(it) == nullptr || survey.are_connected(it, node); });
    const bool is_cut = state_of(survey, group, node) == ReplicaState::caught_up;
    reasons.push_back(
        fmt::format("{} {}", to_string(node),
                    is_cut ? "is cut off from " + names_of(cut_off) : describe_state(survey, group, node)));
  }
  return fmt::format("{}", fmt::join(reasons, "; "));
}

// Why waiting cannot help: a default level needs this very replica. Empty if none does.
std::string why_always_needed(const Survey& survey, const Group& group, const Nodes& replicas, NodeId node) {
  const topology::Catalog& map = survey.catalog;
  const topology::Keyspace& keyspace = *map.find(group.keyspace);
  if (!holds(replicas, node)) return {};
  if (replicas.size() < 3)
    return fmt::format("with only {}, every quorum needs {}", counted(replicas.size(), "replica"), to_string(node));
  if (has_default_level(keyspace, Level::all)) return "the default level ALL needs " + to_string(node);
  if (!counts_by_region(map, keyspace)) return {};
  const Quorum local = quorums_of(map, replicas, Level::local_majority, topology::region_of(map, node)).front();
  if (local.replicas.size() >= 3) return {};
  return fmt::format("a default level needs a majority in {}, which has only {}", local.region,
                     counted(local.replicas.size(), "replica"));
}

// Empty if there is no objection.
std::string why_region_needs(const Survey& survey, const Group& group, NodeId node) {
  const topology::Catalog& map = survey.catalog;
  if (!counts_by_region(map, *map.find(group.keyspace))) return {};
  for (const Nodes& replicas : replica_sets(survey, group)) {
    Quorum local = quorums_of(map, replicas, Level::local_majority, topology::region_of(map, node)).front();
    if (!holds(local.replicas, node)) continue;
    std::erase(local.replicas, node);
    if (local.replicas.size() < local.needed) return "its new replicas are still copying the data";
    if (!local.is_met_by(reliable_among(survey, group, local.replicas)))
      return fmt::format("{} would lose its majority: {}", local.region, why_unreliable(survey, group, local.replicas));
  }
  return {};
}

std::optional<Obstacle> obstacle_to_stop(const Survey& survey, const Group& group, NodeId node) {
  const auto obstacle = [&](std::string why, bool is_lasting = false) {
    return Obstacle{
        .keyspace = group.keyspace, .partition = group.name, .why = std::move(why), .is_lasting = is_lasting};
  };
  const std::vector<Nodes> sets = replica_sets(survey, group);
  if (const std::string why = why_always_needed(survey, group, sets.back(), node); !why.empty())
    return obstacle(why, /*is_lasting=*/true);
  for (Nodes others : sets) {
    const std::size_t needed = others.size() / 2 + 1;
    std::erase(others, node);
    if (reliable_among(survey, group, others).size() >= needed) continue;
    if (others.size() >= needed) return obstacle(why_unreliable(survey, group, others));
    const std::string why = why_unreliable(survey, group, sets.back());
    return obstacle(why.empty() ? "its new replicas are still copying the data" : why);
  }
  if (const std::string why = why_region_needs(survey, group, node); !why.empty()) return obstacle(why);
  if (is_changing_voters(group)) return obstacle("its voters are changing");
  if (const auto outage = outage_after_stop(survey, group, node)) return obstacle(outage->why);
  return std::nullopt;
}

// Nobody can tell what the replica lacks until other voters return.
bool awaits_quorum(const Survey& survey, const Group& group, NodeId node) {
  const ReplicaStatus& replica = group.replicas.at(node);
  if (replica.leader != NodeId() || replica[Counter::lags] > 0) return false;
  const Nodes voters = current_voters(survey, group);
  const auto is_up = [&](NodeId it) { return is_available(state_of(survey, group, it)); };
  return 2 * std::ranges::count_if(voters, is_up) <= std::ssize(voters);
}

// The next three return an empty text if there is no objection.
std::string why_hints_are_stuck(const Survey& survey, const Group& group, NodeId node) {
  for (const auto& [holder, replica] : group.replicas) {
    const bool is_isolated = survey.status(holder)->reachable.size() < 2;
    if (is_isolated || survey.are_connected(holder, node)) continue;
    if (std::ranges::count(replica.debts, node, &PendingHints::target) > 0)
      return fmt::format("is not connected to {}, which holds hints for it", to_string(holder));
    if (group.replicas.at(node).counters.asks_for_resync(holder))
      return fmt::format("is not connected to {}, from which it needs a resync", to_string(holder));
  }
  return {};
}

// Every member has a replica of `_system`. That of a learner shows that its node is connected.
std::string why_not_learning(const Survey& survey, const Group& system, NodeId node) {
  const NodeStatus* status = survey.status(node);
  if (status == nullptr) return describe_state(survey, system, node);
  if (!status->ready) return "is not ready: " + status->not_ready_because;
  return survey.are_connected(node, system.leader) ? "" : "reaches no leader";
}

std::string why_not_counted(const Survey& survey, const Group& group, NodeId node) {
  const bool is_system = group.partition == topology::system_partition;
  if (!is_in_replica_set(survey, group, node)) return is_system ? why_not_learning(survey, group, node) : "";
  const ReplicaState state = state_of(survey, group, node);
  if (state == ReplicaState::caught_up) return why_hints_are_stuck(survey, group, node);
  if (state == ReplicaState::no_leader && !is_system && awaits_quorum(survey, group, node)) return {};
  return describe_state(survey, group, node);
}

}  // namespace

std::vector<Nodes> replica_sets(const Survey& survey, const Group& group) {
  std::vector<Nodes> sets = {group.mode == Mode::cp ? current_voters(survey, group) : group.owners};
  Nodes goal = group.mode == Mode::cp ? wanted_voters(survey, group) : next_owners_of(survey, group);
  if (!goal.empty() && !std::ranges::is_permutation(goal, sets.front())) sets.push_back(std::move(goal));
  return sets;
}

bool is_in_replica_set(const Survey& survey, const Group& group, NodeId node) {
  return std::ranges::any_of(replica_sets(survey, group), [&](const Nodes& set) { return holds(set, node); });
}

// Drops the worst connected replica until the rest are all connected. That may find fewer than the
// largest such set, which errs on the safe side.
Nodes reliable_among(const Survey& survey, const Group& group, Nodes replicas) {
  std::erase_if(replicas, [&](NodeId node) { return state_of(survey, group, node) != ReplicaState::caught_up; });
  const auto links_of = [&](NodeId node) {
    return std::ranges::count_if(replicas, [&](NodeId other) { return survey.are_connected(node, other); });
  };
  while (!replicas.empty()) {
    const auto worst = std::ranges::min_element(
        replicas, {}, [&](NodeId node) { return std::pair(links_of(node), survey.status(node)->reachable.size()); });
    if (links_of(*worst) == std::ssize(replicas)) break;
    replicas.erase(worst);
  }
  return replicas;
}

bool is_changing_voters(const Group& group) { return group.leader != NodeId() && !group.settled; }

std::vector<Obstacle> obstacles_to_stop(Survey survey, NodeId node) {
  add_catch_ups_after_stop(survey, node);
  std::vector<Obstacle> obstacles;
  for (const Group& group : survey.groups) {
    if (!is_in_replica_set(survey, group, node)) continue;
    if (auto found = obstacle_to_stop(survey, group, node)) obstacles.push_back(std::move(*found));
  }
  return obstacles;
}

std::vector<Obstacle> obstacles_to_count(const Survey& survey, NodeId node) {
  std::vector<Obstacle> obstacles;
  for (const Group& group : survey.groups) {
    if (const std::string why = why_not_counted(survey, group, node); !why.empty())
      obstacles.push_back({.keyspace = group.keyspace, .partition = group.name, .why = to_string(node) + " " + why});
  }
  return obstacles;
}

}  // namespace rift::health
