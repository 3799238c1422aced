// Tuning: how often and how fast the ap replicas of a node compare, scrub and purge. The values are
// local to a node: others may use different ones. The simulator and tests lower them so that rare
// events become frequent.
#pragma once

#include <cstdint>

#include "base/limits.h"
#include "base/time.h"

namespace rift::ap {

struct Tuning {
  // Between two comparisons with the same owner. 0: never; then nothing is purged or moved.
  Duration compare_every = std::chrono::seconds(10);
  // A tombstone stays at least this long.
  Duration purge_after = std::chrono::minutes(1);
  // All comparisons and moves of a node together read and fetch at most this much.
  std::uint64_t repair_bytes_per_second = 16 * limits::mebi;
  // Between the beginnings of two scrubs of a partition.
  Duration scrub_every = std::chrono::hours(24);
  // All scrubs of a node together read at most this much.
  std::uint64_t scrub_bytes_per_second = 256 * limits::kibi;
};

}  // namespace rift::ap
