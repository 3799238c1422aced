#include "cli/chaos/sim_seeds.h"

#include <atomic>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/chaos/verdict_exit.h"
#include "cli/common/json_parts.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

using chaos::runner::FailedSeed;
using chaos::runner::Storms;
using chaos::runner::StormTally;

// The command that repeats one seed.
std::vector<std::string> seed_words(std::uint64_t seed, const Storms& storms, const std::string& storm) {
  std::vector<std::string> words = {"rift", "sim", "--seeds", std::to_string(seed), "--storm", storm};
  if (!storms.extra.empty()) words.insert(words.end(), {"--with", storms.extra});
  if (const std::uint32_t nodes = storms.of_seed(seed).nodes; nodes > 0)
    words.insert(words.end(), {"--nodes", std::to_string(nodes)});
  return words;
}

std::string seed_line(std::uint64_t seed, const Storms& storms, const std::string& storm) {
  return fmt::format("{}", fmt::join(seed_words(seed, storms, storm), " "));
}

StormTally run_seeds_with_progress(const Storms& storms, const std::string& storm, const Console& console) {
  std::atomic<std::uint64_t> finished = 0;
  std::atomic<std::uint64_t> failed = 0;
  Progress progress(console, [&] {
    return fmt::format("{} of {} seeds finished, {} failed", finished.load(), storms.last_seed - storms.first_seed + 1,
                       failed.load());
  });
  return run_storms(storms, [&](const FailedSeed* failure) {
    ++finished;
    if (failure == nullptr) return;
    ++failed;
    if (console.is_json()) return;
    progress.tell(fmt::format("seed {} failed: {}\n  replay   {}\n", failure->seed, failure->reasons.at(0),
                              as_typed(seed_line(failure->seed, storms, storm))));
  });
}

Json tally_json(const StormTally& tally, const Storms& storms, const std::string& storm) {
  Json faults = Json::object();
  for (const auto& [name, count] : tally.faults) faults.set(name, json_number(count));
  const auto failure_json = [&](const FailedSeed& one) {
    return Json{
        {"seed", json_number(one.seed)}, {"replay", seed_line(one.seed, storms, storm)}, {"failures", one.reasons}};
  };
  return {{"schema", "rift.sim/1"},
          {"passed", json_number(tally.passed)},
          {"failed", json_number(tally.failed.size())},
          {"trace_repeatable", tally.is_repeatable && !tally.is_compared ? Json() : Json(tally.is_repeatable)},
          {"simulated_s", fmt::format("{:.1f}", to_seconds(tally.simulated))},
          {"wall_s", fmt::format("{:.1f}", to_seconds(tally.took))},
          {"operations", json_number(tally.operations)},
          {"faults", faults},
          {"failures", Json::array_of(tally.failed, failure_json)}};
}

}  // namespace

Output tally_output(const StormTally& tally, const Storms& storms, const std::string& storm) {
  Output output(tally_json(tally, storms, storm));
  const char* const traces = !tally.is_repeatable ? "DO NOT REPEAT" : tally.is_compared ? "repeat" : "not compared";
  output.line("{} passed, {} failed   traces {}   {} operations", tally.passed, tally.failed.size(), traces,
              tally.operations);
  output.line("{:.2f} simulated hours in {:.0f} s", to_seconds(tally.simulated) / 3600, to_seconds(tally.took));
  if (tally.marks.contains("sim.must_be_served")) {
    const auto count_of = [&](const char* mark) { return tally.marks.contains(mark) ? tally.marks.at(mark) : 0; };
    output.line("by the model, {} requests had to be served, {} had to fail, and {} could do either",
                count_of("sim.must_be_served"), count_of("sim.must_be_refused"), count_of("sim.may_be_served"));
  }
  for (const auto& [name, count] : tally.faults) output.line("  fault  {:<32} {}", name, count);
  for (const auto& [name, count] : tally.marks) output.line("  mark   {:<32} {}", name, count);
  output.exit = verdict_exit({tally.verdict()});
  return output;
}

Output sim_seeds(const Storms& storms, const std::string& storm, const Console& console) {
  StormTally tally = run_seeds_with_progress(storms, storm, console);
  std::vector<std::string> again = seed_words(storms.first_seed, storms, storm);
  again.front() = "/proc/self/exe";
  again.emplace_back("--trace");
  if (const auto compared = compare_with_new_process(tally, again); !compared)
    tell("cannot rerun the first seed in a new process to compare the traces: {}\n", compared.error().detail);
  return tally_output(tally, storms, storm);
}

}  // namespace rift::cli
