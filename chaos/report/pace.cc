#include "chaos/report/pace.h"

#include <algorithm>
#include <array>
#include <cmath>

namespace rift::chaos::report {
namespace {

constexpr Duration step_min = std::chrono::milliseconds(500);

// Counts latencies in buckets, each 9 % wider than the one before, from 1 us to 2 minutes.
class Latencies {
 public:
  void add(Duration latency) {
    const double us = std::max(static_cast<double>(latency.count()) / 1000, 1.0);
    const auto at = static_cast<std::size_t>(std::log2(us) * per_doubling);
    ++counts_[std::min(at, counts_.size() - 1)];
    ++total_;
  }
  std::optional<double> percentile(double share) const {
    if (total_ == 0) return std::nullopt;
    const auto rank = static_cast<std::uint64_t>(std::ceil(share * static_cast<double>(total_)));
    std::uint64_t seen = 0;
    std::size_t at = 0;
    for (; at < counts_.size() && seen < rank; ++at) seen += counts_[at];
    return std::exp2((static_cast<double>(at) - 0.5) / per_doubling) / 1000;
  }

 private:
  static constexpr double per_doubling = 8;
  std::array<std::uint32_t, std::size_t{27} * 8> counts_{};
  std::uint64_t total_ = 0;
};

Duration step_of(Duration length) {
  Duration step = step_min;
  while (length > step * static_cast<std::int64_t>(pace_steps_max)) step *= 2;
  return step;
}

void count_fate(Fates& fates, const check::Operation& op, Time heal, Duration flight_max = {}) {
  const bool is_late = op.complete >= heal;
  if (check::is_write(op)) {
    ++fates.writes.attempts;
    fates.writes.available += check::is_answered(op) && !is_late ? 1 : 0;
  }
  if (check::is_answered(op)) {
    ++fates.answered;
    fates.late += is_late ? 1 : 0;
    fates.held += is_late && op.complete - op.scheduled > flight_max ? 1 : 0;
  } else {
    ++(op.outcome == Outcome::not_done ? fates.refused : fates.silent);
  }
}

}  // namespace

Fates operator+(const Fates& a, const Fates& b) {
  return {.answered = a.answered + b.answered,
          .refused = a.refused + b.refused,
          .silent = a.silent + b.silent,
          .late = a.late + b.late,
          .held = a.held + b.held,
          .writes = {.attempts = a.writes.attempts + b.writes.attempts,
                     .available = a.writes.available + b.writes.available}};
}

const SidePace* Pace::find(check::Side side) const {
  const auto found = std::find_if(sides.begin(), sides.end(), [side](const SidePace& one) { return one.side == side; });
  return found == sides.end() ? nullptr : &*found;
}

Pace measure_pace(std::span<const check::Operation> operations, std::string_view keyspace,
                  const check::Timeline& timeline, std::span<const std::uint64_t> stale_reads) {
  const Duration length = std::max(timeline.end - timeline.start, Duration::zero());
  Pace pace{.step = step_of(length), .sides = {}};
  const auto steps = static_cast<std::size_t>((length + pace.step - Duration(1)) / pace.step);
  const auto is_on = [&timeline](const check::Operation& op, check::Side side) {
    return side == check::Side::none ? op.node == check::any_node : timeline.side_of(op.node) == side;
  };
  for (const check::Side side : {check::Side::majority, check::Side::minority, check::Side::none}) {
    if (std::ranges::any_of(operations, [&](const auto& op) { return op.keyspace == keyspace && is_on(op, side); }))
      pace.sides.push_back({.side = side, .steps = std::vector<PaceStep>(steps), .during = {}});
  }
  std::vector<std::vector<Latencies>> latencies(pace.sides.size(), std::vector<Latencies>(steps));
  for (const check::Operation& op : operations) {
    if (op.keyspace != keyspace || op.kind == history::Kind::run) continue;
    count_fate(pace.whole, op, Time::max());
    if (op.scheduled < timeline.start) continue;
    const auto at = static_cast<std::size_t>((op.scheduled - timeline.start) / pace.step);
    for (std::size_t i = 0; i < pace.sides.size() && at < steps; ++i) {
      if (!is_on(op, pace.sides[i].side)) continue;
      PaceStep& step = pace.sides[i].steps[at];
      ++step.attempts;
      step.stale += std::binary_search(stale_reads.begin(), stale_reads.end(), op.index) ? 1 : 0;
      if (timeline.is_cut_at(op.scheduled))
        count_fate(pace.sides[i].during, op, timeline.heal, check::flight_max(timeline));
      if (!check::is_answered(op)) continue;
      ++step.answered;
      latencies[i][at].add(op.complete - op.invoke);
    }
  }
  for (std::size_t i = 0; i < pace.sides.size(); ++i) {
    for (std::size_t at = 0; at < steps; ++at) {
      PaceStep& step = pace.sides[i].steps[at];
      step.p50 = latencies[i][at].percentile(0.5);
      step.p95 = latencies[i][at].percentile(0.95);
      step.p99 = latencies[i][at].percentile(0.99);
    }
  }
  return pace;
}

}  // namespace rift::chaos::report
