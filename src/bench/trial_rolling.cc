// The rolling trial: nodes are stopped cleanly one by one, as during an upgrade.
#include "bench/trial_run.h"

namespace rift::bench {
namespace {

constexpr Duration rolling_calm_time = std::chrono::seconds(1);
constexpr Duration watch_time = std::chrono::seconds(2);  // the title of calm_gap repeats it

// Stops the node by SIGTERM, and starts it again. Returns the longest time without an acknowledged
// put, from the signal until `watch_time` after the process has ended.
Result<Duration> stop_and_restart(TrialRun& run, NodeId victim) {
  run.load->pause_pinned(run.nodes->address(victim));
  run.disk->take();  // tell_progress() is to report only later syncs
  const Time since = TrialLoad::now();
  TRY(run.nodes->processes().stop(victim));
  rest(watch_time);
  const Duration gap = longest_gap(run.load->samples(), since, TrialLoad::now());
  tell_progress(run, "stopped", victim, gap);
  TRY(run.bring_back(victim));
  rest(rolling_calm_time);
  return gap;
}

Duration stay_calm(const TrialRun& run) {
  const Time since = TrialLoad::now();
  rest(watch_time);
  return longest_gap(run.load->samples(), since, TrialLoad::now());
}

Result<TrialReport> roll(TrialRun& run) {
  Figure leader{.name = "leader_gap", .title = "write pause, leader stopped", .values = {}};
  Figure follower{.name = "follower_gap", .title = "write pause, follower stopped", .values = {}};
  Figure calm{.name = "calm_gap", .title = "write pause, 2 s without faults", .values = {}};
  for (std::uint32_t round = 0; round < run.options.rounds; ++round) {
    calm.values.push_back(stay_calm(run));
    const auto leads = TRY(run.nodes->leader());
    leader.values.push_back(TRY(stop_and_restart(run, leads.node)));
    const NodeId follows = TRY(run.some_follower());
    follower.values.push_back(TRY(stop_and_restart(run, follows)));
  }
  TrialReport report{.schema = "rift.bench.rolling/1",
                     .title = "rolling restart, SIGTERM of the leader and of a follower"};
  report.figures = {std::move(leader), std::move(follower), std::move(calm)};
  return report;
}

}  // namespace

TrialResult run_rolling_trial(const TrialOptions& options) { return run_trial(options, roll); }

}  // namespace rift::bench
