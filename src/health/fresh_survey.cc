#include "health/fresh_survey.h"

#include <algorithm>

#include "health/replica_state.h"
#include "kv/health_limits.h"

namespace rift::health {
namespace {

// By then a node reports a silent peer as unreachable, and an open sync as hanging.
constexpr Duration evidence_wait_max = limits::sync_hangs_from + std::chrono::seconds(1);

bool is_fresh(const NodeStatus& status, Duration age_max) {
  const bool knows_disk = !status.sync || status.sync->age < age_max || status.sync->wait >= limits::sync_hangs_from;
  return knows_disk && (!status.reachable_age || *status.reachable_age < age_max);
}

// A hiccup or a change of leader is over in a moment, and must not decide the verdict.
bool may_catch_up(const Survey& survey, const Group& group) {
  return std::ranges::any_of(group.owners, [&](NodeId node) {
    const ReplicaState state = state_of(survey, group, node);
    return state == ReplicaState::behind || state == ReplicaState::no_leader || state == ReplicaState::outdated;
  });
}

// When the replica last lost the leader of this term. Zero if it has not.
WallTime last_loss_in(Term term, const std::vector<RoleEvent>& history) {
  WallTime lost{};
  for (std::size_t i = 1; i < history.size(); ++i) {
    if (history[i - 1].term == term && history[i - 1].leader != NodeId() && history[i].leader == NodeId())
      lost = history[i].at;
  }
  return lost;
}

}  // namespace

bool FreshSurvey::accepts(Survey& survey, const Span& span) {
  add_lags(survey, span);
  add_flapping(survey);
  find_catch_ups(survey);
  if (!first_ended_) first_ended_ = span.ended;
  const Duration waited = span.begun - *first_ended_;
  const bool has_evidence = std::ranges::all_of(survey.nodes, [&](const auto& report) {
    return !report.second || is_fresh(report.second->status, span.begun - question_);
  });
  if (!has_evidence) return waited >= evidence_wait_max;
  return waited >= limits::lag_time_max ||
         std::ranges::none_of(survey.groups, [&](const Group& group) { return may_catch_up(survey, group); });
}

// A peer that has all that was committed at an earlier survey lags by at most the time since then.
// If surveys are slow, the last one must do: otherwise no peer would ever pass under load.
void FreshSurvey::add_lags(Survey& survey, const Span& span) {
  while (earlier_.size() > 1 && span.ended - earlier_.front().at > limits::lag_time_max) earlier_.pop_front();
  Commits commits{.at = span.begun, .of = {}};
  for (Group& group : survey.groups) {
    if (group.leader == NodeId()) continue;
    commits.of[group.partition] = group.replicas.at(group.leader).commit;
    if (earlier_.empty() || !earlier_.front().of.contains(group.partition)) continue;
    for (auto& [node, peer] : group.peers) {
      if (!peer.lag && peer.match >= earlier_.front().of.at(group.partition))
        peer.lag = Lag{.time = std::min(span.ended - earlier_.front().at, limits::lag_time_max)};
    }
  }
  earlier_.push_back(std::move(commits));
}

// Behind a jammed link, a follower times out between two messages of a live leader. It may follow
// again at the last survey, but could not win or decide an election in time.
void FreshSurvey::add_flapping(Survey& survey) {
  for (Group& group : survey.groups) {
    if (group.leader == NodeId()) continue;
    for (const auto& [node, replica] : group.replicas) {
      const WallTime lost = last_loss_in(group.replicas.at(group.leader).term, replica.history);
      const WallTime first = first_losses_.try_emplace({group.partition, node}, lost).first->second;
      if (lost != WallTime() && lost != first && survey.are_connected(node, group.leader))
        group.flapping.push_back(node);
    }
  }
}

}  // namespace rift::health
