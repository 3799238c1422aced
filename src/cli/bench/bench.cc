// `rift bench`: the flags of the load generator and of the trials, which src/bench runs.
#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "bench/bench.h"
#include "bench/trial.h"
#include "bench/trial_split.h"
#include "cli/bench/bench_report.h"
#include "cli/bench/trial_apart.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/progress.h"
#include "cli/common/target.h"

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

template <class Options>
Exit start_trial(const Context& context, Options& options, bench::TrialResult (*trial)(const Options&)) {
  if (shows_progress(context.format)) {
    options.tell = [](const std::string& line) { tell("{}\n", line); };
    tell("starting a cluster of {} nodes\n", options.nodes);
  }
  return run_in_own_process(context.format, [&](const std::string& folder) {
    options.folder = folder;
    return show_trial(context.format, options.nodes, trial(options));
  });
}

using Trial = bench::TrialResult (*)(const bench::TrialOptions&);

CLI::App* add_trial(CLI::App& bench, Context& context, const char* name, const char* about,
                    bench::TrialOptions defaults, Trial trial) {
  auto options = std::make_shared<bench::TrialOptions>(defaults);
  CLI::App* verb = bench.add_subcommand(name, about);
  verb->footer(std::string("Example:  rift bench ") + name + " --rounds 1");
  verb->add_option("--nodes", options->nodes, "Number of nodes; all are voters")
      ->check(CLI::Range(3, 9))
      ->capture_default_str();
  verb->add_option("--rounds", options->rounds)->check(CLI::Range(1, 1000))->capture_default_str();
  verb->add_option("--rate", options->rate, "Puts per second; gets are sent at half this rate")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  verb->add_option("--value-size", options->value_size, "Value size in bytes")
      ->check(CLI::Range(0, 100'000))
      ->capture_default_str();
  verb->add_flag("--keep", options->keep, "Keep the directory with the node logs");
  add_format(*verb, context);
  verb->callback([&context, options, trial] { context.exit = start_trial(context, *options, trial); });
  if (trial == bench::run_catch_up_trial) {
    verb->add_option("--writes", options->away_writes, "Number of writes while the follower is down")
        ->capture_default_str();
  } else {
    const auto limit = [options](const std::uint32_t& ms) { options->p95_max = std::chrono::milliseconds(ms); };
    verb->add_option_function<std::uint32_t>(
            "--p95-max", limit, "Exit with code 1 if the p95 outage exceeds this many milliseconds (default: no limit)")
        ->check(CLI::Range(1, 600'000));
  }
  return verb;
}

void add_split_trial(CLI::App& bench, Context& context) {
  auto options = std::make_shared<bench::SplitTrialOptions>();
  auto phase = std::make_shared<std::string>("10s");
  CLI::App* verb =
      bench.add_subcommand("split", "Measure ap availability with every node isolated, on a temporary cluster");
  verb->add_option("--nodes", options->nodes, "Number of nodes; each replicates all keys")
      ->check(CLI::Range(2, 9))
      ->capture_default_str();
  verb->add_option("--rounds", options->rounds)->check(CLI::Range(1, 1000))->capture_default_str();
  verb->add_option("--rate", options->rate,
                   "Total puts per second, at consistency level ONE; gets are sent at half this rate")
      ->check(CLI::Range(10, 100'000))
      ->capture_default_str();
  verb->add_option("--phase", *phase,
                   "How long to measure in each phase: first with the nodes connected, then isolated")
      ->capture_default_str();
  verb->add_flag("--keep", options->keep, "Keep the directory with the node logs");
  verb->footer(
      "Example:  rift bench split --rounds 1\nThe exit code is 4 if an isolated node completes less than 99 % of its "
      "requests.");
  add_format(*verb, context);
  verb->callback([&context, options, phase] {
    const auto time = parse_lifetime(*phase);  // refuses 0
    if (time) options->phase = *time;
    context.exit =
        time ? start_trial(context, *options, bench::run_split_trial) : show_error(context.format, time.error());
  });
}

void add_heal_trial(CLI::App& bench, Context& context) {
  auto options = std::make_shared<bench::SplitTrialOptions>();
  options->rounds = 1;
  auto cut = std::make_shared<std::string>("60s");
  CLI::App* verb =
      bench.add_subcommand("heal", "Measure ap convergence after a network partition, on a temporary cluster");
  verb->footer("Example:  rift bench heal --keys 1000 --cut 5s");
  verb->add_option("--rounds", options->rounds)->check(CLI::Range(1, 1000))->capture_default_str();
  verb->add_option("--keys", options->keys,
                   "Number of keys to write during the network partition; each has replicas on both sides")
      ->check(CLI::Range(1, 10'000'000))
      ->capture_default_str();
  verb->add_option("--cut", *cut, "Minimum duration of the network partition")->capture_default_str();
  verb->add_option("--value-size", options->value_size, "Value size in bytes")
      ->check(CLI::Range(0, 100'000))
      ->capture_default_str();
  verb->add_flag("--keep", options->keep, "Keep the directory with the node logs");
  const auto limit = [options](const std::uint32_t& ms) { options->p95_max = std::chrono::milliseconds(ms); };
  verb->add_option_function<std::uint32_t>(
          "--p95-max", limit,
          "Exit with code 1 if the p95 convergence time exceeds this many milliseconds (default: no limit)")
      ->check(CLI::Range(1, 600'000));
  add_format(*verb, context);
  verb->callback([&context, options, cut] {
    const auto time = parse_duration(*cut);
    if (time) options->cut = *time;
    context.exit =
        time ? start_trial(context, *options, bench::run_heal_trial) : show_error(context.format, time.error());
  });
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
  verb->add_option("-c,--level", flags->level, "Consistency level: one, majority or all (default: the keyspace's)")
      ->check(CLI::IsMember({"one", "majority", "all"}));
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
  // The parser also calls this if the user has chosen one of the trials below.
  verb->callback([&context, flags, chosen] {
    if (chosen->get_subcommands().empty()) context.exit = run_load(context, *flags);
  });
  add_trial(*verb, context, "failover", "Measure failover after killing the leader, on a temporary cluster", {},
            bench::run_failover_trial);
  add_trial(*verb, context, "rolling", "Measure write pauses during a rolling restart, on a temporary cluster", {},
            bench::run_rolling_trial);
  add_trial(*verb, context, "catch-up", "Measure how fast a restarted follower catches up, on a temporary cluster",
            {.rounds = 5}, bench::run_catch_up_trial);
  add_split_trial(*verb, context);
  add_heal_trial(*verb, context);
}

}  // namespace rift::cli
