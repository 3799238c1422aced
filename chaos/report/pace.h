// How fast one keyspace answered over time, on each side of the fault: sums per time step, so that
// the size does not depend on the number of operations. Internal to chaos/report.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "chaos/check/availability.h"

namespace rift::chaos::report {

struct PaceStep {
  std::uint64_t attempts = 0;
  std::uint64_t answered = 0;
  std::uint64_t stale = 0;
  // Of the answered ones, in milliseconds, to about 5 %. Nothing if none was answered.
  std::optional<double> p50{}, p95{}, p99{};
};

// What became of the requests of one side while faults lasted.
struct Fates {
  std::uint64_t answered = 0;
  std::uint64_t refused = 0;
  std::uint64_t silent = 0;  // nobody knows what became of them
  std::uint64_t late = 0;    // of the answered ones: only after the faults
  std::uint64_t held = 0;    // of the late ones: those that were not merely in flight at the end
  check::Tally writes{};     // served in time
  std::uint64_t total() const { return answered + refused + silent; }
  std::uint64_t in_time() const { return answered - late; }
};
Fates operator+(const Fates& a, const Fates& b);

struct SidePace {
  check::Side side = check::Side::none;
  std::vector<PaceStep> steps;
  Fates during;
};

struct Pace {
  Duration step{};
  std::vector<SidePace> sides;  // those that have clients: majority, minority, none (roaming)
  Fates whole{};                // of all requests of the run

  const SidePace* find(check::Side side) const;
};

constexpr std::size_t pace_steps_max = 100;

// `stale_reads` are operation indexes in ascending order.
Pace measure_pace(std::span<const check::Operation> operations, std::string_view keyspace,
                  const check::Timeline& timeline, std::span<const std::uint64_t> stale_reads);

}  // namespace rift::chaos::report
