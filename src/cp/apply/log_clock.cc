#include "cp/apply/log_clock.h"

#include <algorithm>

namespace rift::cp {

// Followers learn log time only from entries. One that becomes leader adds the time for which it
// has followed a leader since its newest entry arrived. That entry was proposed earlier, so the
// sum is never ahead of real time. Time without a leader does not count, so a follower counts only
// with an entry of the leader's own term: from an older one, the time would include the election.
void LogClock::follow(const raft::Raft& raft, NodeId heard, Time now) {
  const raft::LogPosition newest{.index = raft.last_index(), .term = raft.last_term()};
  if (newest.index != newest_.index || newest.term != newest_.term) {
    newest_ = newest;
    newest_since_ = now;
  }
  const bool is_heard = heard == raft.leader() && newest.term == raft.term();
  if (is_heard || raft.is_leader()) led_until_ = now;
}

void LogClock::lead(const raft::Raft& raft, Time now) {
  led_since_ = now;
  base_ = raft.last_log_time();
  // True if only the no-op of this term follows the newest entry that this follower timed.
  const bool knows_newest = next(newest_.index) == raft.last_index();
  if (knows_newest) base_ += std::max(led_until_ - newest_since_, Duration::zero());
}

Duration LogClock::estimate(const raft::Raft& raft, Time now) const {
  if (raft.is_leader()) return at(now);
  const bool is_timed = newest_.index == raft.last_index() && newest_.term == raft.term();
  return raft.last_log_time() + (is_timed ? std::min(now - newest_since_, log_time_step) : Duration());
}

// All groups of a node use the same moments, so that their entries share frames and syncs.
Time LogClock::next_entry(Duration last_log_time) const {
  const Time newest = led_since_ + (last_log_time - base_);
  return Time((newest.time_since_epoch() / log_time_step + 1) * log_time_step);
}

}  // namespace rift::cp
