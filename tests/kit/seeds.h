// The number of seeds for a long test.
#pragma once

#include <algorithm>
#include <cstdlib>

namespace rift {

// RIFT_SIM_SEEDS shortens the storms from 500 seeds, and `usual` in proportion. scripts/test sets
// it under the address sanitizer, which makes a simulation about ten times slower.
inline int scaled_seeds(int usual) {
  const char* given = std::getenv("RIFT_SIM_SEEDS");
  if (given == nullptr) return usual;
  return static_cast<int>(std::clamp<long>(usual * std::strtol(given, nullptr, 10) / 500, 1, usual));
}

}  // namespace rift
