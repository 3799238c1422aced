#include "cp/members/leadership.h"

#include <algorithm>

#include <fmt/format.h>

#include "cp/members/succession.h"

namespace rift::cp {
namespace {

constexpr Duration relief_interval = std::chrono::seconds(10);

}  // namespace

// A leader whose store cannot take writes transfers leadership, even if it gets no requests. It
// knows which disks are full, but not which stores cannot keep up. So leadership goes around once
// (best_successor), which finds a better node if there is one, and then rests.
//
// The voter that is the first to acknowledge an entry may be under pressure too. So this leader
// waits until all voters have the same entry, but no longer than a transfer waits for its target.
void Leadership::relieve_pressure(Round& round) {
  const Time now = round.context.now;
  if (round.turn.pressure() == env::Pressure::none || !core_.raft.is_leader() || core_.raft.is_transferring() ||
      rests(now)) {
    pressed_.reset();
    return;
  }
  if (!pressed_) pressed_ = PressedEntry{.index = core_.raft.last_index(), .found = now};
  if (!have_all_voters(pressed_->index) && now - pressed_->found < core_.options.raft.election_timeout_min) return;
  const auto best = best_successor(now, pressed_->index);
  if (round.turn.pressure() == env::Pressure::disk_full && best && core_.view && core_.view->full.contains(*best))
    return;  // the successor is no better, and an election would interrupt the deletes
  if (!relieve(raft::Reason::store_pressure, round, pressed_->index)) return;
  MARK(round.turn.recorder(), "cp.pressure_relieved");
}

// A leader's heartbeats do not wait for its disk. So with a disk that hangs it would lead for
// ever, and apply nothing. It judges its disk by one entry at a time: a slow disk that keeps up is
// no reason for a transfer. Nor is one that is as slow as the disks of the others, judged by how
// long they needed to commit the entry: a successor would be no better.
void Leadership::relieve_stalled_disk(Round& round) {
  const Time now = round.context.now;
  if (!core_.raft.is_leader() || core_.raft.durable() >= followed_.index) {
    followed_ = {.index = core_.raft.last_index(), .appended = now, .committed = Time::max()};
    return;
  }
  if (core_.raft.commit() < followed_.index) return;
  followed_.committed = std::min(followed_.committed, now);
  const Duration others_needed = std::min(followed_.committed - followed_.appended, raft::disk_time_max);
  const Duration patience = std::max(core_.options.raft.election_timeout_min, 2 * others_needed);
  if (now - followed_.committed < patience || rests(now) || core_.raft.is_transferring()) return;
  relieve(raft::Reason::disk_stalled, round);
}

bool Leadership::relieve(raft::Reason why, Round& round, LogIndex enough) {
  const Time now = round.context.now;
  const auto to = best_successor(now, enough);
  if (!transfer(why, round, enough)) return false;
  relief_ = {.to = to.value_or(NodeId()), .rest_until = now + relief_interval};
  return true;
}

// A transfer to a node that has died since, or whose disk hangs, says nothing about the others.
bool Leadership::rests(Time now) const {
  const auto has_failed = [&](const auto& peer) { return peer.node == relief_.to && !can_lead(peer, now); };
  return now < relief_.rest_until && std::ranges::none_of(core_.raft.peers(), has_failed);
}

bool Leadership::can_lead(const raft::PeerStatus& peer, Time now) const {
  return core_.raft.config()->stays_voter(peer.node) && core_.is_active(peer, now) &&
         !(core_.view && core_.view->hanging.contains(peer.node));
}

bool Leadership::have_all_voters(LogIndex index) const {
  const auto peers = core_.raft.peers();
  return std::all_of(peers.begin(), peers.end(), [&](const auto& peer) {
    return peer.match >= index || !core_.raft.config()->stays_voter(peer.node);
  });
}

// The active voter with the most of the log on its disk, unless it is about to lose its vote. Of
// equal ones, one whose disk has room for puts. Of these, the next node after this one in a circle:
// if it were always the first, two nodes that cannot lead would pass leadership back and forth, and
// never to the third.
std::optional<NodeId> Leadership::best_successor(Time now, LogIndex enough) const {
  std::optional<NodeId> best;
  LogIndex most;
  auto peers = core_.raft.peers();
  std::stable_partition(peers.begin(), peers.end(), [&](const auto& peer) { return peer.node > core_.options.self; });
  std::stable_partition(peers.begin(), peers.end(),
                        [&](const auto& peer) { return !core_.view || !core_.view->full.contains(peer.node); });
  for (const auto& peer : peers) {
    const LogIndex match = std::min(peer.match, enough);
    if (!can_lead(peer, now) || (best && match <= most)) continue;
    best = peer.node;
    most = match;
  }
  return best;
}

// A voter in the keyspace's leader region that can take over at once.
std::optional<NodeId> Leadership::successor_at_home(Time now) const {
  if (!core_.view) return std::nullopt;
  std::vector<NodeId> able;
  for (const auto& peer : core_.raft.peers()) {
    const Lag lag = core_.lag.lag_behind(peer.match);
    const bool is_close =
        peer.match >= core_.raft.commit() || (!lag.is_more && lag.time < core_.options.raft.heartbeat_interval);
    if (is_close && can_lead(peer, now) && !core_.view->full.contains(peer.node)) able.push_back(peer.node);
  }
  return first_in_leader_region(std::move(able), core_.options.partition, *core_.view);
}

// Any reason but a stop may hold for the successor too, so it needs the circle of best_successor().
bool Leadership::transfer(raft::Reason why, Round& round, LogIndex enough) {
  auto to = why == raft::Reason::stopping ? successor_at_home(round.context.now) : std::nullopt;
  if (!to) to = best_successor(round.context.now, enough);
  if (!to || !core_.raft.transfer(*to, round.context, why)) return false;
  MARK(round.turn.recorder(), "cp.hand_over");
  LOG_INFO(round.turn.log(), "cp.hand_over", "group={} to={} reason={}", core_.options.name, to_string(*to),
           raft::to_string(why));
  return true;
}

Result<void> Leadership::transfer_to(NodeId to, Round& round) {
  if (!core_.raft.is_leader())
    return fail(Code::not_leader,
                core_.raft.leader() == NodeId() ? core_.why_no_leader(round.context.now) : core_.why_not_leader());
  if (core_.raft.is_transferring()) return fail(Code::overloaded, core_.why_not_leader());
  if (to == core_.options.self) return {};
  if (!core_.raft.config()->stays_voter(to))
    return fail(Code::invalid, fmt::format("{} is not a voter of {}", to_string(to), core_.options.name));
  return core_.raft.transfer(to, round.context, raft::Reason::asked);
}

void Leadership::leave(Round& round) {
  is_leaving_ = true;
  keep_leaving(round);
}

void Leadership::keep_leaving(Round& round) {
  if (is_leaving_ && core_.raft.is_leader() && !core_.raft.is_transferring()) transfer(raft::Reason::stopping, round);
}

}  // namespace rift::cp
