// The part of CpReplica that falls asleep and wakes (replica/sleep.h).
#include <algorithm>

#include "cp/replica.h"

namespace rift::cp {
namespace {

using pacing::next_multiple;

constexpr int heartbeats_per_short_sleep = 10;

}  // namespace

// Duties without a time of their own rely on the tick of each heartbeat. None of them may be open.
// The node looks for faults and overdue transactions only in replicas that are awake.
std::optional<Sleep> CpReplica::sleep(Time now) const {
  if (stopped_ || core_.health != Health::good || writes_.waiting() + reads_.waiting() > 0) return std::nullopt;
  if (!txns().open().empty() || leadership_.is_leaving() || meter_.is_due()) return std::nullopt;
  if (hash_check_.next_wake() != Time::max() || reads_.needs_proof(now) || reads_.lacks_proof()) return std::nullopt;
  if (core_.lag.lags() || incoming_.is_receiving() || core_.unreadable.is_found) return std::nullopt;
  const Duration interval = core_.options.raft.heartbeat_interval;
  // On a heartbeat, so that the groups of a node share the round.
  Time until = std::min(next_duty(now), next_multiple(interval, idle_log_.period_end()));
  if (until < now + interval) return std::nullopt;
  const auto idle = core_.raft.idle(now);
  if (!idle || (is_leader() && upkeep_.is_entry_wanted())) return std::nullopt;
  if (is_leader() && !membership_.rests(now, until)) {
    until = std::min(until, next_multiple(heartbeats_per_short_sleep * interval, now));
    if (!membership_.rests(now, until)) return std::nullopt;
  }
  Sleep sleep{.next_beat = idle->next_heartbeat,
              .interval = interval,
              .patience = core_.options.raft.election_timeout_min,
              .until = until};
  sleep.exchanges.reserve(idle->exchanges.size());
  for (const raft::Idle::Exchange& exchange : idle->exchanges) {
    sleep.exchanges.push_back({.peer = exchange.peer,
                               .sends = wire::encode_message(exchange.sends),
                               .expects = wire::encode_message(exchange.expects).to_string(),
                               .heard = exchange.heard});
  }
  return sleep;
}

void CpReplica::wake(const Sleep& slept, Turn& turn) {
  StoredLog log(core_.space, turn);
  Time last = Time::min();
  for (const Sleep::Exchange& exchange : slept.exchanges) {
    core_.raft.heard_while_idle(exchange.peer, {.now = exchange.heard, .log = log, .recorder = turn.recorder()});
    last = std::max(last, exchange.heard);
  }
  if (slept.leads()) core_.raft.sent_while_idle(slept.next_beat);
  if (last > core_.roles.leader_heard()) {
    if (!slept.leads()) core_.roles.heard_leader(last);
    core_.log_clock.follow(core_.raft, core_.raft.leader(), last);
  }
  wake_ = Time::max();
  request_wake(turn);
}

}  // namespace rift::cp
