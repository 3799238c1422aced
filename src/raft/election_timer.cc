#include "raft/election_timer.h"

#include <algorithm>
#include <utility>

namespace rift::raft {

// Votes must be written before they count, so an election takes at least as long as the disk.
// Pre-votes and heartbeats do not wait for it.
void ElectionTimer::restart(Role role, NodeId leader, Time now) {
  is_hastened_ = false;
  awaits_turn_ = false;
  deadline_ = now + rng_.between(timeout_min_ + round_trip_, timeout_max_ + 2 * round_trip_);
  if (leader == NodeId(0) && role != Role::pre_candidate) deadline_ += disk_time_;
  if (role == Role::candidate) {
    deadline_ += vote_delay_;
  } else if (leader == NodeId(0)) {
    // Spread the campaigns: one that starts while the requests of another are still on their way
    // spoils both.
    deadline_ += rng_.between(Duration(0), vote_delay_);
  }
}

// The timers must stay further apart than a round trip, or two replicas split the votes.
void ElectionTimer::hasten(Time now) {
  constexpr int speed_up = 4;
  if (!std::exchange(is_hastened_, true) && deadline_ > now) deadline_ = now + (deadline_ - now) / speed_up;
}

// A turn covers a pre-vote and the write of the candidate's own vote.
void ElectionTimer::await_turn(std::size_t ahead, Time latest, Time now) {
  constexpr Duration turn_min = std::chrono::milliseconds(5);
  awaits_turn_ = true;
  deadline_ = std::min(latest, now + static_cast<int>(ahead) * (turn_min + round_trip_ + disk_time_));
}

void ElectionTimer::begin_write(const SelfAck& ack, Time now) {
  if (!write_) write_ = Write{.ack = ack, .begun = now};
}

void ElectionTimer::end_write(const SelfAck& ack, Time now) {
  if (!write_ || write_->ack != ack) return;
  disk_time_ = std::min(now - write_->begun, disk_time_max);
  write_.reset();
}

void ElectionTimer::note_late_vote() { vote_delay_ = std::clamp(2 * vote_delay_, timeout_min_, disk_time_max); }

}  // namespace rift::raft
