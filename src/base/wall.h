// The wall clock, for the command line and its tools. A node gets its time from env::Clock.
#pragma once

#include <chrono>

#include "base/time.h"

namespace rift {

inline WallTime wall_now() {
  return WallTime(std::chrono::floor<WallTime::duration>(std::chrono::system_clock::now().time_since_epoch()));
}

}  // namespace rift
