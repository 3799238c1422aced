// Lowers the lab's load while the machine is too busy for it, and raises it again afterwards. Has
// no clock. Used by Observer.
#pragma once

#include <algorithm>
#include <utility>

#include "base/time.h"

namespace rift::chaos::lab {

class Backoff {
 public:
  // Call it for operations that no fault can have delayed.
  void note(bool was_slow) { ++(was_slow ? slow_ : quick_); }

  // Call it several times a second. Returns the share of the load that should run.
  double look(Time now) {
    has_stalled_ |= last_look_ != Time() && now - last_look_ > stall_min;
    last_look_ = now;
    if (now < window_end_) return share_;
    window_end_ = now + window;
    const bool is_busy = std::exchange(has_stalled_, false) || slow_ * quick_per_slow_min > quick_;
    slow_ = quick_ = 0;
    if (!is_busy && now - changed_ < recovery) return share_;
    changed_ = now;
    share_ = std::clamp(is_busy ? share_ / 2 : share_ * 2, share_min, 1.0);
    return share_;
  }

 private:
  static constexpr Duration window = std::chrono::seconds(2);
  static constexpr Duration recovery = std::chrono::seconds(10);
  static constexpr Duration stall_min = std::chrono::milliseconds(750);
  static constexpr std::uint64_t quick_per_slow_min = 10;
  static constexpr double share_min = 0.125;

  double share_ = 1;
  std::uint64_t slow_ = 0;  // in this window
  std::uint64_t quick_ = 0;
  bool has_stalled_ = false;
  Time last_look_{};
  Time window_end_{};
  Time changed_{};
};

}  // namespace rift::chaos::lab
