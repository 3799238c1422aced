// When a replica campaigns, or campaigns again. The timeouts are random, so that the replicas of a
// group do not campaign together, and they grow while the disk or the votes are slow. A plain
// value; used by Raft only.
#pragma once

#include <optional>

#include "base/rng.h"
#include "raft/effects.h"

namespace rift::raft {

// A longer write is a stall and says nothing about the next one.
constexpr Duration disk_time_max = std::chrono::seconds(5);

class ElectionTimer {
 public:
  ElectionTimer(const Options& options, Rng rng)
      : timeout_min_(options.election_timeout_min), timeout_max_(options.election_timeout_max), rng_(rng) {}

  // `leader` is the known leader of the term, or 0.
  void restart(Role role, NodeId leader, Time now);
  // Lets most of the remaining time pass at once. Timers of several replicas keep their order.
  // It has an effect only once after each restart().
  void hasten(Time now);
  // Expires when `ahead` other replicas have had the time to win, or at `latest`.
  void await_turn(std::size_t ahead, Time latest, Time now);
  bool awaits_turn() const { return awaits_turn_; }  // until the next restart()
  // To the most distant member. It lengthens the timeouts from the next restart() on.
  void set_round_trip(Duration round_trip) { round_trip_ = round_trip; }
  Duration round_trip() const { return round_trip_; }
  bool is_due(Time now) const { return now >= deadline_; }
  Time deadline() const { return deadline_; }

  // Measures one write at a time, from take() to log_durable().
  void begin_write(const SelfAck& ack, Time now);
  void end_write(const SelfAck& ack, Time now);
  // How long the last timed write took, at most disk_time_max.
  Duration disk_time() const { return disk_time_; }

  // A vote has arrived after its campaign had timed out: wait longer from now on.
  void note_late_vote();
  void forget_late_votes() { vote_delay_ = {}; }
  // How much longer than a timeout to wait for votes.
  Duration vote_delay() const { return vote_delay_; }

 private:
  struct Write {
    SelfAck ack{};
    Time begun{};
  };

  Duration timeout_min_;
  Duration timeout_max_;
  Rng rng_;
  Time deadline_{};
  bool is_hastened_ = false;
  bool awaits_turn_ = false;
  std::optional<Write> write_;
  Duration disk_time_{};
  Duration vote_delay_{};
  Duration round_trip_{};
};

}  // namespace rift::raft
