// What the clients of each region got at each level. Pure.
#pragma once

#include <optional>
#include <string>

#include "base/outcome.h"
#include "base/time.h"

namespace rift::chaos::check {

// The reads or the writes of one region's clients at one level, over the whole run.
struct RegionFigures {
  std::string region{};  // empty: the clients of all regions together
  bool is_write = false;
  Level level = Level::unspecified;  // unspecified: on another store
  Duration max_staleness{};
  std::uint64_t attempts = 0;
  std::uint64_t served = 0;
  // The same during the fault, outside the grace period.
  std::uint64_t attempts_in_fault = 0;
  std::uint64_t served_in_fault = 0;
  std::optional<Duration> median{};  // this and the next: of the served ones
  std::optional<Duration> p99{};
  std::uint64_t stale = 0;  // reads
  Duration stale_age_max{};
  std::optional<std::uint64_t> lost{};  // acknowledged writes; nothing: unknown
};

}  // namespace rift::chaos::check
