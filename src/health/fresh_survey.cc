#include "health/fresh_survey.h"

#include <algorithm>

#include "health/replica_state.h"
#include "kv/health_limits.h"

namespace rift::health {
namespace {

// By then a node reports a silent peer as unreachable, and an open sync as hanging.
constexpr Duration evidence_wait_max = limits::sync_hangs_from + std::chrono::seconds(1);

// The node's clock may be slower than this one, and so report too low an age.
bool is_fresh(const NodeStatus& status, Duration since_question) {
  const Duration age_max = since_question - 2 * since_question / limits::clock_drift_one_in;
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

// When the replica last lost or regained the leader of this term. Zero if it has never lost it.
WallTime last_flap_in(Term term, const std::vector<RoleEvent>& history) {
  const auto follows = [term](const RoleEvent& event) { return event.term == term && event.leader != NodeId(); };
  const auto lost = std::ranges::find_if_not(std::ranges::find_if(history, follows), history.end(), follows);
  return lost == history.end() ? WallTime() : history.back().at;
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
  if (add_backlogs(survey) || !has_evidence) return waited >= evidence_wait_max;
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
      const WallTime flap = last_flap_in(group.replicas.at(group.leader).term, replica.history);
      const WallTime first = first_flaps_.try_emplace({group.partition, node}, flap).first->second;
      if (flap != WallTime() && flap != first && survey.are_connected(node, group.leader))
        group.flapping.push_back(node);
    }
  }
}

// If the quorum needs a slow link, the entries that queue on it are not committed, so no lag shows
// them. Returns true if a follower that would otherwise count lacks entries from the first survey.
bool FreshSurvey::add_backlogs(Survey& survey) {
  bool is_found = false;
  for (std::size_t position = 0; position < survey.groups.size(); ++position) {
    const Group& group = survey.groups[position];
    if (group.leader == NodeId()) continue;
    const LogIndex last = group.replicas.at(group.leader).last;
    LogIndex& end = log_ends_.try_emplace(group.partition, last).first->second;
    end = std::min(end, last);  // a new leader may have a shorter log
    for (const auto& [node, peer] : group.peers) {
      if (node == group.leader || peer.match >= end || state_of(survey, group, node) != ReplicaState::caught_up)
        continue;
      survey.catch_ups.emplace(node, position);
      is_found = true;
    }
  }
  return is_found;
}

}  // namespace rift::health
