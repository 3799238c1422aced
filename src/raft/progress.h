// What the leader knows about one peer, and how much it may send to it. Flow control only: no
// messages and no log entries. Used only by Raft.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "base/ids.h"
#include "base/time.h"

namespace rift::raft {

class Progress {
 public:
  enum class State : std::uint8_t {
    probe,      // the end of the peer's log is unknown: one append at a time until one is accepted
    replicate,  // appends are pipelined within the in-flight bounds
    // The peer needs entries that are no longer stored: heartbeats only, until it reports a newer
    // log.
    snapshot,
  };

  // `added`: see added().
  Progress(LogIndex next, Time now, LogIndex added = {})
      : next_(next), added_(added), last_contact_(now), last_progress_(now) {}

  State state() const { return state_; }
  LogIndex match() const { return match_; }
  LogIndex next() const { return next_; }
  // The newest configuration when the leader began to track the peer: that which added the peer, or
  // a later one if another leader added it.
  LogIndex added() const { return added_; }
  Time last_contact() const { return last_contact_; }
  // The newest read round (ReadIndex) that the peer has confirmed.
  std::uint64_t read_position() const { return read_position_; }
  std::uint64_t read_sent() const { return read_sent_; }  // the newest one that it was sent
  LogIndex commit_sent() const { return commit_sent_; }
  Time notice_pause_end() const { return notice_pause_end_; }
  std::size_t in_flight_messages() const { return in_flight_.size(); }
  std::size_t in_flight_bytes() const { return in_flight_bytes_; }
  // The time from sending the newest acknowledged entries to their acknowledgement: the network
  // both ways and the peer's disk. Nothing before the first acknowledgement.
  std::optional<Duration> ack_time() const { return ack_time_; }

  bool may_send(std::size_t messages_max, std::size_t bytes_max) const;
  // An append always fits if nothing is in flight.
  bool has_room(std::size_t bytes, std::size_t bytes_max) const;
  void sent(LogIndex last, std::size_t bytes, Time now);  // an append that ends at `last`
  void commit_sent(LogIndex commit, Time pause_end);
  void read_sent(std::uint64_t position) { read_sent_ = position; }

  // If the peer is a standby, it gets no entries and read rounds before this time (standby.cc).
  Time rests_until() const { return rests_until_; }
  void rest(Time until) { rests_until_ = until; }
  // The peer is no standby until it was sent this entry and this read round.
  void hurry(LogIndex index, std::uint64_t read_position) { hurried_to_ = {index, read_position}; }
  bool is_hurried() const { return next_ <= hurried_to_.index || read_sent_ < hurried_to_.read_position; }

  void contacted(Time now) {
    last_contact_ = now;
    has_answered_ = true;
  }
  // Called when the leadership begins. `at` is later than now, because the first answer takes a
  // round trip.
  void count_silence_from(Time at) { last_contact_ = at; }
  bool has_answered() const { return has_answered_; }
  void echoed(std::uint64_t position);  // the read round in a heartbeat reply
  // `first_index`: the oldest entry that can still be sent.
  void accepted(LogIndex match, LogIndex first_index, Time now);
  // Whether it answers an append that no longer matters.
  bool is_stale_rejection(LogIndex rejected_prev) const;
  void rejected(LogIndex next);  // probes again from `next`, but above match
  // The peer lacks what it seemed to have acknowledged: that was an earlier replica on its node.
  // Call rejected() next.
  void forget() { match_ = LogIndex(0); }
  void needs_snapshot();
  // Ends the snapshot state, because the peer has got the snapshot or never will. Its next reply
  // tells which. Does nothing in another state.
  void probe(LogIndex next);
  // Call it for every heartbeat reply. Returns true if the leader must send an empty append to
  // find out what the peer holds: nothing was acknowledged for `interval` although appends are in
  // flight, or the peer has verified less of its log than it once acknowledged (it restarted and
  // cannot use the leader's commit index). In the probe state, it only lets the next append leave.
  bool suspects_loss(LogIndex verified, Time now, Duration interval);

 private:
  struct Sent {
    LogIndex last{};
    std::size_t bytes = 0;
    Time at{};
  };
  struct Goal {
    LogIndex index{};
    std::uint64_t read_position = 0;
  };
  State state_ = State::probe;
  LogIndex match_;
  LogIndex next_;
  LogIndex added_;
  LogIndex commit_sent_;
  // After it has sent a new commit index, the leader sends no heartbeat only for the next one
  // before this time.
  Time notice_pause_end_{};
  bool probe_sent_ = false;
  std::uint64_t read_position_ = 0;
  std::uint64_t read_sent_ = 0;
  Time rests_until_ = Time::min();
  Goal hurried_to_;
  // Before the first answer: the time from which the peer's silence is measured.
  Time last_contact_;
  bool has_answered_ = false;
  Time last_progress_;
  std::deque<Sent> in_flight_;
  std::size_t in_flight_bytes_ = 0;
  std::optional<Duration> ack_time_;
};

}  // namespace rift::raft
