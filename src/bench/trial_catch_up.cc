// The catch-up trial: a follower is away while many keys are written, and comes back.
#include <fmt/format.h>

#include "base/percentile.h"
#include "bench/pace.h"
#include "bench/trial_run.h"

namespace rift::bench {
namespace {

constexpr Duration catch_up_calm_time = std::chrono::seconds(5);

struct CatchUpRound {
  // `calm` and `busy` are the p99 of puts before the node stops and while it catches up.
  Duration took{}, calm{}, busy{};
  std::uint64_t snapshots = 0;
};

// Returns the load, which knows what it has written.
Result<std::unique_ptr<TrialLoad>> write_while_away(const TrialRun& run, std::uint32_t round) {
  auto options = run.load_options();
  options.add_pinned_clients = false;
  options.prefix = fmt::format("away{}", round);
  options.puts_per_second = fill_rate;
  options.gets_per_second = 0;
  options.in_flight_max = fill_in_flight;
  auto load = TRY(TrialLoad::start(std::move(options)));
  for (const Time limit = TrialLoad::now() + fill_limit; load->acknowledged() < run.options.away_writes;) {
    if (TrialLoad::now() > limit) return fail(Code::timeout, "timed out writing data while the follower was down");
    rest(std::chrono::milliseconds(10));
  }
  load->stop();
  return load;
}

// The snapshot carried these writes, so read them from the copy of the node that was away.
Result<void> read_back(TrialRun& run, TrialLoad& written, NodeId away) {
  const std::uint64_t lost = TRY(written.count_lost(run.nodes->address(away)));
  if (lost == 0) return {};
  run.verdict.lost += lost;
  for (std::string& complaint : written.complaints())
    run.verdict.complaints.push_back(to_string(away) + ": " + std::move(complaint));
  return {};
}

std::uint64_t snapshots_installed(const TrialRun& run, NodeId node) {
  const auto all = run.nodes->replicas();
  const auto replica = all.find(node);
  if (replica == all.end()) return 0;
  const auto counter = replica->second.counters.find("snapshots_installed");
  return counter == replica->second.counters.end() ? 0 : counter->second;
}

Result<CatchUpRound> bring_back_one(TrialRun& run, std::uint32_t number) {
  CatchUpRound round;
  const NodeId away = TRY(run.some_follower());
  const Time calm_since = TrialLoad::now();
  rest(catch_up_calm_time);
  const Time calm_until = TrialLoad::now();
  run.load->pause_pinned(run.nodes->address(away));
  TRY(run.nodes->processes().stop(away));
  const auto written = TRY(write_while_away(run, number));
  rest(catch_up_calm_time);
  run.disk->take();  // tell_progress() is to report only later syncs
  const Time since = TrialLoad::now();
  TRY(run.bring_back(away));
  const Time until = TrialLoad::now();
  round.took = until - since;
  rest(std::chrono::seconds(1));  // by then the load has sent everything that was due meanwhile
  run.load->wait_for_answers(until);
  const auto samples = run.load->samples();
  round.calm = percentile(put_latencies(samples, calm_since, calm_until), 0.99);
  round.busy = percentile(put_latencies(samples, since, until), 0.99);
  round.snapshots = snapshots_installed(run, away);  // since the node was started again
  if (round.snapshots == 0) {
    return fail(
        Code::condition_failed,
        fmt::format(
            "nothing to measure: {} caught up from the log, without a snapshot; write more data while it is down",
            to_string(away)));
  }
  TRY(read_back(run, *written, away));
  tell_progress(run, "caught up", away, round.took);
  return round;
}

Result<TrialReport> catch_up(TrialRun& run) {
  Figure took{.name = "catch_up", .title = "from restart until caught up", .values = {}};
  Figure calm{.name = "calm_p99", .title = "put p99 before the catch-up", .values = {}};
  Figure busy{.name = "catch_up_p99", .title = "put p99 during the catch-up", .values = {}};
  std::vector<double> factors;
  std::uint64_t snapshots = 0;
  for (std::uint32_t i = 0; i < run.options.rounds; ++i) {
    const CatchUpRound round = TRY(bring_back_one(run, i));
    took.values.push_back(round.took);
    calm.values.push_back(round.calm);
    busy.values.push_back(round.busy);
    if (round.calm > Duration::zero()) factors.push_back(to_seconds(round.busy) / to_seconds(round.calm));
    snapshots += round.snapshots;
  }
  TrialReport report{.schema = "rift.bench.catch_up/1", .title = "catch-up of a restarted follower", .may_fail = true};
  report.figures = {std::move(took), std::move(calm), std::move(busy)};
  report.counts = {{"away_writes", std::to_string(run.options.away_writes)}, {"snapshots", std::to_string(snapshots)}};
  report.numbers = {{"p99_factor", median(std::move(factors))}};
  return report;
}

}  // namespace

TrialResult run_catch_up_trial(const TrialOptions& options) { return run_trial(options, catch_up); }

}  // namespace rift::bench
