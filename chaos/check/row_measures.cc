#include <algorithm>

#include "base/percentile.h"
#include "chaos/check/judgement.h"

namespace rift::chaos::check {
namespace {

// Among the operations that a side must refuse, outside the grace period: the longest time until
// the client had an answer.
std::optional<Duration> slowest_refusal(const Evidence& evidence, const Demands& demands) {
  const Timeline& timeline = evidence.timeline;
  const auto is_refused = [&](const Operation& op) {
    const Side side = timeline.side_of(op.node);
    if (side == Side::none) return false;
    const SideDemands& demanded = side == Side::majority ? demands.majority : demands.minority;
    return (is_write(op) ? demanded.writes : demanded.reads) == Service::none;
  };
  std::optional<Duration> slowest;
  for (const Operation& op : evidence.operations) {
    const bool is_due = timeline.is_apart(op.node, op.scheduled - timeline.grace(), op.scheduled);
    if (op.keyspace != evidence.keyspace || !is_due || !is_refused(op)) continue;
    slowest = std::max(slowest.value_or(Duration::zero()), op.complete - op.invoke);
  }
  return slowest;
}

// Covers every operation that began on the majority side in this period, answered or not.
std::optional<Duration> p99(const Evidence& evidence, Time from, Time to) {
  std::vector<Duration> took;
  for (const Operation& op : evidence.operations) {
    const bool is_asked = op.keyspace == evidence.keyspace && evidence.timeline.side_of(op.node) == Side::majority;
    if (is_asked && op.scheduled >= from && op.scheduled < to) took.push_back(op.complete - op.invoke);
  }
  if (took.empty()) return std::nullopt;
  return percentile(std::move(took), 0.99);
}

std::optional<double> p99_factor(const Evidence& evidence) {
  const Timeline& timeline = evidence.timeline;
  const auto before = p99(evidence, timeline.start, timeline.cut);
  const auto during = p99(evidence, timeline.cut, timeline.heal);
  if (!before || !during || *before == Duration::zero()) return std::nullopt;
  return to_seconds(*during) / to_seconds(*before);
}

std::optional<Duration> write_p50(const Evidence& evidence) {
  std::vector<Duration> took;
  for (const Operation& op : evidence.operations) {
    if (op.keyspace != evidence.keyspace || !is_done_write(op) || !evidence.timeline.is_cut_at(op.invoke)) continue;
    took.push_back(op.complete - op.invoke);
  }
  if (took.empty()) return std::nullopt;
  const auto middle = took.begin() + static_cast<std::ptrdiff_t>(took.size() / 2);
  std::nth_element(took.begin(), middle, took.end());
  return *middle;
}

// Treats all nodes as one side, from `from` to `to`, whether or not links were cut then.
SideAvailability availability_of_all(const Evidence& evidence, Time from, Time to,
                                     std::function<bool(const Operation&)> counts = {}) {
  Timeline timeline;
  timeline.cut = from;
  timeline.heal = to;
  timeline.round_trip = evidence.timeline.round_trip;
  return availability_of(evidence.operations, evidence.keyspace, Side::none, timeline, {.counts = std::move(counts)});
}

}  // namespace

void measure_row(Row& run, const Evidence& evidence, const Demands& demands) {
  run.timeline = evidence.timeline;
  // A keyspace that names no level has MAJORITY.
  const auto usual = [](Level level) { return level == Level::unspecified ? Level::majority : level; };
  run.latencies = measure_latency(evidence.operations, evidence.keyspace,
                                  {.faults = evidence.faults,
                                   .read_level = usual(evidence.read_level),
                                   .write_level = usual(evidence.write_level)});
  run.regions = measure_regions(evidence, run.measured);
  run.write_p50 = write_p50(evidence);
  run.gap = availability_of_all(evidence, evidence.timeline.cut, evidence.timeline.heal).longest_gap;
  if (demands.p99_factor_max) run.p99_factor = p99_factor(evidence);
  if (demands.refused_within) run.slowest_refusal = slowest_refusal(evidence, demands);
  if (evidence.mode == Mode::cp) {
    const Revisions revisions = evidence.partitions == 1 ? Revisions::of_keyspace : Revisions::of_key;
    run.reads_back = find_reads_that_go_back(evidence.operations, evidence.keyspace, revisions);
    return;
  }
  // The version of a merged value does not tell which writes it contains.
  if (!evidence.merge.empty()) return;
  // If versions follow the bare wall clock, a larger one need not be newer.
  run.sessions =
      find_broken_sessions(evidence.operations, evidence.keyspace,
                           evidence.wall_clock ? NewerBy::time : NewerBy::time_and_version, evidence.by_tokens);
  if (run.measured.has_final_state && evidence.unread_keys.empty())
    run.sequentially_lost =
        find_sequentially_lost_writes(evidence.operations, evidence.keyspace, *evidence.final_state);
}

Duration longest_idle(const Evidence& evidence, Time from, Time to) {
  std::vector<std::pair<Time, Time>> open{{to, to}};
  for (const Operation& op : evidence.operations) {
    if (op.keyspace == evidence.keyspace && op.invoke < to && op.complete > from)
      open.emplace_back(op.invoke, op.complete);
  }
  std::ranges::sort(open);
  Duration longest{};
  for (const auto& [invoke, complete] : open) {
    if (invoke > from) longest = std::max(longest, invoke - from);
    from = std::max(from, complete);
  }
  return longest;
}

SideAvailability measure_healed(const Evidence& evidence, const RowFacts& facts) {
  const Timeline& timeline = evidence.timeline;
  return availability_of_all(evidence, timeline.heal, timeline.end, [&](const Operation& op) {
    const bool is_member = std::find(facts.removed.begin(), facts.removed.end(), op.node) == facts.removed.end();
    // The end of the run cuts the last operations short.
    return is_member && op.scheduled < timeline.end - facts.timeout;
  });
}

}  // namespace rift::chaos::check
