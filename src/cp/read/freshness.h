// Freshness: bounds the age of a replica's applied state, for reads at ONE or with max_staleness.
//
// The proof is a ReadIndex query. When a quorum confirms it, the index that it returns covers
// every write acknowledged before the query was sent. So a state that has applied this index is
// no older than the sending time, which this replica took from its own clock. The leader asks its
// core, a follower asks the leader. A heartbeat proves nothing: it may have been delayed for
// seconds, or come from a deposed leader.
//
// This class only keeps the records: Reads owns it and sends the queries, on the shard's thread.
#pragma once

#include <deque>
#include <optional>

#include "base/ids.h"
#include "base/time.h"
#include "raft/effects.h"

namespace rift::cp {

class Freshness {
 public:
  // The time between two queries, and the time after which an unanswered query is replaced.
  static constexpr Duration probe_interval = std::chrono::milliseconds(100);
  static constexpr Duration probe_patience = std::chrono::seconds(1);

  // After a read with max_staleness, queries go on for this long, so that the next finds a proof.
  static constexpr Duration demand_lifetime = std::chrono::minutes(1);

  // Without any read, a replica renews its proof at the first tick after these times. So a first
  // read can be served behind a cut. The idle one spares sleeping groups most of their wakes.
  static constexpr Duration routine_busy = std::chrono::seconds(1);
  static constexpr Duration routine_idle = std::chrono::seconds(15);

  bool has_proof() const { return since_ || !proofs_.empty(); }
  bool is_routine_due(LogIndex applied, Time now) const;
  void note_routine(LogIndex applied) { applied_at_routine_ = applied; }
  bool wants_probe(Time now) const;  // for a read of level ONE
  void demand(Duration max_staleness, Time now);
  Time next_refresh() const { return next_refresh_; }
  // Returns true if a query for demand() is due. It does not wait for the answers to earlier ones.
  bool take_refresh(LogIndex applied, Time now);
  void sent(raft::ReadRound position, Time now);          // the leader started this read round
  void sent(NodeId to, std::uint64_t call_id, Time now);  // a follower asked the leader

  void confirmed(raft::ReadRound position, LogIndex index);
  void answered(NodeId from, std::uint64_t call_id, LogIndex index);

  // The greatest possible age of a state that has applied everything up to `applied`. Nothing: no
  // proof yet.
  std::optional<Duration> bound(LogIndex applied, Time now);
  // Call this when another state has replaced the applied one.
  void forget();

 private:
  struct Probe {
    Time sent{};
    raft::ReadRound position{};  // on the leader; elsewhere its number is 0
    NodeId asked_of{};           // on a follower
    std::uint64_t call_id = 0;
  };
  struct Proof {
    Time since{};
    LogIndex index{};  // the proof holds once this is applied
  };
  void open(const Probe& probe);
  void prove(const std::deque<Probe>::iterator& probe, LogIndex index);

  std::deque<Probe> open_;       // oldest first
  Duration refresh_interval_{};  // for the strictest demand
  Time strictest_until_ = Time::min();
  Time demanded_until_ = Time::min();
  Time next_refresh_ = Time::max();
  LogIndex applied_at_routine_{};
  Time last_sent_ = Time::min();
  std::deque<Proof> proofs_;   // not applied yet, oldest first
  std::optional<Time> since_;  // the applied state holds every write acknowledged before this
};

}  // namespace rift::cp
