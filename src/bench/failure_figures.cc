// The figures of a failure benchmark, from the outcome of its experiment. Pure functions.
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/percentile.h"
#include "base/plural.h"
#include "bench/failure.h"

namespace rift::bench {
namespace {

using chaos::check::Verdict;
using chaos::experiment::Moment;
using history::Operation;

constexpr std::size_t failures_told_max = 20;
constexpr Duration calm_gap_time = std::chrono::seconds(2);  // the title of calm_gap repeats it
constexpr double available_min = 0.99;                       // the help of `split` repeats it

void add_value(FailureReport& report, const char* name, const char* title, Duration value) {
  auto figure = std::ranges::find(report.figures, name, &Figure::name);
  if (figure == report.figures.end()) figure = report.figures.insert(figure, {name, title});
  figure->values.push_back(value);
}

// From the time at which each request was due. Of a cp keyspace, only the puts count.
Duration p99_latency(const Round& round, Time from, Time to) {
  std::vector<Duration> latencies;
  for (const Operation& op : round.outcome.history.operations) {
    if (op.scheduled >= from && op.scheduled < to && (is_write(op) || round.options.kind == Failure::split))
      latencies.push_back(op.complete - op.scheduled);
  }
  return percentile(std::move(latencies), 0.99);
}

// Measures the requests of a period as the judge measures those of a fault.
chaos::check::SideAvailability served(const Round& round, Time from, Time to,
                                      std::function<bool(const Operation&)> counts = history::is_write) {
  return availability_of(round.outcome.history.operations, "bench", history::Side::none,
                         chaos::check::Timeline{.cut = from, .heal = to},
                         {.has_grace = false, .counts = std::move(counts)});
}

// As for the judge, missing responses prove nothing if the machine was too busy.
Result<void> demand_service(FailureReport& report, const Round& round, bool is_served) {
  const std::string& doubt = round.outcome.why_inconclusive;
  if (!is_served && !doubt.empty())
    return fail(Code::condition_failed,
                fmt::format("INCONCLUSIVE: {} failed, but {}", counted_ungrouped(report.failed, "request"), doubt));
  report.is_violation |= !is_served;
  return {};
}

Result<void> add_failover(FailureReport& report, const Round& round) {
  const auto outage = served(round, round.outcome.timeline.cut, Time::max()).first_success;
  if (!outage) return fail(Code::timeout, "no write was acknowledged after the leader was killed");
  add_value(report, "outage", "until a new leader commits a write", *outage);
  return {};
}

Result<void> add_rolling(FailureReport& report, const Round& round) {
  const auto gap = [&](Time from, Time to) { return served(round, from, to).longest_gap; };
  const auto &leader = round.outcome.injected.front(), &follower = round.outcome.injected.back();
  add_value(report, "leader_gap", "write pause, leader restarted", gap(leader.begin, leader.end));
  add_value(report, "follower_gap", "write pause, follower restarted", gap(follower.begin, follower.end));
  add_value(report, "calm_gap", "write pause, 2 s without faults", gap(leader.begin - calm_gap_time, leader.begin));
  return demand_service(report, round, report.failed == 0);
}

Result<void> add_catch_up(FailureReport& report, const Round& round) {
  const chaos::experiment::Outcome& outcome = round.outcome;
  const auto took = outcome.results.rows.front().caught_up_after;
  if (!took) return fail(Code::timeout, "the follower had not caught up at the end of the experiment");
  const std::uint64_t snapshots = std::ranges::max(outcome.moments, {}, &Moment::snapshots).snapshots;
  if (snapshots == 0)
    return fail(Code::condition_failed,
                "nothing to measure: the follower caught up without a snapshot; raise --writes");
  const Duration calm = p99_latency(round, Time(), outcome.timeline.cut);
  const Duration busy = p99_latency(round, outcome.timeline.heal, outcome.timeline.heal + *took);
  add_value(report, "catch_up", "from restart until caught up", *took);
  add_value(report, "calm_p99", "put p99 before the catch-up", calm);
  add_value(report, "catch_up_p99", "put p99 during the catch-up", busy);
  report.counts["away_writes"] = round.options.writes;
  report.counts["snapshots"] += snapshots;
  report.numbers["p99_factor"].push_back(calm > Duration::zero() ? to_seconds(busy) / to_seconds(calm) : 0);
  return {};
}

Result<void> add_split(FailureReport& report, const Round& round) {
  const Time cut = round.outcome.timeline.cut, heal = round.outcome.timeline.heal;
  const Duration calm = p99_latency(round, Time(), cut), isolated = p99_latency(round, cut, heal);
  add_value(report, "split_p99", "p99 with every node isolated", isolated);
  add_value(report, "calm_p99", "p99 before", calm);
  report.numbers["p99_factor"].push_back(calm > Duration::zero() ? to_seconds(isolated) / to_seconds(calm) : 0);
  double& worst = report.numbers.try_emplace("available_worst", 1, 1.0).first->second.front();
  for (std::uint32_t n = 1; n <= round.options.nodes; ++n) {
    const auto sent = served(round, cut, heal, [n](const Operation& op) { return op.node == NodeId(n); }).outcomes;
    if (sent.total() > 0) worst = std::min(worst, static_cast<double>(sent.ok) / static_cast<double>(sent.total()));
  }
  return demand_service(report, round, worst >= available_min);
}

Result<void> add_heal(FailureReport& report, const Round& round) {
  const Time heal = round.outcome.timeline.heal;
  TRY(demand_service(report, round, report.failed == 0));
  const auto done = std::ranges::find_if(round.outcome.moments, [&](const Moment& moment) {
    return moment.at >= heal && moment.nodes == round.options.nodes && moment.hints + moment.pending == 0;
  });
  if (done == round.outcome.moments.end()) return fail(Code::timeout, "the nodes still have pending hints");
  // The samples that enclose the repair. The first one is taken before the fault.
  const Usage& before = *std::prev(std::ranges::upper_bound(round.usage, heal, {}, &Usage::at));
  const Usage& after =
      *std::ranges::lower_bound(round.usage, std::min(done->at, round.usage.back().at), {}, &Usage::at);
  const std::uint64_t keys = served(round, Time(), heal).all.available;
  const auto bytes = static_cast<double>(after.bytes_between_nodes - before.bytes_between_nodes);
  add_value(report, "converged", "from heal until replicas converge", done->at - heal);
  report.counts["diverged_keys"] += keys;
  report.numbers["cpu_seconds"].push_back(to_seconds(after.cpu - before.cpu));
  report.numbers["bytes_per_key"].push_back(bytes / std::max(static_cast<double>(keys), 1.0));
  return {};
}

// In the order of Failure.
constexpr std::array add_figures = {add_failover, add_rolling, add_catch_up, add_split, add_heal};

}  // namespace

Result<void> add_round(FailureReport& report, const Round& round) {
  const chaos::check::Row& row = round.outcome.results.rows.front();
  // An ap keyspace may hide the writes of other clients, and lose a write to a concurrent one.
  report.stale += row.mode == Mode::cp ? row.measured.staleness.stale : row.sessions.unread_writes;
  report.lost += (row.mode == Mode::cp ? row.measured.lost : row.measured.vanished).lost.size();
  report.is_violation |= row.verdict == Verdict::fail;
  if (report.is_violation) report.complaints.insert(report.complaints.begin(), row.reasons.begin(), row.reasons.end());
  for (const Operation& op : round.outcome.history.operations) {
    ++report.requests;
    if (!is_answered(op) && ++report.failed <= failures_told_max)
      report.complaints.push_back(fmt::format("{} {}: {}", to_string(op.kind), op.key.view(), op.error.view()));
  }
  const auto add = add_figures.at(static_cast<std::size_t>(round.options.kind));
  auto added = round.outcome.injected.empty() ? Result<void>() : add(report, round);
  if (report.is_violation) return {};
  if (row.verdict == Verdict::pass || row.verdict == Verdict::expected) return added;
  return fail(row.verdict == Verdict::error ? Code::io : Code::condition_failed,
              fmt::format("the experiment ended with {}: {}", to_string(row.verdict), fmt::join(row.reasons, "; ")));
}

std::optional<std::string> too_slow(const Figure& figure, Duration p95_max) {
  const Duration p95 = percentile(figure.values, 0.95);
  if (p95_max == Duration::zero() || p95 <= p95_max) return std::nullopt;
  return fmt::format("too slow: {}: p95 is {:.1f} ms, at most {:.1f} ms are allowed", figure.title,
                     to_milliseconds(p95), to_milliseconds(p95_max));
}

double median(std::vector<double> values) {
  if (values.empty()) return 0;
  std::ranges::sort(values);
  return (values[(values.size() - 1) / 2] + values[values.size() / 2]) / 2;
}

}  // namespace rift::bench
