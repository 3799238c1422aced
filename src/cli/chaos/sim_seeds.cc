#include "cli/chaos/sim_seeds.h"

#include <atomic>
#include <chrono>
#include <map>
#include <thread>
#include <vector>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/mutex.h"
#include "cli/common/json_parts.h"
#include "cli/common/progress.h"
#include "cluster/child.h"

namespace rift::cli {
namespace {

using chaos::storm::RunResult;
using json = nlohmann::ordered_json;

// Added to the time that all seeds took in this process.
constexpr auto new_process_limit = std::chrono::minutes(5);

struct Tally {
  std::uint64_t passed = 0;
  std::uint64_t failed = 0;
  std::uint64_t operations = 0;
  std::uint64_t first_hash = 0;
  bool is_repeatable = true;  // no two runs of a seed gave different traces
  bool is_compared = true;    // with the trace of a new process
  Duration simulated{};
  std::map<std::string, std::uint64_t> faults;
  std::map<std::string, std::uint64_t> marks;  // rare branches that were reached (base/marks.h)
  json failures = json::array();
};

std::string replay_line(std::uint64_t seed, const SeedsOptions& options) {
  const std::string with = options.extra.empty() ? "" : " --with " + options.extra;
  const std::uint32_t nodes = options_of(options, seed).nodes;
  return fmt::format("rift sim --seeds {} --storm {}{}{}", seed, options.storm, with,
                     nodes > 0 ? fmt::format(" --nodes {}", nodes) : "");
}

class Runner {
 public:
  Runner(const SeedsOptions& options, Format format)
      : options_(options),
        is_quiet_(format == Format::json),
        next_(options.first_seed),
        progress_(format, [this] { return progress_text(); }) {}

  Tally run() {
    {
      std::vector<std::jthread> threads;
      for (std::size_t i = 0; i < options_.jobs; ++i) threads.emplace_back([this] { work(); });
    }
    const Lock lock(mutex_);
    return tally_;
  }

 private:
  void work() {
    for (std::uint64_t seed = next_++; seed <= options_.last_seed; seed = next_++) {
      const RunResult result = chaos::storm::run_seed(options_of(options_, seed));
      const bool repeats =
          !options_.twice || chaos::storm::run_seed(options_of(options_, seed)).trace_hash == result.trace_hash;
      note(result, repeats);
    }
  }

  void note(const RunResult& result, bool repeats) {
    const Lock lock(mutex_);
    const bool is_good = result.passed() && repeats;
    ++(is_good ? tally_.passed : tally_.failed);
    tally_.is_repeatable = tally_.is_repeatable && repeats;
    tally_.operations += result.operations;
    tally_.simulated += result.simulated;
    if (result.seed == options_.first_seed) tally_.first_hash = result.trace_hash;
    for (const auto& [name, count] : result.faults) tally_.faults[name] += count;
    for (const auto& [name, count] : result.marks) tally_.marks[name] += count;
    if (is_good) return;
    json failure = {{"seed", std::to_string(result.seed)},
                    {"replay", replay_line(result.seed, options_)},
                    {"failures", result.failures}};
    if (!repeats)
      failure["failures"].push_back("the run is not deterministic: the same seed produced a different trace");
    if (!is_quiet_) {
      progress_.tell(fmt::format("seed {} failed: {}\n  replay   {}\n", result.seed,
                                 failure["failures"][0].get<std::string>(),
                                 as_typed(replay_line(result.seed, options_))));
    }
    tally_.failures.push_back(std::move(failure));
  }

  std::string progress_text() {
    const Lock lock(mutex_);
    return fmt::format("{} of {} seeds finished, {} failed", tally_.passed + tally_.failed,
                       options_.last_seed - options_.first_seed + 1, tally_.failed);
  }

