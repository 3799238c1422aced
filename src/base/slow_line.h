// How long a large message may take before it is considered lost, on the slowest line that we
// support (1 Mbit/s). Used by caller, which repeats requests, by client, which leaves silent nodes,
// by api, which announces large answers, and by cli for its time limits.
#pragma once

#include <chrono>
#include <cstddef>

#include "base/time.h"

namespace rift {

constexpr std::size_t slow_line_bytes_per_second = std::size_t{128} * 1024;
// A message up to this size arrives quickly on any line.
constexpr std::size_t small_message_bytes_max = std::size_t{64} * 1024;

constexpr Duration time_on_slow_line(std::size_t bytes) {
  if (bytes <= small_message_bytes_max) return Duration::zero();
  return std::chrono::milliseconds(bytes * 1000 / slow_line_bytes_per_second);
}

}  // namespace rift
