#include "admin/replica_findings.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "health/levels.h"
#include "health/quorum.h"
#include "health/tolerance.h"
#include "health/wording.h"

namespace rift::admin {
namespace {

using health::ReplicaState;

Diagnosis replica_problem(std::string cause, std::string remedy) {
  return {
      .topic = {}, .severity = Diagnosis::Severity::problem, .cause = std::move(cause), .remedy = std::move(remedy)};
}

Diagnosis replica_warning(std::string cause, std::string remedy) {
  return {
      .topic = {}, .severity = Diagnosis::Severity::warning, .cause = std::move(cause), .remedy = std::move(remedy)};
}

bool needs_own_finding(const Survey& survey, const Group& group, NodeId node) {
  const ReplicaState state = state_of(survey, group, node);
  switch (state) {
    case ReplicaState::caught_up:
    case ReplicaState::disk_full:
    case ReplicaState::not_ready:
    case ReplicaState::disk_hangs:
    case ReplicaState::unreachable:
      return false;
    case ReplicaState::has_damage:
      return true;
    case ReplicaState::behind:
    case ReplicaState::no_leader:
    case ReplicaState::outdated:
    case ReplicaState::no_part:
      break;
  }
  const Group& cause = state == ReplicaState::behind ? survey.groups[survey.catch_ups.at(node)] : group;
  if (cause.mode == Mode::cp) return survey.are_connected(node, cause.leader);
  return survey.status(node)->reachable.size() > 1 || survey.nodes.size() == 1;
}

// One finding for each node, with the figures of its first partition.
void find_lagging_nodes(const Survey& survey, std::vector<Diagnosis>& found) {
  for (const auto& [node, reply] : survey.nodes) {
    std::string state;
    std::vector<std::string> names;
    for (const Group& group : survey.groups) {
      if (!is_in_replica_set(survey, group, node) || !needs_own_finding(survey, group, node)) continue;
      if (names.empty()) state = describe_state(survey, group, node);
      names.push_back(group.name);
    }
    if (names.empty()) continue;
    found.push_back(replica_problem(
        fmt::format("{} {}; it does not count in {}", to_string(node), state, health::short_list(names, 1)),
        fmt::format("stop no other node yet; rift members caught-up {} --wait shows the progress", to_string(node))));
    found.back().node = node;
  }
}

void find_unsettled_groups(const Survey& survey, std::vector<Diagnosis>& found) {
  std::vector<std::string> leaderless;
  std::vector<std::string> changing;
  for (const Group& group : survey.groups) {
    if (group.mode == Mode::cp && group.leader == NodeId()) leaderless.push_back(group.name);
    if (is_changing_voters(group)) changing.push_back(group.name);
  }
  if (!leaderless.empty())
    found.push_back(replica_problem(
        fmt::format("{} {} no leader", health::short_list(leaderless), leaderless.size() == 1 ? "has" : "have"),
        "rift why-leader " + leaderless.back()));
  if (!changing.empty())
    found.push_back(replica_problem("the voters are changing in " + health::short_list(changing), "stop no node yet"));
}

void find_lost_quorums(const Survey& survey, std::vector<Diagnosis>& found) {
  std::vector<std::string> names;
  std::vector<std::string> need_all;
  for (const auto& [name, keyspace] : survey.catalog.keyspaces) {
    const health::Margins margins = margins_of(survey, keyspace);
    if (margins.majority < 0) names.push_back(name);
    if (margins.all < 0 && health::has_default_level(keyspace, Level::all)) need_all.push_back(name);
  }
  if (!need_all.empty())
    found.push_back(replica_problem("requests fail at the default level ALL in " + health::short_list(need_all),
                                    "bring the missing replicas back, or use another level"));
  if (!names.empty())
    found.push_back(
        replica_problem("the quorum is lost in " + health::short_list(names), "rift status shows which requests fail"));
}

void find_hints(const Survey& survey, std::vector<Diagnosis>& found) {
  std::uint64_t hints = 0;
  std::set<NodeId> holders;
  for (const Group& group : survey.groups) {
    for (const auto& [node, replica] : group.replicas) {
      hints += replica.hints;
      if (replica.hints > 0) holders.insert(node);
    }
  }
  if (hints == 0) return;
  found.push_back(replica_warning(
      fmt::format("hinted handoff has a backlog of {} on {}", counted(hints, "hint"), counted(holders.size(), "node")),
      "rift hints names the replicas that lack these writes"));
}

// One finding for each home partition. Only leaders count, because a follower may lag.
void find_stuck_intents(const Survey& survey, std::vector<Diagnosis>& found) {
  struct Stuck {
    std::vector<std::string> names{};
    std::uint64_t intents = 0;
    std::uint64_t age_ms = 0;
  };
  std::map<std::uint64_t, Stuck> by_home;
  for (const Group& group : survey.groups) {
    const auto leader = group.replicas.find(group.leader);
    if (leader == group.replicas.end() || leader->second[Counter::intents_stuck] == 0) continue;
    Stuck& stuck = by_home[leader->second[Counter::intent_home]];
    stuck.names.push_back(group.name);
    stuck.intents += leader->second[Counter::intents_stuck];
    stuck.age_ms = std::max(stuck.age_ms, leader->second[Counter::intent_age_ms]);
  }
  for (const Group& home : survey.groups) {
    const auto stuck = by_home.find(home.partition.value());
    if (stuck == by_home.end()) continue;
    found.push_back(replica_problem(
        fmt::format("keys in {} are locked by {}; the oldest has waited {} s for the decision of {}",
                    health::short_list(stuck->second.names), counted(stuck->second.intents, "stuck intent"),
                    stuck->second.age_ms / 1000, home.name),
        home.leader == NodeId()
            ? fmt::format("restore the quorum of {}; the locks then end by themselves", home.name)
            : fmt::format("check the disk and the links of {}, which leads {}", to_string(home.leader), home.name)));
  }
}

// What the faults mean for the data. Without this finding, the topic would say `ok`.
void find_weakened_groups(const Survey& survey, std::vector<Diagnosis>& found) {
  const auto weakened = std::ranges::count_if(survey.groups, [&](const Group& group) {
    return std::ranges::any_of(replica_sets(survey, group),
                               [&](const auto& set) { return reliable_among(survey, group, set).size() < set.size(); });
  });
  if (weakened == 0) return;
  found.push_back(replica_warning(fmt::format("a replica is unhealthy or cut off in {} of {}", weakened,
                                              counted(survey.groups.size(), "partition")),
                                  "rift status shows how many more failures each keyspace tolerates"));
}

}  // namespace

std::vector<Diagnosis> diagnose_replicas(const Survey& survey) {
  std::vector<Diagnosis> found;
  find_unsettled_groups(survey, found);
  find_lost_quorums(survey, found);
  find_lagging_nodes(survey, found);
  if (found.empty()) find_weakened_groups(survey, found);
  find_stuck_intents(survey, found);
  find_hints(survey, found);
  return found;
}

}  // namespace rift::admin
