#include "health/tolerance.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/limits.h"
#include "base/node_list.h"
#include "health/levels.h"
#include "health/quorum.h"
#include "topology/regions.h"

namespace rift::health {
namespace {

struct Tolerance {
  bool is_led = true;
  std::ptrdiff_t spare = 0;  // failures that leave a quorum; negative: it lacks this many replicas
  std::ptrdiff_t available = 0;
  std::ptrdiff_t reliable = 0;
  std::ptrdiff_t copies = 0;
  friend auto operator<=>(const Tolerance&, const Tolerance&) = default;  // the weakest first
};

// Replicas beyond a cut cannot help. Without `through`, the leader or the best replica counts them.
std::ptrdiff_t count_available(const Survey& survey, const Group& group, std::vector<NodeId> up, bool is_regional,
                               NodeId through = {}) {
  std::erase_if(up, [&](NodeId node) {
    const ReplicaState state = state_of(survey, group, node);
    const bool counts_here = is_regional && state == ReplicaState::no_part && group.replicas.contains(node) &&
                             has_region_data(group.replicas.at(node));
    return !is_available(state) && !counts_here;
  });
  const auto heard_by = [&](NodeId node) {
    return std::ranges::count_if(up, [&](NodeId other) { return survey.are_connected(node, other); });
  };
  if (through != NodeId()) return heard_by(through);
  if (holds(up, group.leader)) return heard_by(group.leader);
  return up.empty() ? 0 : heard_by(std::ranges::max(up, {}, heard_by));
}

// `region` is set if the replicas are those of one region. Lost owners count as replicas too.
Tolerance tolerance_of(const Survey& survey, const Group& group, const std::vector<NodeId>& replicas,
                       const Losses& lost = {}, const std::string& region = {}) {
  Tolerance it{.is_led = group.mode == Mode::ap || group.leader != NodeId(),
               .available = count_available(survey, group, replicas, !region.empty()),
               .reliable = std::ssize(reliable_among(survey, group, replicas)),
               .copies = std::ssize(replicas)};
  const auto full = static_cast<std::ptrdiff_t>(replicas.size() + count_lost_in(lost, region));
  const std::ptrdiff_t needed = std::clamp<std::ptrdiff_t>(it.copies, 1, full / 2 + 1);
  const std::ptrdiff_t spare = is_changing_voters(group) ? 0 : std::max<std::ptrdiff_t>(it.reliable - needed, 0);
  it.spare = std::min(it.available - needed, spare);
  // A replica that has resynced counts no lost owners, and clients turn to it.
  const auto has_resynced = [&](NodeId node) {
    return group.replicas.contains(node) && group.replicas.at(node)[Counter::awaited_after_loss] == 0 &&
           count_available(survey, group, replicas, !region.empty(), node) > it.copies / 2;
  };
  if (it.spare < 0 && !lost.empty() && std::ranges::any_of(replicas, has_resynced)) it.spare = 0;
  return it;
}

// Whether one coordinator can use a majority of the present replicas, and one of the next.
bool are_on_one_side(const Survey& survey, const Group& group, const std::vector<NodeId>& present,
                     const std::vector<NodeId>& next, const std::string& region = {}) {
  const bool is_regional = !region.empty();
  const auto reaches_majority = [&](NodeId node, const std::vector<NodeId>& replicas) {
    return replicas.empty() || 2 * count_available(survey, group, replicas, is_regional, node) > std::ssize(replicas);
  };
  return std::ranges::any_of(survey.nodes, [&](const auto& node) {
    if (is_regional && topology::region_of(survey.catalog, node.first) != region) return false;
    return reaches_majority(node.first, present) && reaches_majority(node.first, next);
  });
}

// A moving ap partition needs each level on both sets now. A cp group needs its goal only later.
Tolerance tolerance_of(const Survey& survey, const Group& group) {
  const auto sets = replica_sets(survey, group);
  Tolerance now = tolerance_of(survey, group, sets.front(), unresolved_losses(survey, group));
  if (sets.size() == 1) return now;
  const Tolerance goal = tolerance_of(survey, group, sets.back());
  if (group.mode == Mode::ap) {
    now = std::min(now, goal);
    if (now.spare >= 0 && !are_on_one_side(survey, group, sets.front(), sets.back())) now.spare = -1;
    return now;
  }
  now.spare = std::min(now.spare, std::max<std::ptrdiff_t>(goal.spare, 0));
  return now;
}

std::vector<Tolerance> tolerances_of(const Survey& survey, const topology::Keyspace& keyspace) {
  std::vector<Tolerance> all;
  for (const Group& group : survey.groups) {
    if (group.keyspace == keyspace.name) all.push_back(tolerance_of(survey, group));
  }
  return all;
}

std::string failures(std::ptrdiff_t count) {
  if (count == 0) return "no more failures";
  return count == 1 ? "1 more failure" : fmt::format("{} more failures", count);
}

std::string describe_tolerance(const topology::Keyspace& keyspace, const Tolerance& it) {
  const bool serves_one = keyspace.mode == Mode::ap && !keyspace.atomic;
  if (it.spare >= 0) {
    if (!it.is_led) return "a leader election is in progress";
    return "tolerates " + failures(it.spare) +
           (serves_one ? fmt::format(" at MAJORITY, {} at ONE", it.available - 1) : "");
  }
  if (serves_one)
    return it.available == 0 ? "QUORUM LOST: requests fail at MAJORITY and at ONE"
                             : "QUORUM LOST: requests fail at MAJORITY, but succeed at ONE";
  return fmt::format("QUORUM LOST: writes and {}reads fail until {} more {}", keyspace.atomic ? "" : "linearizable ",
                     -it.spare, it.spare == -1 ? "replica returns" : "replicas return");
}

std::string describe_regions(const Survey& survey, const topology::Keyspace& keyspace) {
  if (!counts_by_region(survey.catalog, keyspace)) return {};
  std::vector<std::string> each;
  for (const auto& [region, margin] : regional_margins_of(survey, keyspace))
    each.push_back(margin < 0 ? "QUORUM LOST in " + region : fmt::format("{} in {}", margin, region));
  if (each.empty()) return {};
  return fmt::format("; failures tolerated at regional levels: {}", fmt::join(each, ", "));
}

}  // namespace

Margins margins_of(const Survey& survey, const topology::Keyspace& keyspace) {
  constexpr auto most = static_cast<std::ptrdiff_t>(limits::members_max);
  Margins margins{.one = most, .majority = most, .all = 0};
  for (const Tolerance& it : tolerances_of(survey, keyspace)) {
    margins.one = std::min(margins.one, it.available - 1);
    margins.majority = std::min(margins.majority, it.spare);
    margins.all = std::min(margins.all, it.available - it.copies);
  }
  return margins;
}

std::map<std::string, std::ptrdiff_t> regional_margins_of(const Survey& survey, const topology::Keyspace& keyspace) {
  std::map<std::string, std::ptrdiff_t> margins;
  std::vector<std::string> unfilled;  // a move brings their first replica, so they do not serve yet
  for (const Group& group : survey.groups) {
    if (group.keyspace != keyspace.name) continue;
    Losses lost = unresolved_losses(survey, group);
    const auto sets = replica_sets(survey, group);
    auto present = topology::by_region(survey.catalog, sets.front());
    for (const std::vector<NodeId>& replicas : sets) {
      for (const auto& [region, nodes] : topology::by_region(survey.catalog, replicas)) {
        if (present[region].empty()) unfilled.push_back(region);
        std::ptrdiff_t spare = tolerance_of(survey, group, nodes, lost, region).spare;
        if (spare >= 0 && nodes != present[region] && !are_on_one_side(survey, group, present[region], nodes, region))
          spare = -1;
        std::ptrdiff_t& least = margins.try_emplace(region, spare).first->second;
        least = std::min(least, spare);
      }
      lost.clear();
    }
    // A region that is losing all its replicas needs a majority of the next ones.
    const auto next = topology::by_region(survey.catalog, sets.back());
    for (const auto& [region, nodes] : present) {
      if (group.mode == Mode::cp || next.contains(region)) continue;
      const bool is_met = are_on_one_side(survey, group, nodes, sets.back(), region);
      margins[region] = std::min(margins[region], is_met ? tolerance_of(survey, group, sets.back()).spare : -1);
    }
  }
  for (const std::string& region : unfilled) margins.erase(region);
  return margins;
}

std::string what_can_fail(const Survey& survey, const topology::Keyspace& keyspace) {
  const std::vector<Tolerance> all = tolerances_of(survey, keyspace);
  if (all.empty()) return keyspace.name + ": no partition";
  const Tolerance worst = std::ranges::min(all);
  const auto alike = std::ranges::count(all, worst);
  const std::string where = alike < std::ssize(all) ? fmt::format(" {} of {} partitions have", alike, all.size()) : "";
  const bool fails_at_all = has_default_level(keyspace, Level::all) && margins_of(survey, keyspace).all < 0;
  const char* at_all = fails_at_all ? "; requests FAIL at the default level ALL" : "";
  const bool has_unreliable = worst.is_led && worst.spare >= 0 && worst.reliable < worst.available;
  return fmt::format("{}:{} {} of {} replicas available{}; {}", keyspace.name, where, worst.available, worst.copies,
                     has_unreliable ? fmt::format(", but only {} healthy", worst.reliable) : "",
                     describe_tolerance(keyspace, worst) + describe_regions(survey, keyspace) + at_all);
}

}  // namespace rift::health
