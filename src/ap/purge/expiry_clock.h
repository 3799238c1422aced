// The time up to which an owner may replace expired values by tombstones. That cannot be undone,
// and needs no word from the other owners. So the wall clock must have run without a leap for
// Tuning::purge_after, and must agree with the other members. Part of Sweeper.
#pragma once

#include <algorithm>
#include <utility>

#include "ap/placement.h"

namespace rift::ap {

class ExpiryClock {
 public:
  // The limit moves in steps, so that one pass over a leaf finds many values.
  static constexpr Duration step = std::chrono::seconds(10);

  causal::Hlc limit() const { return limit_; }
  Time next() const { return next_; }

  void tick(const Placement& placement, Duration patience, const Now& now) {
    if (now.steady < next_) return;
    next_ = now.steady + step;
    const WallTime time = std::max(std::min(placement.time(now), placement.clock(now)), WallTime());
    const auto lead = time.time_since_epoch() - std::chrono::floor<WallTime::duration>(now.steady.time_since_epoch());
    const bool has_leapt = lead - std::exchange(lead_, lead) > leap_min;
    if (has_leapt) steady_since_ = now.steady;
    const bool was_confirmed = std::exchange(is_confirmed_, is_confirmed(placement));
    const bool is_trusted = was_confirmed && is_confirmed_ && now.steady - steady_since_ >= std::max(patience, step);
    limit_ = is_trusted ? causal::Hlc::from_wall(std::max(time - leap_min, WallTime())) : causal::Hlc();
  }

 private:
  static constexpr WallTime::duration leap_min = std::chrono::seconds(1);

  // Of two clocks that differ, neither counts as skewed.
  static bool is_confirmed(const Placement& placement) {
    const std::vector<NodeId>& others = placement.other_speakers();
    return !placement.clock_skew() &&
           (others.empty() || (placement.is_clock_checked() && placement.reachable(others) > 1));
  }

  causal::Hlc limit_;
  Time next_{};
  Time steady_since_{};
  WallTime::duration lead_{};  // of the wall clock over the steady one
  bool is_confirmed_ = false;
};

}  // namespace rift::ap
