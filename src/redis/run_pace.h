// Decides when a group with a Prefetcher gets another ordinary run. The prefetcher finds one miss
// at a time. An ordinary run finds all that do not depend on each other, but repeats all the work.
// So such runs get a fixed share of the time.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "base/time.h"

namespace rift::redis {

class RunPace {
 public:
  // An ordinary run began at `now`, and has used so many keys.
  void note_run(Time now, std::int64_t keys) {
    run_began_ = step_began_ = now;
    cost_min_ = keys * cost_per_key;
    run_and_read_.reset();
  }

  // Call it whenever the misses of either kind of run have been read.
  bool is_run_due(Time now) {
    const Duration step = now - std::exchange(step_began_, now);
    // The prefetcher always gets a turn. Otherwise one slow step would remain its fastest.
    if (!run_and_read_) {
      run_and_read_ = step;
      return false;
    }
    fastest_read_ = std::min(step, fastest_read_.value_or(step));
    const Duration cost = *run_and_read_ - *fastest_read_;
    return now - run_began_ >= share * std::max(cost, cost_min_);
  }

 private:
  static constexpr int share = 4;
  static constexpr Duration cost_per_key = std::chrono::microseconds(3);

  Time run_began_{};
  Time step_began_{};
  Duration cost_min_{};
  std::optional<Duration> run_and_read_;  // the last ordinary run, and the read of its misses
  std::optional<Duration> fastest_read_;  // for the prefetcher
};

}  // namespace rift::redis
