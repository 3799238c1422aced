#include "cp/members/group_membership.h"

#include <algorithm>

#include "base/node_list.h"

namespace rift::cp {
namespace {

constexpr Duration timing_interval = std::chrono::seconds(10);

// Under steady writes, a peer in another region always trails by the entries that are on their way.
bool lags_only_by_distance(const Core& core, const raft::PeerStatus& peer) {
  const Duration round_trip = core.view ? core.view->round_trip(peer.node) : Duration();
  if (round_trip == Duration() || peer.match == LogIndex()) return false;
  const Lag lag = core.lag.lag_behind(peer.match);
  return !lag.is_more && lag.time <= 2 * round_trip + LagMeter::span_time;
}

bool has_answered_quickly(const Core& core, NodeId successor) {
  const auto peers = core.raft.peers();
  const auto peer = std::find_if(peers.begin(), peers.end(), [&](const auto& it) { return it.node == successor; });
  const auto line_and_disk = peer == peers.end() ? std::nullopt : peer->ack_time;
  const Duration longest = core.options.raft.election_timeout_min / 4 + core.raft.round_trip();
  return line_and_disk && std::max(*line_and_disk, core.raft.disk_time()) <= longest;
}

}  // namespace

GroupMembership::GroupMembership(Core& core, const OutgoingSnapshots& snapshots, Upkeep& upkeep)
    : core_(core),
      snapshots_(snapshots),
      upkeep_(upkeep),
      reconciler_({.partition = core.options.partition, .self = core.options.self, .calm = core.options.spread_after}) {
}

void GroupMembership::observe(const topology::View& view, Time now) {
  reconciler_.observe(view, now);
  if (!reconciler_.is_unwanted()) removed_at_ = {};
}

GroupState GroupMembership::state(Time now) const {
  GroupState group{
      .self = core_.options.self, .config = *core_.raft.config(), .last = core_.raft.last_index(), .peers = {}};
  for (const auto& peer : core_.raft.peers()) {
    const LogIndex match = lags_only_by_distance(core_, peer) ? group.last : peer.match;
    group.peers.push_back({.node = peer.node, .match = match, .lives = core_.is_active(peer, now)});
  }
  return group;
}

// Changes the members if a change is due. Otherwise leadership may move to the group's preferred
// leader, so that the leaders are spread over the nodes.
void GroupMembership::reconcile(Round& round) {
  const Time now = round.context.now;
  if (!reconciler_.check_due(now) || !core_.raft.config_settled() || core_.raft.is_transferring()) return;
  if (!core_.raft.has_quorum_contact(now)) return;
  const GroupState group = state(now);
  if (const auto change = next_change(group, *reconciler_.spec())) {
    const auto at = core_.raft.change_config(*change, round.context);
    if (!at) return;  // refused for now: the next check tries again
    MARK(round.turn.recorder(), "cp.members_changed");
    LOG_INFO(round.turn.log(), "cp.members", "group={} voters={} learners={} index={}", core_.options.name,
             names_of(change->voters, ","), names_of(change->learners, ","), at->value());
    return;
  }
  if (snapshots_.needs_this_leader(group)) return;
  const auto successor = reconciler_.successor(group, now);
  if (!successor || !would_take_over_soon(*successor, now)) return;
  if (!core_.raft.transfer(*successor, round.context, raft::Reason::preferred)) return;
  reconciler_.delay_next_spread(now);
  MARK(round.turn.recorder(), "cp.leader_spread");
  LOG_INFO(round.turn.log(), "cp.hand_over", "group={} to={} reason=preferred", core_.options.name,
           to_string(*successor));
}

bool GroupMembership::rests(Time now, Time until) const {
  const auto& spec = reconciler_.spec();
  if (!spec || !spec->gone.empty()) return false;
  const GroupState group = state(now);
  if (next_change(group, *spec)) return false;
  const auto successor = reconciler_.successor(group, until);
  return !successor || (until <= next_timing_ && !has_answered_quickly(core_, *successor));
}

// With a distant successor or slow disks, its election would time out before the votes arrive. The
// last acknowledgement of an entry shows how long they take. If it was too slow, or there was none,
// this returns false and requests an empty entry, for a new measurement.
bool GroupMembership::would_take_over_soon(NodeId successor, Time now) {
  if (has_answered_quickly(core_, successor)) return true;
  if (now < next_timing_) return false;
  next_timing_ = now + timing_interval;
  upkeep_.request_entry();
  return false;
}

// Also asks the voters that this replica knows: until a new owner has caught up, a node that the
// map leaves out may still lead.
void GroupMembership::query_removal(Round& round) {
  if (!reconciler_.check_removal_due(round.context.now)) return;
  std::vector<NodeId> asked = reconciler_.owners();
  if (core_.raft.config() != nullptr) {
    for (const NodeId voter : core_.raft.config()->all_voters()) {
      if (!holds(asked, voter)) asked.push_back(voter);
    }
  }
  for (const NodeId node : asked) {
    if (node != core_.options.self)
      core_.send(node, env::Lane::control, wire::RemovalQuery{.epoch = reconciler_.epoch()}, round.turn);
  }
}

// The leader confirms a removal only if the configuration is committed, its majority still
// answers, and both nodes have the same cluster map. The asker may have entries that were never
// committed, and among them a configuration. An empty entry moves the commit index past it.
void GroupMembership::on_removal_query(NodeId from, const wire::RemovalQuery& query, Round& round) {
  if (!core_.raft.is_leader() || !core_.raft.config_settled() || !core_.raft.has_quorum_contact(round.context.now))
    return;
  if (query.epoch != reconciler_.epoch() || reconciler_.names(from) || core_.raft.config()->is_member(from)) return;
  core_.send(from, env::Lane::control, wire::RemovalReply{.epoch = query.epoch, .commit = core_.raft.commit()},
             round.turn);
  upkeep_.request_entry();
}

// Keeps the commit index of the answer. If this replica has joined the group again since, the
// configuration that brought it back has a higher index, so a late answer does no harm.
void GroupMembership::on_removal_reply(const wire::RemovalReply& reply) {
  if (reply.epoch != reconciler_.epoch() || !reconciler_.is_unwanted()) return;
  removed_at_ = std::max(removed_at_, reply.commit);
}

bool GroupMembership::has_newcomer() const {
  const raft::Config* config = core_.raft.config();
  const auto& spec = reconciler_.spec();
  if (config == nullptr || !spec || core_.view == nullptr) return false;
  return std::any_of(config->learners.begin(), config->learners.end(), [&](NodeId learner) {
    return learner != core_.options.self && holds(spec->voters, learner) && core_.view->reaches(learner);
  });
}

bool GroupMembership::is_removed_by_own_log() const {
  return core_.raft.config() != nullptr && core_.raft.config_settled() &&
         !core_.raft.config()->is_member(core_.options.self);
}

// The log may already have the configuration that removes this replica, without the news that it is
// committed: the leader may have left with it. Then both indexes are the same.
bool GroupMembership::was_removed() const {
  const bool was_told = removed_at_ != LogIndex() && removed_at_ >= core_.raft.config_index();
  return reconciler_.is_unwanted() && (was_told || is_removed_by_own_log());
}

// Empty if this leader has lost its majority: a successor may have another configuration.
std::vector<NodeId> GroupMembership::departed(Time now) const {
  std::vector<NodeId> nodes;
  if (!core_.raft.is_leader() || !core_.raft.config_settled() || !reconciler_.spec()) return nodes;
  if (!core_.raft.has_quorum_contact(now)) return nodes;
  for (const NodeId node : reconciler_.spec()->gone) {
    if (!core_.raft.config()->is_member(node)) nodes.push_back(node);
  }
  return nodes;
}

}  // namespace rift::cp
