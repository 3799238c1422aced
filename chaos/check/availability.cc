#include "chaos/check/availability.h"

#include <unordered_map>

#include "history/txn.h"

namespace rift::chaos::check {
namespace {

constexpr std::size_t refusals_shown_max = 6;

bool is_in_grace(Time time, const Timeline& timeline, Duration grace) {
  const auto covers = [&](Time change) { return time >= change && time < change + grace; };
  return covers(timeline.cut) || std::any_of(timeline.changes.begin(), timeline.changes.end(), covers);
}

bool is_slow(const Operation& op) { return op.complete > op.invoke + wait_min; }

void count(Tally& tally, bool is_available) {
  ++tally.attempts;
  tally.available += is_available ? 1 : 0;
}

Duration longest_gap(std::vector<Time> answers, const Timeline& timeline) {
  std::sort(answers.begin(), answers.end());
  answers.push_back(timeline.heal);
  Duration gap{};
  Time last = timeline.cut;
  for (Time answer : answers) gap = std::max(gap, answer - last), last = answer;
  return gap;
}

}  // namespace

void OutcomeCounts::add(Outcome outcome) {
  ++(outcome == Outcome::done ? ok : outcome == Outcome::not_done ? not_done : unknown);
}

Waits find_waits(std::span<const Operation> operations, std::string_view keyspace, const Timeline& timeline) {
  Waits waits;
  for (const Operation& op : operations) {
    const bool meets_fault = op.invoke < timeline.heal && op.complete > timeline.cut;
    if (op.keyspace != keyspace || op.kind == history::Kind::run || !meets_fault || !is_answered(op) || !is_slow(op))
      continue;
    ++waits.count;
    waits.longest = std::max(waits.longest, op.complete - op.invoke);
  }
  return waits;
}

bool counts_in_share(const Operation& op, const Timeline& timeline, Duration grace) {
  const bool was_in_flight =
      is_answered(op) && op.complete >= timeline.heal && op.complete - op.scheduled <= flight_max(timeline);
  return timeline.is_cut_at(op.scheduled) && !was_in_flight && !is_in_grace(op.scheduled, timeline, grace);
}

SideAvailability availability_of(std::span<const Operation> operations, std::string_view keyspace, Side side,
                                 const Timeline& timeline, const AvailabilityOptions& options) {
  SideAvailability found;
  std::vector<Time> answers;
  for (const Operation& op : operations) {
    if (op.keyspace != keyspace || op.kind == history::Kind::run || timeline.side_of(op.node) != side) continue;
    if (options.counts && !options.counts(op)) continue;
    const bool is_available = is_answered(op) && op.complete < timeline.heal;
    if (timeline.is_cut_at(op.scheduled)) {
      found.outcomes.add(op.outcome);
      if (counts_in_share(op, timeline, options.has_grace ? timeline.grace() : Duration())) {
        count(found.all, is_available);
        count(op.kind == Kind::read ? found.reads : found.writes, is_available);
      }
    }
    if (!is_available || !timeline.is_cut_at(op.invoke)) continue;
    answers.push_back(op.complete);
    const Duration took = op.complete - timeline.cut;
    if (!found.first_success || took < *found.first_success) found.first_success = took;
    if (!timeline.is_apart(op.node, op.invoke - options.last_words - Duration(1), op.complete)) continue;
    ++found.late_done;
    if (found.late_done_witness.size() < refusals_shown_max) found.late_done_witness.push_back(op.index);
  }
  found.longest_gap = longest_gap(std::move(answers), timeline);
  return found;
}

std::uint64_t contended_keys(std::span<const Operation> operations, std::string_view keyspace,
                             const Timeline& timeline) {
  struct Use {
    bool on_majority = false, on_minority = false, is_written = false;
  };
  std::unordered_map<std::string, Use> uses;
  for (const Operation& op : operations) {
    if (op.keyspace != keyspace || !timeline.is_cut_at(op.scheduled)) continue;
    const auto note = [side = timeline.side_of(op.node)](Use& use, bool writes) {
      use.on_majority |= side == Side::majority;
      use.on_minority |= side == Side::minority;
      use.is_written |= writes;
    };
    if (op.kind != Kind::txn) note(uses[op.key.str()], is_write(op));
    for (const history::MicroOp& step : history::steps_of(op)) note(uses[step.key], step.kind == Kind::append);
  }
  std::uint64_t contended = 0;
  for (const auto& [key, use] : uses) contended += use.on_majority && use.on_minority && use.is_written ? 1 : 0;
  return contended;
}

std::vector<NodeSeries> node_series(std::span<const Operation> operations, std::string_view keyspace,
                                    const Timeline& timeline, std::span<const std::uint64_t> stale_reads) {
  const Duration length = std::max(timeline.end - timeline.start, Duration::zero());
  const auto steps = static_cast<std::size_t>((length + strip_step - Duration(1)) / strip_step);
  std::vector<NodeSeries> series;
  for (NodeId node : timeline.nodes()) series.push_back({node, std::vector<Step>(steps)});
  const auto roams = [keyspace](const Operation& op) { return op.node == any_node && op.keyspace == keyspace; };
  if (std::ranges::any_of(operations, roams)) series.push_back({any_node, std::vector<Step>(steps)});
  for (const Operation& op : operations) {
    if (op.keyspace != keyspace || op.kind == history::Kind::run || op.scheduled < timeline.start) continue;
    const auto at = static_cast<std::size_t>((op.scheduled - timeline.start) / strip_step);
    if (at >= steps) continue;
    const bool is_stale = std::binary_search(stale_reads.begin(), stale_reads.end(), op.index);
    for (NodeSeries& one : series) {
      if (one.node != op.node) continue;
      count(one.steps[at].tally, is_answered(op));
      one.steps[at].stale += is_stale ? 1 : 0;
      if (!is_slow(op)) continue;
      one.steps[at].slow += is_answered(op) && !is_stale ? 1 : 0;
      const Time until = std::clamp(op.complete, timeline.start, timeline.end);
      const auto last = static_cast<std::size_t>((until - timeline.start) / strip_step);
      for (std::size_t later = at + 1; later < last; ++later) one.steps[later].is_waiting = true;
    }
  }
  return series;
}

}  // namespace rift::chaos::check
