// `rift chaos explore`: runs an experiment under random fault schedules, and saves the failures.
#include <random>

#include "base/text.h"
#include "chaos/runner/explore.h"
#include "cli/chaos/search_choice.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

using chaos::runner::Exploration;

struct ExploreChoice : SearchChoice {
  chaos::runner::ExploreOptions schedules;
  bool has_seed = false;
};

Json exploration_json(const Exploration& found, std::uint32_t seed) {
  const auto failure_json = [](const auto& one) { return Json{{"file", one.file}, {"reason", one.reason}}; };
  return {{"schema", "rift.chaos_explore/1"},
          {"verdict", to_string(found.verdict())},
          {"without_faults", to_string(found.baseline.verdict)},
          {"seed", seed},
          {"schedules", found.schedules},
          {"held", found.held},
          {"undecided", found.undecided},
          {"undecided_files", found.undecided_files},
          {"failures", Json::array_of(found.failures, failure_json)}};
}

std::string exploration_summary(const Exploration& found, const chaos::runner::Search& runs) {
  if (!found.baseline.has_held()) return "the experiment must pass without faults first; see " + runs.last_run_dir();
  if (found.schedules == 0) return "the run without faults took all the time; raise --for";
  return fmt::format("of {}, {} failed, {} held, and {} gave no verdict", counted(found.schedules, "fault schedule"),
                     found.failures.size(), found.held, found.undecided);
}

Result<Output> explore_schedules(const ExploreChoice& choice, chaos::runner::Search& runs) {
  chaos::runner::ExploreOptions options = choice.schedules;
  if (!choice.has_seed) options.seed = std::random_device{}() % 1'000'000;
  const Exploration found = TRY(explore(runs, options));
  Output output(exploration_json(found, options.seed));
  output.line("\n{}: {}", to_string(found.verdict()), exploration_summary(found, runs));
  for (const auto& failure : found.failures) output.line("failure  {}: {}", failure.file, failure.reason);
  if (found.baseline.has_held() && !found.failures.empty())
    output.line("next     {}", as_typed(choice.line("shrink", found.failures.front().file)));
  output.exit = verdict_exit({found.verdict()});
  return output;
}

Output run_explore(const ExploreChoice& choice, const Console&) {
  return run_search(choice, "interrupted; the failures so far are saved",
                    [&](chaos::runner::Search& runs) { return explore_schedules(choice, runs); });
}

}  // namespace

Command chaos_explore_command() {
  Command command({.name = "chaos explore",
                   .position = 30,
                   .summary = "Search for a fault schedule under which an experiment fails",
                   .example = "rift chaos explore shop.toml --for 10m\n"
                              "Random steps replace those of the file. Each failure is saved as an experiment file."});
  auto& choice = command.runs(run_explore);
  choice.out = "rift-explore";
  add_search_choice(command, choice);
  auto& options = choice.schedules;
  Flag& faults = command.add("--faults", options.faults, "Draw only these faults, separated by commas");
  faults.comma_separated().one_word();
  faults.choices = options.faults;
  faults.respell = ascii_lower;
  command.add("--seed", options.seed, "Seed of the first schedule (default: random)").sets_if_given(choice.has_seed);
  command.add("--schedules", options.schedules_max, "Stop after this many schedules").between(1, 1'000'000);
  command.add("--failures", options.failures_max, "Stop after this many failures").between(1, 1000).shows_default();
  command.add_format();
  return command;
}

}  // namespace rift::cli
