// Runs the rounds of a failure benchmark on real processes.
#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include <fmt/format.h>

#include "base/steady.h"
#include "bench/bench.h"
#include "bench/failure.h"
#include "chaos/experiment/file.h"
#include "chaos/live/process_system.h"

namespace rift::bench {
namespace {

constexpr const char* failure_names[] = {"failover", "rolling", "catch_up", "split", "heal"};
constexpr auto sync_period = std::chrono::milliseconds(20);

// Appends to a file as a log does, and returns the time of each sync. If they are slow, the figures
// describe the disk rather than RiftKV.
std::vector<Duration> time_disk_syncs(const std::stop_token& stop, const std::string& path) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (file < 0) return {};
  ::unlink(path.c_str());
  const std::string block(4096, 'd');
  std::vector<Duration> times;
  for (; !stop.stop_requested(); std::this_thread::sleep_for(sync_period)) {
    const Time began = steady_now();
    if (::write(file, block.data(), block.size()) < 0 || ::fdatasync(file) != 0) break;
    times.push_back(steady_now() - began);
  }
  ::close(file);
  return times;
}

Usage usage_of(chaos::live::LocalCluster& cluster, Time now) {
  Usage usage{.at = now};
  for (const auto& node : cluster.plan().nodes) usage.cpu += cpu_time_of({node.pid}).value_or(Duration());
  for (const auto& link : cluster.network().show()) {
    if (link.id.from != NodeId()) usage.bytes_between_nodes += link.counters.bytes_forward + link.counters.bytes_back;
  }
  return usage;
}

}  // namespace

Result<FailureReport> run_failure_bench(const FailureOptions& options, const FailureRun& run) {
  const std::string name = failure_names[static_cast<std::size_t>(options.kind)];
  const auto parsed = chaos::experiment::parse_experiment(experiment_file(options), name);
  if (!parsed)
    return fail(Code::invalid,
                "a round would be too large to check; lower --rate, or the number of keys or the time of "
                "the cut (" +
                    parsed.error().detail + ")");
  const chaos::experiment::Experiment& experiment = *parsed;
  const bool is_heal = options.kind == Failure::heal;
  const bool is_cp = experiment.keyspaces.front().mode == Mode::cp;
  FailureReport report{
      .schema = "rift.bench." + name + "/1", .title = experiment.title, .puts_per_second = is_heal ? 0 : options.rate};
  std::vector<Duration> syncs;
  std::jthread probe([&](const std::stop_token& stop) {
    if (is_cp) syncs = time_disk_syncs(stop, run.folder + "/probe");
  });
  run.tell(fmt::format("each round starts {} nodes and takes {:.0f} s", options.nodes, to_seconds(experiment.length)));
  for (std::uint32_t number = 1; number <= options.rounds; ++number) {
    const std::string folder = fmt::format("{}/{}", run.folder, number);
    Round round{options};
    {
      chaos::live::ProcessSystem system({.dir = folder});
      const auto progress = [&](const auto&) {
        if (is_heal) round.usage.push_back(usage_of(system.cluster(), system.now()));
      };
      round.outcome =
          TRY(run_experiment(experiment, system, {.seed = number, .progress = progress, .is_stopped = run.is_stopped}));
    }
    TRY(add_round(report, round));
    if (report.is_violation) break;
    std::error_code ignored;
    if (!options.keep) std::filesystem::remove_all(folder, ignored);
    const Figure& first = report.figures.front();
    run.tell(fmt::format("round {}: {}: {:.1f} ms", number, first.title, to_milliseconds(first.values.back())));
  }
  probe = {};  // joins it
  if (is_cp) report.figures.push_back({"disk_sync", "disk sync latency", std::move(syncs)});
  return report;
}

}  // namespace rift::bench