  const SeedsOptions& options_;
  bool is_quiet_;
  std::atomic<std::uint64_t> next_;
  Mutex mutex_;  // workers share the tally
  Tally tally_ GUARDED_BY(mutex_);
  Progress progress_;  // last member, so that it ends first
};

// Runs the first seed in a new process and returns its trace hash.
Result<std::string> trace_in_new_process(const SeedsOptions& options, Duration limit) {
  std::vector<std::string> command = {options.program, "sim",         "--seeds", std::to_string(options.first_seed),
                                      "--storm",       options.storm, "--trace"};
  if (!options.extra.empty()) command.insert(command.end(), {"--with", options.extra});
  if (const std::uint32_t nodes = options_of(options, options.first_seed).nodes; nodes > 0)
    command.insert(command.end(), {"--nodes", std::to_string(nodes)});
  auto child = TRY(cluster::Child::start({.command = std::move(command), .stderr_path = "/dev/null"}));
  if (auto trace = child.read_line(limit)) return std::move(*trace);
  // A process closes its output a moment before it can be waited for.
  const bool has_ended = child.wait(std::chrono::seconds(1));
  return rift::fail(Code::timeout,
                    has_ended ? child.exit_text() : fmt::format("timed out after {:.0f} s", to_seconds(limit)));
}

json counts_json(const std::map<std::string, std::uint64_t>& counts) {
  json value = json::object();
  for (const auto& [name, count] : counts) value[name] = std::to_string(count);
  return value;
}

Exit show(const Context& context, const Tally& tally, double wall_seconds) {
  const bool is_inconclusive = tally.is_repeatable && !tally.is_compared;
  if (context.format == Format::json) {
    const json value = {{"schema", "rift.sim/1"},
                        {"passed", std::to_string(tally.passed)},
                        {"failed", std::to_string(tally.failed)},
                        {"trace_repeatable", is_inconclusive ? json() : json(tally.is_repeatable)},
                        {"simulated_s", fmt::format("{:.1f}", to_seconds(tally.simulated))},
                        {"wall_s", fmt::format("{:.1f}", wall_seconds)},
                        {"operations", std::to_string(tally.operations)},
                        {"faults", counts_json(tally.faults)},
                        {"failures", tally.failures}};
    write_json(value);
  } else {
    const char* const traces = is_inconclusive ? "not compared" : tally.is_repeatable ? "repeat" : "DO NOT REPEAT";
    write_out("{} passed, {} failed   traces {}   {} operations\n", tally.passed, tally.failed, traces,
              tally.operations);
    write_out("{:.2f} simulated hours in {:.0f} s\n", to_seconds(tally.simulated) / 3600, wall_seconds);
    if (tally.marks.contains("sim.must_be_served")) {
      const auto count_of = [&](const char* mark) { return tally.marks.contains(mark) ? tally.marks.at(mark) : 0; };
      write_out("by the model, {} requests had to be served, {} had to fail, and {} could do either\n",
                count_of("sim.must_be_served"), count_of("sim.must_be_refused"), count_of("sim.may_be_served"));
    }
    for (const auto& [name, count] : tally.faults) write_out("  fault  {:<32} {}\n", name, count);
    for (const auto& [name, count] : tally.marks) write_out("  mark   {:<32} {}\n", name, count);
  }
  if (tally.failed > 0 || !tally.is_repeatable) return Exit::violation;
  return is_inconclusive ? Exit::not_done : Exit::done;
}

}  // namespace

std::string hash_text(std::uint64_t trace_hash) { return fmt::format("{:016x}", trace_hash); }

chaos::storm::RunOptions options_of(const SeedsOptions& options, std::uint64_t seed) {
  const std::uint64_t step = (seed - options.first_seed) % (options.nodes_max - options.nodes_min + 1);
  return {.seed = seed,
          .storm = options.storm_time,
          .extra = chaos::storm::find_extra(options.extra),
          .nodes = options.nodes_min + static_cast<std::uint32_t>(step)};
}

std::string trace_of(const SeedsOptions& options) {
  return hash_text(chaos::storm::run_seed(options_of(options, options.first_seed)).trace_hash);
}

Exit sim_seeds(const Context& context, const SeedsOptions& options) {
  const auto start = std::chrono::steady_clock::now();
  Tally tally = Runner(options, context.format).run();
  const auto trace = trace_in_new_process(options, new_process_limit + (std::chrono::steady_clock::now() - start));
  if (!trace) {
    tally.is_compared = false;
    tell("cannot rerun the first seed in a new process to compare the traces: {}\n", trace.error().detail);
  } else if (*trace != hash_text(tally.first_hash)) {
    tally.is_repeatable = false;
  }
  return show(context, tally, to_seconds(std::chrono::steady_clock::now() - start));
}

}  // namespace rift::cli
