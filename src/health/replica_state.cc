#include "health/replica_state.h"

#include <fmt/format.h>

#include "base/node_list.h"
#include "base/text.h"
#include "health/wording.h"
#include "kv/health_limits.h"

namespace rift::health {
namespace {

// Nothing: the leader has not measured it.
std::optional<Lag> lag_of(const Group& group, NodeId node) {
  if (node == group.leader) return Lag{};
  const auto peer = group.peers.find(node);
  if (peer == group.peers.end()) return std::nullopt;
  return peer->second.match >= group.replicas.at(group.leader).commit ? Lag{} : peer->second.lag;
}

bool is_small(const Lag& lag) {
  return !lag.is_more && lag.time <= limits::lag_time_max && lag.bytes <= limits::lag_bytes_max;
}

bool follows_leader(const Group& group, NodeId node) {
  return group.leader != NodeId() && group.replicas.at(node).leader == group.leader &&
         (node == group.leader || group.peers.contains(node));
}

bool lacks_entries(const Group& group, NodeId node) {
  const auto lag = lag_of(group, node);
  return !lag || !is_small(*lag) || group.replicas.at(node)[Counter::lags] > 0;
}

struct AwaitedHints {
  std::vector<NodeId> holders;
  std::uint64_t keys = 0;                         // a bulk hint has no count
  std::optional<std::uint64_t> resync_percent{};  // of the slowest holder of a bulk hint
  std::uint64_t resync_keys = 0;                  // that those holders have yet to go through
};

// Leaves out holders that cannot deliver. Otherwise one faulty node would make all others look bad.
AwaitedHints hints_for(const Survey& survey, const Group& group, NodeId node) {
  AwaitedHints hints;
  const auto own = group.replicas.find(node);
  for (const auto& [holder, replica] : group.replicas) {
    const auto debt = std::ranges::find(replica.debts, node, &PendingHints::target);
    const bool has_debt = debt != replica.debts.end();
    // After an unclean stop, the holder has no bulk hint until the node's request reaches it.
    const bool is_asked = own != group.replicas.end() && own->second.counters.asks_for_resync(holder);
    if ((!has_debt && !is_asked) || is_damaged(replica.role)) continue;
    const std::uint64_t keys = has_debt ? debt->keys : 0;
    // A former owner offers all its records once more, although the owners have them.
    if (replica.role == ReplicaRole::fallback && keys == 0) continue;
    if (!survey.are_connected(holder, node) || disk_hangs(*survey.status(holder))) continue;
    hints.holders.push_back(holder);
    hints.keys += keys;
    const auto progress = replica.counters.resync_percent(node);
    if (!progress) continue;
    const std::uint64_t percent = std::min<std::uint64_t>(*progress, 100);
    hints.resync_percent = std::min(hints.resync_percent.value_or(percent), percent);
    hints.resync_keys += (replica[Counter::keys] + replica[Counter::tombstones]) * (100 - percent) / 100;
  }
  return hints;
}

std::string describe_resync(const AwaitedHints& hints) {
  return hints.resync_percent ? fmt::format(" (resync {} % done)", *hints.resync_percent) : "";
}

std::string describe_hints(const AwaitedHints& hints) {
  if (hints.holders.empty()) return {};
  return fmt::format(": it waits for {} from {}{}", hints.keys == 0 ? "a resync" : counted(hints.keys, "hint"),
                     names_of(hints.holders), describe_resync(hints));
}

std::string describe_lag(const Group& group, NodeId node) {
  if (const std::uint64_t received = group.replicas.at(node)[Counter::snapshot_bytes]; received > 0) {
    const std::uint64_t size = group.replicas.at(node)[Counter::snapshot_size];  // an estimate
    return fmt::format(": it has received {} of a snapshot{}", short_size(received),
                       size >= received ? " of about " + short_size(size) : "");
  }
  const auto peer = group.peers.find(node);
  if (peer == group.peers.end()) return {};
  const auto lag = lag_of(group, node);
  if (lag && is_small(*lag)) return {};
  if (lag && !lag->is_more) return fmt::format(": {} and {} behind", short_size(lag->bytes), short_time(lag->time));
  return fmt::format(": it has {} of {} log entries", grouped(peer->second.match.value()),
                     grouped(group.replicas.at(group.leader).commit.value()));
}

std::string describe_progress(const Survey& survey, const Group& group, NodeId node) {
  if (holds(group.flapping, node)) return "has just lost contact with the leader of " + group.name;
  return "is catching up in " + group.name +
         (group.mode == Mode::cp ? describe_lag(group, node) : describe_hints(hints_for(survey, group, node)));
}

std::string describe_catch_up(const Survey& survey, const Group& group, NodeId node) {
  if (group.mode == Mode::ap || follows_leader(group, node) || survey.are_connected(node, group.leader))
    return describe_progress(survey, group, node);
  return fmt::format("lags in {} and is cut off from its leader {} (`rift members transfer` moves the leader)",
                     group.name, to_string(group.leader));
}

std::string describe_role(const Survey& survey, const Group& group, NodeId node) {
  const auto found = group.replicas.find(node);
  if (found == group.replicas.end()) return "has no replica yet";
  const ReplicaStatus& replica = found->second;
  if (replica.role == ReplicaRole::learner) return describe_progress(survey, group, node);
  if (replica.role == ReplicaRole::catching_up)
    return fmt::format("is catching up in {}: it has {} so far{}", group.name, counted(replica[Counter::keys], "key"),
                       describe_resync(hints_for(survey, group, node)));
  return fmt::format("has a replica that {} (role: {})", is_damaged(replica.role) ? "is damaged" : "does not count",
                     to_string(replica.role));
}

}  // namespace

bool is_available(ReplicaState state) {
  switch (state) {
    case ReplicaState::caught_up:
    case ReplicaState::behind:
    case ReplicaState::no_leader:
    case ReplicaState::outdated:
    case ReplicaState::has_damage:
    case ReplicaState::disk_full:
    case ReplicaState::not_ready:
      return true;
    case ReplicaState::no_part:
    case ReplicaState::disk_hangs:
    case ReplicaState::unreachable:
      break;
  }
  return false;
}

std::vector<topology::LostOwner> unresolved_losses(const Survey& survey, const Group& group) {
  const auto awaits = [](const auto& replica) { return replica.second[Counter::awaited_after_loss] > 0; };
  if (group.mode == Mode::cp || std::ranges::none_of(group.replicas, awaits)) return {};
  return lost_owners_of(*survey.catalog.find(group.keyspace), *survey.catalog.partition(group.partition));
}

std::uint64_t keys_to_deliver(const Survey& survey, const Group& group, NodeId node) {
  const AwaitedHints hints = hints_for(survey, group, node);
  return hints.keys + hints.resync_keys;
}

bool has_region_data(const ReplicaStatus& replica) { return replica[Counter::has_region_data] > 0; }

bool is_outdated(const Survey& survey, const Group& group, NodeId node) {
  const ReplicaStatus& replica = group.replicas.at(node);
  // A node that runs on a disk which was replaced still answers, but every member refuses it.
  if (survey.status(node)->identity.disk != survey.catalog.member(node)->disk) return true;
  // It may not have heard of a loss that was accepted.
  if (group.mode == Mode::ap && survey.status(node)->epoch < survey.catalog.epoch) return true;
  // The replica has not heard yet that a quorum recovery has ended its group.
  if (replica[Counter::refounded] < survey.catalog.partition(group.partition)->refounded) return true;
  // Other owners were given up for lost, and this one has yet to get what they owed it.
  return replica[Counter::awaited_after_loss] > 0;
}

void find_catch_ups(Survey& survey) {
  survey.catch_ups.clear();
  for (std::size_t position = 0; position < survey.groups.size(); ++position) {
    const Group& group = survey.groups[position];
    for (const auto& [node, replica] : group.replicas) {
      const bool lags = group.mode == Mode::cp ? follows_leader(group, node) && lacks_entries(group, node)
                                               : !hints_for(survey, group, node).holders.empty();
      if ((lags || holds(group.flapping, node)) && replica.role != ReplicaRole::stopped)
        survey.catch_ups.try_emplace(node, position);
    }
  }
}

void add_catch_ups_after_stop(Survey& survey, NodeId leader) {
  for (std::size_t position = 0; position < survey.groups.size(); ++position) {
    const Group& group = survey.groups[position];
    if (group.leader != leader) continue;
    for (const auto& [node, replica] : group.replicas) {
      if (group.peers.contains(node) && replica.role != ReplicaRole::stopped && lacks_entries(group, node))
        survey.catch_ups.try_emplace(node, position);
    }
  }
}

ReplicaState state_of(const Survey& survey, const Group& group, NodeId node) {
  const NodeStatus* status = survey.status(node);
  if (status == nullptr) return ReplicaState::unreachable;
  if (disk_hangs(*status)) return ReplicaState::disk_hangs;
  const auto replica = group.replicas.find(node);
  if (replica == group.replicas.end()) return ReplicaState::no_part;
  // While a partition moves, its next owners need only the new writes.
  const bool joins = replica->second.role == ReplicaRole::joining && !holds(group.owners, node);
  if (!takes_part(replica->second.role) && !joins) return ReplicaState::no_part;
  if (!status->ready) return ReplicaState::not_ready;
  if (status->disk && status->disk->is_full()) return ReplicaState::disk_full;
  if (is_outdated(survey, group, node)) return ReplicaState::outdated;
  if (has_unreadable(replica->second)) return ReplicaState::has_damage;
  if (group.mode == Mode::cp && !follows_leader(group, node)) return ReplicaState::no_leader;
  return survey.catch_ups.contains(node) ? ReplicaState::behind : ReplicaState::caught_up;
}

std::string describe_state(const Survey& survey, const Group& group, NodeId node) {
  switch (state_of(survey, group, node)) {
    case ReplicaState::caught_up:
      return "has caught up";
    case ReplicaState::behind:
      return describe_catch_up(survey, survey.groups[survey.catch_ups.at(node)], node);
    case ReplicaState::no_leader:
      return group.leader == NodeId() ? "has no leader" : "does not follow the leader " + to_string(group.leader);
    case ReplicaState::outdated:
      return "is catching up with a change of the cluster map";
    case ReplicaState::has_damage:
      return "has corrupt records";
    case ReplicaState::disk_full:
      return "has a full disk";
    case ReplicaState::not_ready:
      return "is not ready: " + survey.status(node)->not_ready_because;
    case ReplicaState::no_part:
      return describe_role(survey, group, node);
    case ReplicaState::disk_hangs:
      return "has a disk that hangs: " + describe_sync(*survey.status(node)->sync);
    case ReplicaState::unreachable:
      break;
  }
  return "is unreachable";
}

}  // namespace rift::health
