#include "bench/trial_run.h"

#include <thread>

#include <fmt/format.h>

#include "base/percentile.h"

namespace rift::bench {
namespace {

constexpr Duration catch_up_limit = std::chrono::minutes(5);

Result<void> start(TrialRun& run) {
  run.nodes = TRY(TrialNodes::create(run.options));
  run.disk = TRY(DiskProbe::start(run.nodes->folder()));
  run.load = TRY(TrialLoad::start(run.load_options()));
  return {};
}

Result<TrialReport> measure(TrialRun& run, const std::function<Result<TrialReport>(TrialRun&)>& trial) {
  TRY(start(run));
  TrialReport report = TRY(trial(run));
  TRY(judge_load(*run.load, run.verdict));
  report.verdict = run.verdict;
  const TrialVerdict& verdict = report.verdict;
  report.is_violation = verdict.lost > 0 || verdict.stale > 0 || (verdict.failed > 0 && !report.may_fail);
  report.puts_per_second = run.options.rate;
  report.too_slow = too_slow(report.figures.front(), run.options.p95_max);
  report.figures.push_back({.name = "disk_sync", .title = "disk sync latency", .values = run.disk->all()});
  return report;
}

}  // namespace

TrialLoad::Options TrialRun::load_options() const {
  return {.endpoints = nodes->endpoints(),
          .keyspace = TrialNodes::keyspace,
          .puts_per_second = options.rate,
          .gets_per_second = options.rate / 2,
          .add_pinned_clients = true,
          .value_size = options.value_size};
}

Result<NodeId> TrialRun::some_follower() const {
  const NodeId leader = TRY(nodes->leader()).node;
  for (const auto& [node, replica] : nodes->replicas()) {
    if (node != leader) return node;
  }
  return fail(Code::invalid, "a single-node cluster has no follower");
}

Result<void> TrialRun::bring_back(NodeId node) {
  TRY(nodes->processes().start(node));
  TRY(nodes->wait_until_caught_up(catch_up_limit));
  load->resume_pinned();
  return {};
}

TrialResult run_trial(const TrialOptions& options, const std::function<Result<TrialReport>(TrialRun&)>& trial) {
  TrialRun run{.options = options};
  auto report = measure(run, trial);
  if (!run.nodes) return {.report = std::move(report)};
  return end_trial(*run.nodes, std::move(report));
}

Result<void> judge_load(TrialLoad& load, TrialVerdict& verdict) {
  load.stop();
  verdict.requests += load.samples().size();
  verdict.failed += load.failed();
  verdict.stale += load.stale();
  verdict.lost += TRY(load.count_lost());
  for (std::string& complaint : load.complaints()) verdict.complaints.push_back(std::move(complaint));
  return {};
}

void tell_progress(TrialRun& run, std::string_view what, NodeId node, Duration value) {
  if (!run.options.tell) return;
  run.options.tell(fmt::format("{} {}: {:.1f} ms; slowest disk sync during this measurement: {:.1f} ms", what,
                               to_string(node), to_milliseconds(value),
                               to_milliseconds(percentile(run.disk->take(), 1))));
}

void rest(Duration time) { std::this_thread::sleep_for(time); }

}  // namespace rift::bench
