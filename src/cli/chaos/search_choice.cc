#include "cli/chaos/search_choice.h"

#include <utility>

#include "base/steady.h"
#include "base/units.h"
#include "cli/chaos/run_progress.h"

namespace rift::cli {
namespace {

Result<chaos::runner::Search::Options> prepare_search(const SearchChoice& choice) {
  const Time deadline = steady_now() + TRY(parse_duration(choice.time));
  const auto original = TRY(choice.experiment.read());
  const auto plans = TRY(prepare_plans(original, choice.on));
  if (plans.size() > 1)
    return rift::fail(Code::invalid,
                      "this command takes one store and one variant; choose them with --store and --set");
  ExperimentChoice store = choice.experiment;
  store.settings.clear();  // the candidate's file has them, and a sweep may have changed them
  return chaos::runner::Search::Options{.original = original,
                                        .plan = plans.front(),
                                        .on = system_named(choice.on),
                                        .out = choice.out,
                                        .deadline = deadline,
                                        .replay = [&choice](const auto& file) { return choice.line("run", file); },
                                        .replay_suffix = store.flags()};
}

}  // namespace

std::string SearchChoice::line(std::string_view verb, const std::string& file) const {
  return chaos_line(verb, file, system_named(on));
}

void add_search_choice(Command& command, SearchChoice& choice) {
  add_experiment_choice(command, choice.experiment);
  command.flag("--store").help = "One store: a name from `rift chaos doctor`, rift, or the path of a recipe";
  command.flag("--set").help = "A parameter of the store, such as down_after=30s";
  command.add("--on", choice.on, "processes: real nodes on this machine; sim: the simulator")
      .one_of({"processes", "sim"})
      .shows_default();
  command.add("--for", choice.time, "Begin no further run after this time").shows_default();
  add_out_folder(command, choice.out, "Directory for the experiment files and their reports");
}

Output run_search(const SearchChoice& choice, const std::string& interrupted,
                  const std::function<Result<Output>(chaos::runner::Search&)>& search) {
  RunProgress progress(
      {.is_shown = choice.on != "sim" && is_terminal(2), .announces_starts = false, .interrupted = interrupted + '\n'});
  auto options = prepare_search(choice);
  if (!options) return usage_error(options.error());
  chaos::runner::Search runs(std::move(*options), progress);
  return progress.conclude(search(runs));
}

}  // namespace rift::cli
