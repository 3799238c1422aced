// Limits the rate of one kind of background work over all partitions of a node, to leave room for
// clients. A leaky bucket. A node has one each for hints, comparisons and scrubs; used on the
// shard's thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/assert.h"
#include "base/limits.h"
#include "base/time.h"

namespace rift::ap {

class HandoffThrottle {
 public:
  // `bytes_per_second` must be above 0.
  explicit HandoffThrottle(std::uint64_t bytes_per_second = limits::handoff_bytes_per_second)
      : bytes_per_second_(bytes_per_second) {
    ASSERT(bytes_per_second > 0);
  }

  // Charges a delivered page. Returns the earliest time at which the next page may start; a time
  // not after `now` means immediately. Callers get their times in the order of their calls, so
  // none starves.
  Time charge(Time now, std::uint64_t bytes) {
    paid_until_ =
        std::max(paid_until_, now) + Duration(static_cast<Duration::rep>(bytes * per_second / bytes_per_second_));
    return paid_until_ - limits::handoff_burst;
  }

 private:
  static constexpr std::uint64_t per_second = Duration(std::chrono::seconds(1)).count();

  std::uint64_t bytes_per_second_;
  Time paid_until_{};
};

}  // namespace rift::ap
