// LagMeter: measures in time and bytes how far a replica is behind the committed log. Every replica
// keeps one, so that a new leader can judge its peers at once. Part of Core, on the shard's thread.
#pragma once

#include <vector>

#include "kv/status.h"

namespace rift::cp {

class LagMeter {
 public:
  static constexpr std::size_t spans_max = 64;
  static constexpr Duration span_time = std::chrono::milliseconds(100);
  static constexpr std::uint64_t span_bytes = std::uint64_t{256} * 1024;

  // Call it for each entry. After a gap, such as a snapshot, the meter forgets what came before.
  void applied(LogIndex index, std::size_t bytes, Time now);
  // The leader has said that the log is committed up to `index`.
  void heard_commit(LogIndex index) { heard_ = std::max(heard_, index); }
  // Call it after each verb.
  void update(LogIndex applied, Time now);

  // The applied entries above `match`. The result may be too large by one span, but is never too
  // small. Spans grow with their age.
  Lag lag_behind(LogIndex match) const;
  // True while this replica needs longer than limits::lag_time_max to apply what it hears of.
  bool lags() const { return lags_; }

 private:
  struct Span {  // consecutive entries, up to the next span
    LogIndex first;
    Time at;
    std::uint64_t bytes_before = 0;
  };
  void merge_old_spans();

  std::vector<Span> spans_;  // oldest first
  LogIndex applied_;
  std::uint64_t bytes_ = 0;
  Time now_{};
  LogIndex heard_;
  LogIndex goal_;  // what heard_ was at goal_since_
  Time goal_since_{};
  bool lags_ = false;
};

}  // namespace rift::cp
