// `rift bench`: the flags and the report of the load generator, which src/bench runs.
#include <cstdlib>
#include <limits>

#include <fmt/core.h>

#include "base/plural.h"
#include "base/units.h"
#include "bench/bench.h"
#include "cli/bench/sorted_json.h"
#include "cli/common/flags.h"
#include "cli/common/progress.h"
#include "cli/common/target.h"

namespace rift::cli {
namespace {

struct LoadFlags {
  Target target;
  bench::BenchOptions bench;
  std::string system = "rift";
  std::string shape = "pipe";
  std::string verb = "put";
  std::string mode = "cp";
  std::string level;
  std::string duration = "10s";
  std::string warmup = "1s";
};

Result<bench::BenchOptions> load_options_of(const LoadFlags& flags) {
  bench::BenchOptions options = flags.bench;
  options.endpoints = TRY(endpoints_of(flags.target));
  for (const auto target : {bench::BenchTarget::etcd, bench::BenchTarget::empty}) {
    if (flags.system == to_string(target)) options.target = target;
  }
  options.shape = flags.shape == "unary" ? bench::BenchShape::unary : bench::BenchShape::pipe;
  options.verb = flags.verb == "get" ? Verb::get : Verb::put;
  options.mode = flags.mode == "ap" ? Mode::ap : Mode::cp;
  options.level = flags.level.empty() ? Level::unspecified : parse_level(flags.level).value_or(Level::unspecified);
  options.region = flags.target.region;
  options.duration = TRY(parse_duration(flags.duration));
  options.warmup = TRY(parse_duration(flags.warmup));
  TRY(check(options));
  return options;
}

double microseconds(Duration d) { return static_cast<double>(d.count()) / 1e3; }
double load_rate(const bench::LoadResult& load) {
  return load.measured > Duration::zero() ? static_cast<double>(load.done) / to_seconds(load.measured) : 0;
}

Json load_json(const bench::BenchOptions& options, const bench::BenchResult& run) {
  const bench::LoadResult& load = run.load;
  const Json errors = {{"first", load.first_error},
                       {"not_done", std::to_string(load.not_done)},
                       {"unknown", std::to_string(load.unknown)}};
  SortedMembers members = {
      {"schema", "rift.bench/1"},
      {"target", to_string(options.target)},
      {"verb", options.verb == Verb::get ? "get" : "put"},
      {"mode", to_string(options.mode)},
      {"level", to_string(options.level)},
      {"shape", options.shape == bench::BenchShape::pipe ? "pipe" : "unary"},
      {"clients", std::to_string(options.clients)},
      {"in_flight", std::to_string(options.in_flight)},
      {"value_size", std::to_string(options.value_size)},
      {"keys", std::to_string(options.keys)},
      {"duration_s", to_seconds(load.measured)},
      {"operations", std::to_string(load.done)},
      {"ops_per_s", load_rate(load)},
      {"p50_us", microseconds(load.latency.quantile(0.5))},
      {"p99_us", microseconds(load.latency.quantile(0.99))},
      {"max_us", microseconds(load.latency.max())},
      {"errors", errors},
      {"elections", std::to_string(run.elections)},
      {"client_cpu_us", microseconds(run.client_cpu)},
      {"counters_per_operation", sorted_json({run.per_operation.begin(), run.per_operation.end()})}};
  if (!options.server_pids.empty()) members["servers_cpu_us"] = microseconds(run.servers_cpu);
  return sorted_json(members);
}

Output load_output(const bench::BenchOptions& options, const bench::BenchResult& run) {
  const bench::LoadResult& load = run.load;
  Output output(load_json(options, run));
  output.exit = load.done > 0 ? Exit::done : Exit::not_done;
  output.line("{} {} {} {}   {} in flight, {}, {}-byte values, {:.1f} s", to_string(options.target),
              options.target == bench::BenchTarget::etcd ? "raft" : to_string(options.mode),
              options.verb == Verb::get ? "get" : "put", options.shape == bench::BenchShape::pipe ? "pipe" : "unary",
              options.in_flight, counted_ungrouped(options.clients, "client"), options.value_size,
              to_seconds(load.measured));
  output.line("  {:.0f} ops/s   p50 {:.0f} us   p99 {:.0f} us   max {:.0f} us", load_rate(load),
              microseconds(load.latency.quantile(0.5)), microseconds(load.latency.quantile(0.99)),
              microseconds(load.latency.max()));
  output.line("  {} done, {} not done, {} unknown, {} elections", load.done, load.not_done, load.unknown,
              run.elections);
  output.line(
      "  CPU per operation: {:.1f} us in this client{}", microseconds(run.client_cpu),
      options.server_pids.empty() ? "" : fmt::format(", {:.1f} us in the servers", microseconds(run.servers_cpu)));
  if (!load.first_error.empty()) output.line("  first error: {}", load.first_error);
  for (const auto& [name, share] : run.per_operation) output.line("  {:<24} {:.3f} per operation", name, share);
  return output;
}

Output run_load(const LoadFlags& flags, const Console& console) {
  const auto options = load_options_of(flags);
  if (!options && options.error().code == Code::unreachable) return refusal(options.error());
  if (!options) return usage_error(options.error());
  const auto result = run_bench(*options, [&](std::function<std::string()> line) {
    return std::make_shared<Progress>(console, std::move(line));
  });
  if (!result) return refusal(result.error(), "rift status");
  return load_output(*options, *result);
}

Result<void> is_process_id(const std::string& text) {
  char* end = nullptr;
  if (std::strtod(text.c_str(), &end) > 0 && *end == '\0') return {};
  return rift::fail(Code::invalid,
                    fmt::format("Value {} not in range {:f} to {:f}", text, 0.0, std::numeric_limits<double>::max()));
}

void add_load_shape(Command& command, LoadFlags& flags) {
  command.add("--target", flags.system, "Server to measure: rift, etcd, or empty (a gRPC server that does no work)")
      .one_of({"rift", "etcd", "empty"})
      .shows_default();
  command
      .add("--shape", flags.shape,
           "unary (one gRPC call per request) or pipe (batches on a stream, as the SDK sends them)")
      .one_of({"unary", "pipe"})
      .shows_default();
  command.add("--verb", flags.verb, "put or get").one_of({"put", "get"}).shows_default();
  command.add("--mode", flags.mode, "cp or ap").one_of({"cp", "ap"}).shows_default().offers(Offer::modes);
  command.add("--ks", flags.bench.keyspace, "Keyspace; created if it does not exist")
      .shows_default()
      .offers(Offer::keyspaces);
  as_level(
      command.add("-c,--level", flags.level,
                  "Consistency level: one, majority, all, local_majority or each_majority (default: the keyspace's)"))
      .one_of({"one", "majority", "all", "local_majority", "each_majority"});
}

void add_load_size(Command& command, LoadFlags& flags) {
  command.add("--clients", flags.bench.clients, "Connections").shows_default();
  command.add("--in-flight", flags.bench.in_flight, "Operations in flight, over all connections").shows_default();
  command.add("--value-size", flags.bench.value_size, "Value size in bytes").shows_default();
  command.add("--keys", flags.bench.keys, "Number of distinct keys").shows_default();
  command.add("--no-preload", flags.bench.has_keys, "For gets: do not write the keys first; an earlier run has");
  command.add("--duration", flags.duration, "Duration of the measurement").shows_default();
  command.add("--warmup", flags.warmup, "Warm-up time before the measurement").shows_default();
}

}  // namespace

Command bench_command() {
  Command command({.name = "bench",
                   .group = HelpGroup::test_and_compare,
                   .position = 50,
                   .summary = "Measure throughput and latency",
                   .example = "rift bench --shape pipe --mode cp --in-flight 256 --duration 10s"});
  auto& flags = command.runs(run_load);
  command.add("--endpoints", flags.target.endpoints, "All nodes, host:port (default: those of the local cluster)")
      .comma_separated()
      .from_variable("RIFT_ENDPOINTS")
      .not_empty("the local cluster");
  use_credentials_for(command, flags.target);
  add_cluster_choice(command, flags.target.cluster);
  add_client_region(command, flags.target);
  add_load_shape(command, flags);
  add_load_size(command, flags);
  command
      .add("--pids", flags.bench.server_pids,
           "Process ids of servers on this machine, to report their CPU time per operation")
      .comma_separated()
      .checked_by(is_process_id)
      .value_name = "INT:POSITIVE";
  command.add_format();
  return command;
}

}  // namespace rift::cli
