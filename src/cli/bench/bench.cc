// `rift bench`: the flags of the load generator and the failure benchmarks, which src/bench runs.
#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "bench/bench.h"
#include "bench/failure.h"
#include "cli/bench/bench_report.h"
#include "cli/chaos/experiment_run.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/progress.h"
#include "cli/common/target.h"
#include "cli/local/scratch.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

struct Flags {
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

Result<bench::BenchOptions> options_of(const Flags& flags) {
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

Exit run_load(const Context& context, const Flags& flags) {
  const auto options = options_of(flags);
  if (!options) {
    show_error(context.format, options.error());
    return options.error().code == Code::unreachable ? Exit::unreachable : Exit::usage;
  }
  const auto result = run_bench(*options, [&](std::function<std::string()> line) {
    return std::make_shared<Progress>(context.format, std::move(line));
  });
  if (!result) return show_error(context.format, result.error(), "rift status");
  show_bench(context.format, *options, *result);
  return result->load.done > 0 ? Exit::done : Exit::not_done;
}

struct FailureFlags {
  bench::FailureOptions options;
  std::string time{};  // of --phase or --cut
  bool prints_experiment = false;
};

Exit run_failure(Format format, const bench::FailureOptions& options) {
  StopSignal::block();  // end in order, so that no node and no folder stays behind
  Stop stop;
  const auto scratch = Scratch::make("bench");
  if (!scratch) return show_error(format, scratch.error());
  const auto tell_progress = [format](const std::string& line) {
    if (shows_progress(format)) tell("{}\n", line);
  };
  const auto report = bench::run_failure_bench(
      options, {.folder = scratch->path(), .is_stopped = [&stop] { return stop.is_asked(); }, .tell = tell_progress});
  if (stop.is_asked()) {
    scratch->remove();
    StopSignal::die_of(stop.number());
  }
  const Exit exit = report ? show_failure_bench(format, options, *report) : show_error(format, report.error());
  if (scratch->remains_unless_empty()) tell("the node logs are kept in {}\n", scratch->path());
  return exit;
}

Exit start_failure(Format format, FailureFlags flags) {
  const bench::Failure kind = flags.options.kind;
  if (kind == bench::Failure::split || kind == bench::Failure::heal) {
    const auto time = kind == bench::Failure::split ? parse_lifetime(flags.time) : parse_duration(flags.time);
    if (!time) return show_error(format, time.error());
    flags.options.cut = *time;
  }
  if (!flags.prints_experiment) return run_failure(format, flags.options);
  write_out("{}", bench::experiment_file(flags.options));
  return Exit::done;
}

// A subcommand with the flags that all failure benchmarks have.
class FailureCommand {
 public:
  FailureCommand(CLI::App& bench, Context& context, const char* name, const char* about, FailureFlags defaults)
      : flags(std::make_shared<FailureFlags>(std::move(defaults))), verb(bench.add_subcommand(name, about)) {
    verb->footer(fmt::format("Example:  rift bench {} --rounds 1", name));
    add_number("--rounds", flags->options.rounds, "Runs of the experiment, each on a new cluster", CLI::Range(1, 1000));
    verb->add_flag("--keep", flags->options.keep, "Keep the directory with the node logs");
    verb->add_flag("--print-experiment", flags->prints_experiment,
                   "Print one round as a file for `rift chaos run`, and run nothing");
    add_format(*verb, context);
    verb->callback([&context, chosen = flags] { context.exit = start_failure(context.format, *chosen); });
  }

  void add_number(const char* name, std::uint32_t& number, const char* about, const CLI::Range& range) const {
    verb->add_option(name, number, about)->check(range)->capture_default_str();
  }
  void add_value_size() const {
    add_number("--value-size", flags->options.value_size, "Value size in bytes", CLI::Range(0, 100'000));
  }
  void add_p95_max(const char* figure) const {
    const auto limit = [options = &flags->options](const std::uint32_t& ms) {
      options->p95_max = std::chrono::milliseconds(ms);
    };
    verb->add_option_function<std::uint32_t>(
            "--p95-max", limit,
            fmt::format("Exit with code 1 if the p95 {} exceeds this many milliseconds (default: no limit)", figure))
        ->check(CLI::Range(1, 600'000));
  }

  const std::shared_ptr<FailureFlags> flags;
  CLI::App* const verb;
};

void add_cp_failure(CLI::App& bench, Context& context, const char* name, const char* about,
                    const bench::FailureOptions& defaults) {
  const FailureCommand command(bench, context, name, about, {.options = defaults});
  bench::FailureOptions& options = command.flags->options;
  command.add_number("--nodes", options.nodes, "Number of nodes; all are voters", CLI::Range(3, 9));
  command.add_number("--rate", options.rate, "Puts per second; gets are sent at half this rate",
                     CLI::Range(1, 100'000));
  command.add_value_size();
  if (options.kind != bench::Failure::catch_up) return command.add_p95_max("outage");
  command.verb->add_option("--writes", options.writes, "Number of writes while the follower is down")
      ->capture_default_str();
}

void add_split(CLI::App& bench, Context& context) {
  const FailureCommand command(bench, context, "split",
                               "Measure ap availability with every node isolated, on a temporary cluster",
                               {.options = {.kind = bench::Failure::split, .rounds = 5}, .time = "10s"});
  bench::FailureOptions& options = command.flags->options;
  command.add_number("--nodes", options.nodes, "Number of nodes; each replicates all keys", CLI::Range(2, 9));
  command.add_number("--rate", options.rate,
                     "Total puts per second, at consistency level ONE; gets are sent at half this rate",
                     CLI::Range(10, 100'000));
  command.verb
      ->add_option("--phase", command.flags->time,
                   "How long to measure in each phase: first with the nodes connected, then isolated")
      ->capture_default_str();
  command.verb->footer(
      "Example:  rift bench split --rounds 1\nThe exit code is 4 if an isolated node completes less than 99 % of its "
      "requests.");
}

void add_heal(CLI::App& bench, Context& context) {
  const FailureCommand command(bench, context, "heal",
                               "Measure ap convergence after a network partition, on a temporary cluster",
                               {.options = {.kind = bench::Failure::heal, .rounds = 1}, .time = "60s"});
  command.add_number("--keys", command.flags->options.writes,
                     "Number of keys to write during the network partition; each has replicas on both sides",
                     CLI::Range(1, 10'000'000));
  command.verb->add_option("--cut", command.flags->time, "Minimum duration of the network partition")
      ->capture_default_str();
  command.add_value_size();
  command.add_p95_max("convergence time");
  command.verb->footer("Example:  rift bench heal --keys 1000 --cut 5s");
}

}  // namespace

void add_bench(CLI::App& app, Context& context) {
  auto flags = std::make_shared<Flags>();
  bench::BenchOptions& bench_options = flags->bench;
  CLI::App* verb = app.add_subcommand("bench", "Measure throughput and latency");
  CLI::Option* endpoints = verb->add_option("--endpoints", flags->target.endpoints,
                                            "All nodes, host:port (default: those of the local cluster)")
                               ->delimiter(',')
                               ->envname("RIFT_ENDPOINTS");
  refuse_empty(endpoints, "the local cluster");
  add_cluster_choice(*verb, flags->target.cluster);
  add_client_region(*verb, flags->target);
  verb->add_option("--target", flags->system,
                   "Server to measure: rift, etcd, or empty (a gRPC server that does no work)")
      ->check(CLI::IsMember({"rift", "etcd", "empty"}))
      ->capture_default_str();
  verb->add_option("--shape", flags->shape,
                   "unary (one gRPC call per request) or pipe (batches on a stream, as the SDK sends them)")
      ->check(CLI::IsMember({"unary", "pipe"}))
      ->capture_default_str();
  verb->add_option("--verb", flags->verb, "put or get")->check(CLI::IsMember({"put", "get"}))->capture_default_str();
  verb->add_option("--mode", flags->mode, "cp or ap")->check(CLI::IsMember({"cp", "ap"}))->capture_default_str();
  verb->add_option("--ks", bench_options.keyspace, "Keyspace; created if it does not exist")->capture_default_str();
  verb->add_option("-c,--level", flags->level,
                   "Consistency level: one, majority, all, local_majority or each_majority (default: the keyspace's)")
      ->check(CLI::IsMember({"one", "majority", "all", "local_majority", "each_majority"}));
  verb->add_option("--clients", bench_options.clients, "Connections")->capture_default_str();
  verb->add_option("--in-flight", bench_options.in_flight, "Operations in flight, over all connections")
      ->capture_default_str();
  verb->add_option("--value-size", bench_options.value_size, "Value size in bytes")->capture_default_str();
  verb->add_option("--keys", bench_options.keys, "Number of distinct keys")->capture_default_str();
  verb->add_flag("--no-preload", bench_options.has_keys, "For gets: do not write the keys first; an earlier run has");
  verb->add_option("--duration", flags->duration, "Duration of the measurement")->capture_default_str();
  verb->add_option("--warmup", flags->warmup, "Warm-up time before the measurement")->capture_default_str();
  verb->add_option("--pids", bench_options.server_pids,
                   "Process ids of servers on this machine, to report their CPU time per operation")
      ->delimiter(',')
      ->check(CLI::PositiveNumber);
  verb->footer("Example:  rift bench --shape pipe --mode cp --in-flight 256 --duration 10s");
  add_format(*verb, context);
  CLI::App* chosen = verb;
  // The parser also calls this if the user has chosen one of the failure benchmarks.
  verb->callback([&context, flags, chosen] {
    if (chosen->get_subcommands().empty()) context.exit = run_load(context, *flags);
  });
  add_cp_failure(*verb, context, "failover", "Measure failover after killing the leader, on a temporary cluster",
                 {.kind = bench::Failure::failover});
  add_cp_failure(*verb, context, "rolling", "Measure write pauses during a rolling restart, on a temporary cluster",
                 {.kind = bench::Failure::rolling});
  add_cp_failure(*verb, context, "catch-up", "Measure how fast a restarted follower catches up, on a temporary cluster",
                 {.kind = bench::Failure::catch_up, .rounds = 5});
  add_split(*verb, context);
  add_heal(*verb, context);
}

}  // namespace rift::cli
