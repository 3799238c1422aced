// `rift bench failover|rolling|catch-up|split|heal`: the flags and the report of the failure
// benchmarks, which src/bench runs.
#include <fmt/core.h>

#include "base/percentile.h"
#include "base/plural.h"
#include "base/units.h"
#include "bench/failure.h"
#include "chaos/runner/scratch.h"
#include "cli/bench/sorted_json.h"
#include "cli/command/command.h"
#include "cli/local/stop.h"

namespace rift::cli {
namespace {

struct FailureFlags {
  bench::FailureOptions options;
  std::string time{};            // of --phase or --cut
  std::uint32_t p95_max_ms = 0;  // 0: no limit
  bool prints_experiment = false;
};

Json figure_json(const bench::Figure& figure) {
  return {{"max_ms", to_milliseconds(percentile(figure.values, 1))},
          {"p50_ms", to_milliseconds(percentile(figure.values, 0.5))},
          {"p95_ms", to_milliseconds(percentile(figure.values, 0.95))},
          {"values_ms", Json::array_of(figure.values, [](Duration value) { return to_milliseconds(value); })}};
}

Json failure_bench_json(std::uint32_t nodes, const bench::FailureReport& report) {
  SortedMembers members = {{"schema", report.schema},
                           {"nodes", std::to_string(nodes)},
                           {"puts_per_second", std::to_string(report.puts_per_second)},
                           {"requests", std::to_string(report.requests)},
                           {"failed", std::to_string(report.failed)},
                           {"stale", std::to_string(report.stale)},
                           {"lost", std::to_string(report.lost)},
                           {"complaints", report.complaints}};
  for (const bench::Figure& figure : report.figures) members[figure.name] = figure_json(figure);
  for (const auto& [name, count] : report.counts) members[name] = std::to_string(count);
  for (const auto& [name, rounds] : report.numbers) members[name] = bench::median(rounds);
  return sorted_json(members);
}

// The exit code is `violation` if the store broke a promise, and `usage` if it was only too slow.
Output failure_bench_output(const bench::FailureOptions& options, const bench::FailureReport& report) {
  Output output(failure_bench_json(options.nodes, report));
  output.line("{}: {} nodes{}", report.title, options.nodes,
              report.puts_per_second > 0 ? fmt::format(", {} puts/s", report.puts_per_second) : "");
  for (const bench::Figure& figure : report.figures) {
    output.line("  {:<34} p50 {:>8.1f} ms   p95 {:>8.1f} ms   max {:>8.1f} ms   ({})", figure.title,
                to_milliseconds(percentile(figure.values, 0.5)), to_milliseconds(percentile(figure.values, 0.95)),
                to_milliseconds(percentile(figure.values, 1)), figure.values.size());
  }
  for (const auto& [name, count] : report.counts) output.line("  {:<34} {}", name, count);
  for (const auto& [name, rounds] : report.numbers) output.line("  {:<34} {:.2f}", name, bench::median(rounds));
  output.line("  {} requests, {} failed, {}, {} lost", report.requests, report.failed,
              counted_ungrouped(report.stale, "stale read"), counted_ungrouped(report.lost, "acknowledged write"));
  for (const std::string& complaint : report.complaints) output.line("    {}", complaint);
  const auto too_slow =
      report.figures.empty() ? std::nullopt : bench::too_slow(report.figures.front(), options.p95_max);
  if (too_slow) {
    output.warn("{}", *too_slow);
    output.exit = Exit::usage;
  }
  if (report.is_violation) output.exit = Exit::violation;
  return output;
}

Output measure_failure(const bench::FailureOptions& options, const Console& console) {
  StopSignal::block();  // end in order, so that no node and no folder stays behind
  Stop stop;
  const auto scratch = TRY(chaos::runner::Scratch::make("bench"));
  const auto tell_progress = [&console](const std::string& line) {
    if (console.shows_progress()) tell("{}\n", line);
  };
  const auto report = bench::run_failure_bench(
      options, {.folder = scratch.path(), .is_stopped = [&stop] { return stop.is_asked(); }, .tell = tell_progress});
  if (stop.is_asked()) {
    scratch.remove();
    StopSignal::die_of(stop.number());
  }
  Output output = report ? failure_bench_output(options, *report) : refusal(report.error());
  if (scratch.remains_unless_empty()) output.warn("the node logs are kept in {}", scratch.path());
  return output;
}

Output run_failure(const FailureFlags& flags, const Console& console) {
  bench::FailureOptions options = flags.options;
  options.p95_max = std::chrono::milliseconds(flags.p95_max_ms);
  if (options.kind == bench::Failure::split) options.cut = TRY(parse_lifetime(flags.time));
  if (options.kind == bench::Failure::heal) options.cut = TRY(parse_duration(flags.time));
  if (!flags.prints_experiment) return measure_failure(options, console);
  const std::string file = bench::experiment_file(options);
  return Output().text(file).json_text(file);
}

// Adds the flags that all failure benchmarks have.
FailureFlags& add_failure_flags(Command& command, const FailureFlags& defaults) {
  auto& flags = command.runs(run_failure);
  flags = defaults;
  command.add("--rounds", flags.options.rounds, "Runs of the experiment, each on a new cluster")
      .between(1, 1000)
      .shows_default();
  command.add("--keep", flags.options.keep, "Keep the directory with the node logs");
  command.add("--print-experiment", flags.prints_experiment,
              "Print one round as a file for `rift chaos run`, and run nothing");
  command.add_format();
  return flags;
}

void add_value_size(Command& command, FailureFlags& flags) {
  command.add("--value-size", flags.options.value_size, "Value size in bytes").between(0, 100'000).shows_default();
}

void add_p95_max(Command& command, FailureFlags& flags, std::string_view figure) {
  const std::string help =
      fmt::format("Exit with code 1 if the p95 {} exceeds this many milliseconds (default: no limit)", figure);
  command.add("--p95-max", flags.p95_max_ms, help).between(1, 600'000);
}

Command cp_failure_bench(const std::string& name, const std::string& summary, const bench::FailureOptions& defaults) {
  Command command({.name = name, .summary = summary, .example = "rift " + name + " --rounds 1"});
  auto& flags = add_failure_flags(command, {.options = defaults});
  bench::FailureOptions& options = flags.options;
  command.add("--nodes", options.nodes, "Number of nodes; all are voters").between(3, 9).shows_default();
  command.add("--rate", options.rate, "Puts per second; gets are sent at half this rate")
      .between(1, 100'000)
      .shows_default();
  add_value_size(command, flags);
  if (options.kind == bench::Failure::catch_up) {
    command.add("--writes", options.writes, "Number of writes while the follower is down").shows_default();
  } else {
    add_p95_max(command, flags, "outage");
  }
  return command;
}

}  // namespace

Command bench_failover_command() {
  return cp_failure_bench("bench failover", "Measure failover after killing the leader, on a temporary cluster",
                          {.kind = bench::Failure::failover});
}

Command bench_rolling_command() {
  return cp_failure_bench("bench rolling", "Measure write pauses during a rolling restart, on a temporary cluster",
                          {.kind = bench::Failure::rolling});
}

Command bench_catch_up_command() {
  return cp_failure_bench("bench catch-up", "Measure how fast a restarted follower catches up, on a temporary cluster",
                          {.kind = bench::Failure::catch_up, .rounds = 5});
}

Command bench_split_command() {
  Command command({.name = "bench split",
                   .summary = "Measure ap availability with every node isolated, on a temporary cluster",
                   .example = "rift bench split --rounds 1\n"
                              "The exit code is 4 if an isolated node completes less than 99 % of its requests."});
  auto& flags = add_failure_flags(command, {.options = {.kind = bench::Failure::split, .rounds = 5}, .time = "10s"});
  command.add("--nodes", flags.options.nodes, "Number of nodes; each replicates all keys")
      .between(2, 9)
      .shows_default();
  command
      .add("--rate", flags.options.rate,
           "Total puts per second, at consistency level ONE; gets are sent at half this rate")
      .between(10, 100'000)
      .shows_default();
  command.add("--phase", flags.time, "How long to measure in each phase: first with the nodes connected, then isolated")
      .shows_default();
  return command;
}

Command bench_heal_command() {
  Command command({.name = "bench heal",
                   .summary = "Measure ap convergence after a network partition, on a temporary cluster",
                   .example = "rift bench heal --keys 1000 --cut 5s"});
  auto& flags = add_failure_flags(command, {.options = {.kind = bench::Failure::heal, .rounds = 1}, .time = "60s"});
  command
      .add("--keys", flags.options.writes,
           "Number of keys to write during the network partition; each has replicas on both sides")
      .between(1, 10'000'000)
      .shows_default();
  command.add("--cut", flags.time, "Minimum duration of the network partition").shows_default();
  add_value_size(command, flags);
  add_p95_max(command, flags, "convergence time");
  return command;
}

}  // namespace rift::cli
