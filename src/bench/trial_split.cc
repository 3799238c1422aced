// The split trial: each node of an ap keyspace is isolated for a while, under load.
#include <algorithm>

#include <fmt/format.h>

#include "base/percentile.h"
#include "bench/split_nodes.h"
#include "bench/trial_load.h"
#include "bench/trial_run.h"
#include "bench/trial_split.h"

namespace rift::bench {
namespace {

constexpr Duration split_settle_limit = std::chrono::minutes(2);
// Of the requests to an isolated node. The help of `rift bench split` names it.
constexpr double available_min = 0.99;

using Loads = std::vector<std::unique_ptr<TrialLoad>>;

// Starts one load per node, whose client talks only to that node.
Result<Loads> start_loads(const SplitNodes& nodes, const SplitTrialOptions& options, std::uint32_t phase) {
  Loads loads;
  for (const std::string& endpoint : nodes.endpoints()) {
    const std::uint32_t rate = std::max<std::uint32_t>(options.rate / options.nodes, 2);
    loads.push_back(TRY(TrialLoad::start({.endpoints = {endpoint},
                                          .keyspace = SplitNodes::keyspace,
                                          .prefix = fmt::format("{}/{}", phase, loads.size()),
                                          .puts_per_second = rate,
                                          .gets_per_second = rate / 2,
                                          .clients = 0,
                                          .add_pinned_clients = true,
                                          .value_size = options.value_size})));
  }
  return loads;
}

struct Phase {
  Loads loads;
  Duration p99{};
  double worst_share = 1;  // smallest share of one node's requests that were done
};

Result<Phase> run_phase(const SplitNodes& nodes, const SplitTrialOptions& options, std::uint32_t number) {
  Phase phase;
  phase.loads = TRY(start_loads(nodes, options, number));
  rest(options.phase);
  std::vector<Duration> latencies;
  for (const auto& load : phase.loads) {
    load->stop();
    const auto samples = load->samples();
    std::size_t done = 0;
    for (const Sample& sample : samples) {
      done += sample.outcome == Outcome::done ? 1U : 0U;
      latencies.push_back(sample.ended - sample.due);
    }
    if (!samples.empty())
      phase.worst_share = std::min(phase.worst_share, static_cast<double>(done) / static_cast<double>(samples.size()));
  }
  phase.p99 = percentile(std::move(latencies), 0.99);
  return phase;
}

chaos::live::Groups each_alone(std::uint32_t nodes) {
  chaos::live::Groups groups;
  for (std::uint32_t n = 1; n <= nodes; ++n) groups.push_back({NodeId(n)});
  return groups;
}

Result<TrialReport> split(SplitNodes& nodes, const SplitTrialOptions& options) {
  TrialVerdict verdict;
  Figure calm{.name = "calm_p99", .title = "p99 before", .values = {}};
  Figure cut{.name = "split_p99", .title = "p99 with every node isolated", .values = {}};
  std::vector<double> factors;
  double worst = 1;
  for (std::uint32_t i = 0; i < options.rounds; ++i) {
    const Phase before = TRY(run_phase(nodes, options, 2 * i));
    TRY(nodes.cut(each_alone(options.nodes)));
    const Phase alone = TRY(run_phase(nodes, options, 2 * i + 1));
    TRY(nodes.heal());
    TRY(nodes.wait_until_delivered(split_settle_limit));
    for (const Phase* phase : {&before, &alone}) {
      for (const auto& load : phase->loads) TRY(judge_load(*load, verdict));
    }
    calm.values.push_back(before.p99);
    cut.values.push_back(alone.p99);
    worst = std::min(worst, alone.worst_share);
    if (before.p99 > Duration::zero()) factors.push_back(to_seconds(alone.p99) / to_seconds(before.p99));
    if (options.tell) {
      options.tell(
          fmt::format("every node isolated: each node completed at least {:.2f} % of its requests; p99 latency {:.1f} "
                      "ms ({:.1f} ms before isolation)",
                      100 * alone.worst_share, to_milliseconds(alone.p99), to_milliseconds(before.p99)));
    }
  }
  const auto copies = TRY(nodes.compare());
  if (const auto differing = copies.differing(); !differing.empty()) {
    verdict.lost += differing.size();
    verdict.complaints.push_back(
        fmt::format("the replicas of {} partitions differ, although no hints are pending", differing.size()));
  }
  TrialReport report{.schema = "rift.bench.split/1",
                     .title = "availability of an ap keyspace with every node isolated"};
  report.figures = {std::move(cut), std::move(calm)};
  report.numbers = {{"available_worst", worst}, {"p99_factor", median(std::move(factors))}};
  report.puts_per_second = options.rate;
  report.is_violation = verdict.lost > 0 || worst < available_min;
  report.verdict = std::move(verdict);
  return report;
}

}  // namespace

TrialResult run_split_trial(const SplitTrialOptions& options) {
  return run_on_split_nodes(
      {.nodes = options.nodes, .copies = options.nodes, .folder = options.folder, .keep = options.keep},
      [&](SplitNodes& nodes) { return split(nodes, options); });
}

}  // namespace rift::bench
