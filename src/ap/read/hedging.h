// Decides when a read asks a second owner for a value that the first is slow to return. One per
// node; used by Reads on the shard's thread.
//
// The delay is the 95th percentile of recent fetches that were not hedged. Hedged fetches are
// left out, because they would lower the measure that triggers them. Each read earns a twentieth
// of a hedge, so the load grows by at most 5% when all owners are slow.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>

#include "base/time.h"

namespace rift::ap {

class Hedging {
 public:
  static constexpr Duration delay_min = std::chrono::milliseconds(1);
  static constexpr std::size_t reads_per_hedge = 20;
  static constexpr std::size_t hedges_in_a_row_max = 10;

  // Call when a read starts to ask other owners.
  void note_read() { saved_ = std::min(saved_ + 1, reads_per_hedge * hedges_in_a_row_max); }
  // Call when a value has arrived from the only owner that was asked, after `took`.
  void note_fetch(Duration took) {
    taken_[next_] = took;
    next_ = (next_ + 1) % taken_.size();
    known_ = std::min(known_ + 1, taken_.size());
    auto sorted = taken_;
    const auto at = sorted.begin() + static_cast<std::ptrdiff_t>(known_ * 95 / 100);
    std::nth_element(sorted.begin(), at, sorted.begin() + static_cast<std::ptrdiff_t>(known_));
    delay_ = std::max(*at, delay_min);
  }
  // How long to wait for the first owner. Reads rounds it up to the grid of its Deadlines.
  Duration delay() const { return delay_; }
  // Returns true, and spends one hedge, if another is allowed.
  bool take() {
    if (saved_ < reads_per_hedge) return false;
    saved_ -= reads_per_hedge;
    return true;
  }

 private:
  std::array<Duration, 64> taken_{};
  std::size_t next_ = 0;
  std::size_t known_ = 0;
  Duration delay_ = delay_min;
  std::size_t saved_ = 0;  // in twentieths of a hedge
};

}  // namespace rift::ap
