#include "bench/bench.h"

#include <unistd.h>

#include <ctime>

#include <fmt/format.h>

#include "base/limits.h"
#include "base/plural.h"
#include "bench/bench_cluster.h"
#include "bench/bench_load.h"

namespace rift::bench {
namespace {

constexpr std::uint32_t clients_max = 1024;
constexpr std::uint32_t in_flight_max = 64 * limits::kibi;

std::string value_of(std::uint32_t size) {
  Rng rng(1);
  std::string value;
  for (std::uint32_t i = 0; i < size; ++i) value.push_back(static_cast<char>('a' + rng.below(26)));
  return value;
}

Result<ClusterState> read_state(const BenchOptions& options) {
  if (options.target == BenchTarget::empty) return ClusterState{.leader = options.endpoints.front(), .counters = {}};
  return options.target == BenchTarget::rift ? read_rift_state(options) : read_etcd_state(options);
}

std::string how_far(const LoadPlan& plan, Duration took) {
  if (plan.fill)
    return fmt::format("preloading {}: {:.0f} s", counted_ungrouped(plan.options->keys, "key"), to_seconds(took));
  return fmt::format("measuring: {:.0f} s of {:.0f}", to_seconds(took),
                     to_seconds(plan.options->warmup + plan.options->duration));
}

Result<LoadResult> run_load(const LoadPlan& plan, const std::string& leader) {
  return plan.options->shape == BenchShape::pipe ? run_pipe_load(plan) : run_unary_load(plan, leader);
}

}  // namespace

Result<Duration> cpu_time_of(const std::vector<int>& pids) {
  Duration sum{};
  for (const int pid : pids) {
    clockid_t clock{};
    timespec used{};
    if (::clock_getcpuclockid(pid, &clock) != 0 || ::clock_gettime(clock, &used) != 0)
      return fail(Code::invalid, fmt::format("no process with pid {} runs on this machine", pid));
    sum += std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
  }
  return sum;
}

std::string_view to_string(BenchTarget target) {
  if (target == BenchTarget::empty) return "empty";
  return target == BenchTarget::rift ? "rift" : "etcd";
}

Result<void> check(const BenchOptions& options) {
  if (options.endpoints.empty()) return fail(Code::invalid, "no endpoints");
  if (options.verb != Verb::get && options.verb != Verb::put)
    return fail(Code::invalid, "the benchmark supports only put and get");
  if (options.clients == 0 || options.clients > clients_max)
    return fail(Code::invalid, fmt::format("clients: 1 to {}", clients_max));
  if (options.in_flight < options.clients || options.in_flight > in_flight_max) {
    return fail(Code::invalid, fmt::format("--in-flight must be between the number of clients and {}", in_flight_max));
  }
  if (options.value_size > limits::value_bytes_max)
    return fail(Code::too_large, fmt::format("values are limited to {} bytes", limits::value_bytes_max));
  if (options.keys == 0) return fail(Code::invalid, "--keys must be at least 1");
  if (options.duration <= Duration::zero() || options.warmup < Duration::zero())
    return fail(Code::invalid, "--duration must be greater than zero, and --warmup must not be negative");
  if (options.target != BenchTarget::rift && options.shape == BenchShape::pipe) {
    return fail(Code::unsupported,
                fmt::format("{} does not support --shape pipe; use --shape unary", to_string(options.target)));
  }
  TRY(cpu_time_of(options.server_pids));
  return {};
}

Result<BenchResult> run_bench(const BenchOptions& options, const ShowPhase& show) {
  if (options.target == BenchTarget::rift) TRY(prepare_keyspace(options));
  return run_bench(options, show, {.read_state = read_state, .run_load = run_load});
}

Result<BenchResult> run_bench(const BenchOptions& options, const ShowPhase& show, const BenchSteps& steps) {
  LoadPlan plan{.options = &options,
                .fill = options.verb == Verb::get && !options.has_keys,
                .value = value_of(options.value_size)};
  const auto load = [&](const ClusterState& state) {
    const auto shown = show([&, begin = steady_now()] { return how_far(plan, steady_now() - begin); });
    return steps.run_load(plan, state.leader);
  };
  if (plan.fill) {
    const ClusterState start = TRY(steps.read_state(options));
    const LoadResult filled = TRY(load(start));
    if (filled.done < options.keys)
      return fail(Code::overloaded, "the keys could not be written: " + filled.first_error);
    plan.fill = false;
  }
  const ClusterState before = TRY(steps.read_state(options));  // the leader may have changed
  BenchResult run;
  const Duration client_before = TRY(cpu_time_of({::getpid()}));
  const Duration servers_before = TRY(cpu_time_of(options.server_pids));
  run.load = TRY(load(before));
  const std::uint64_t operations = std::max<std::uint64_t>(run.load.done_in_all, 1);
  run.client_cpu = (TRY(cpu_time_of({::getpid()})) - client_before) / operations;
  run.servers_cpu = (TRY(cpu_time_of(options.server_pids)) - servers_before) / operations;
  const ClusterState after = TRY(steps.read_state(options));
  run.elections = after.term - before.term;
  for (const auto& [name, count] : after.counters) {
    const auto it = before.counters.find(name);
    const std::uint64_t then = it == before.counters.end() ? 0 : it->second;
    if (count > then) run.per_operation[name] = static_cast<double>(count - then) / static_cast<double>(operations);
  }
  return run;
}

}  // namespace rift::bench
