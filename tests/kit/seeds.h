// The number of seeds for a long test. RIFT_SIM_SEEDS shortens the storms in the default run, and
// under the address sanitizer, which makes a simulation about ten times slower.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>

namespace rift {

inline constexpr std::uint64_t usual_storms = 500;

// RIFT_SIM_SEEDS if it is set, else `usual`.
inline std::uint64_t seed_count(std::uint64_t usual = usual_storms) {
  const char* given = std::getenv("RIFT_SIM_SEEDS");
  return given == nullptr ? usual : std::max(1UL, std::strtoul(given, nullptr, 10));
}

// `usual`, shortened in the same proportion as the storms.
inline int scaled_seeds(int usual) {
  return std::clamp(usual * static_cast<int>(seed_count()) / static_cast<int>(usual_storms), 1, usual);
}

}  // namespace rift
