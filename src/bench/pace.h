// The clock and the limits that the trials share.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/time.h"

namespace rift::bench {

inline constexpr Duration start_limit = std::chrono::seconds(60);
// We must poll: other processes cannot wake this one.
inline constexpr auto poll_period = std::chrono::milliseconds(20);

// For the writes that fill a keyspace before a trial.
inline constexpr Duration fill_limit = std::chrono::minutes(5);
inline constexpr std::uint32_t fill_rate = 50'000;  // at most; the answers set the pace
inline constexpr std::uint64_t fill_in_flight = 256;

inline Time now() {
  return Time(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch()));
}

}  // namespace rift::bench
