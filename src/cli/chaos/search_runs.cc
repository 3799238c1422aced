#include "cli/chaos/search_runs.h"

#include <fnmatch.h>

#include <filesystem>

#include <CLI/CLI.hpp>

#include "base/steady.h"
#include "base/units.h"
#include "chaos/report/words.h"
#include "chaos/run/sim_system.h"
#include "chaos/stores/recipe_system.h"
#include "cli/common/empty_word.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

// An earlier run may have had more nodes or programs.
void remove_node_files(const std::string& report) {
  std::error_code error;
  for (const auto& [folder, pattern] : {std::pair("/programs", "program-[1-9]*-n+([0-9]).*"),
                                        {"/programs", "service-*-n+([0-9]).*log"},
                                        {"/programs", "@(setup|check).@(out|err)"},
                                        {"/logs", "n+([0-9]).*log"}}) {
    for (const auto& file : std::filesystem::directory_iterator(report + folder, error)) {
      if (::fnmatch(pattern, file.path().filename().c_str(), FNM_EXTMATCH) == 0) std::filesystem::remove(file, error);
    }
  }
}

}  // namespace

void add_search_options(CLI::App& verb, SearchOptions& options) {
  add_experiment_choice(verb, options.experiment);
  verb.get_option("--store")->description("One store: a name from `rift chaos doctor`, rift, or the path of a recipe");
  verb.get_option("--set")->description("A parameter of the store, such as down_after=30s");
  verb.add_option("--on", options.on, "processes: real nodes on this machine; sim: the simulator")
      ->check(CLI::IsMember({"processes", "sim"}))
      ->capture_default_str();
  verb.add_option("--for", options.time, "Begin no further run after this time")->capture_default_str();
  refuse_empty(verb.add_option("--out", options.out, "Directory for the experiment files and their reports")
                   ->capture_default_str(),
               options.out);
}

Result<SearchRuns> SearchRuns::create(const SearchOptions& options, Stop& stop) {
  SearchRuns runs(options, stop);
  runs.deadline_ = steady_now() + TRY(parse_duration(options.time));
  runs.original_ = TRY(options.experiment.read());
  const auto plans = TRY(prepare_plans(runs.original_, options.on));
  if (plans.size() > 1)
    return rift::fail(Code::invalid,
                      "this command takes one store and one variant; choose them with --store and --set");
  runs.wanted_ = {.recipe = plans.front().recipe,
                  .network = plans.front().network,
                  .on = options.on == "sim" ? On::sim : On::processes,
                  .out = runs.last_run_dir(),
                  .keeps_failures = false,
                  .shows_progress = options.on != "sim" && is_terminal(2),
                  .announces_start = false};
  return runs;
}

bool SearchRuns::is_possible(const chaos::experiment::Step& step) const {
  if (wanted_.on == On::sim) return chaos::run::SimSystem(1).why_not(step).empty();
  return (!wanted_.recipe && original_.redis_keyspace.empty()) || chaos::stores::why_not_on_stores(step).empty();
}

bool SearchRuns::has_time() const { return steady_now() < deadline_; }

Result<chaos::search::Trial> SearchRuns::run(const chaos::experiment::Experiment& candidate, const std::string& label) {
  tell("run {:<4} {}\n", ++count_, label);
  const auto plans = TRY(chaos::stores::make_plans(candidate));
  wanted_.experiment = plans.front().experiment;
  wanted_.recipe = plans.front().recipe;
  wanted_.seed = candidate.seed;
  ExperimentChoice choice = options_.experiment;
  choice.settings.clear();  // the candidate's file has them, and a sweep may have changed them
  wanted_.replay = command("run", last_run_dir() + "/experiment.toml") + choice.flags();
  remove_node_files(last_run_dir());
  auto ran = run_and_report(wanted_, stop_);
  if (stop_.is_asked()) return rift::fail(Code::refused, "the search was stopped");
  auto trial = ran ? chaos::search::trial_of(ran->story.results) : chaos::search::Trial{.reason = ran.error().detail};
  if (ran && ran->story.results.application && !trial.has_held() &&
      trial.verdict != chaos::check::Verdict::inconclusive &&
      ran->story.results.application->verdict == trial.verdict) {
    const std::string& output = ran->story.results.application->output;
    if (!output.empty())
      trial.reason += (trial.reason.ends_with(':') ? "" : ": ") + output.substr(output.rfind('\n') + 1);
  }
  last_.reset();
  if (ran) last_ = std::move(ran->story);
  trial.reason = chaos::report::printable(chaos::report::on_one_line(trial.reason), 2000);
  tell("         {}{}{}\n", to_string(trial.verdict), trial.reason.empty() ? "" : "  ", trial.reason);
  return trial;
}

Result<std::string> SearchRuns::save(chaos::search::Draft draft, const std::string& name) {
  namespace fs = std::filesystem;
  ExperimentRun saved = wanted_;
  saved.out = options_.out + '/' + name;
  const std::string file = saved.out + ".toml";
  std::error_code error;
  // In a file, the path of a recipe starts at the file's directory.
  if (wanted_.recipe && !wanted_.recipe->dir.empty())
    chaos::search::set(
        draft.top(), "store",
        {.value = "./" + fs::relative(original_.stores.front(), fs::path(file).parent_path(), error).string()});
  TRY(write_report_file(file, draft.text()));
  remove_node_files(saved.out);
  fs::copy(last_run_dir(), saved.out, fs::copy_options::recursive | fs::copy_options::overwrite_existing, error);
  if (error) return rift::fail(Code::io, fmt::format("cannot write {}: {}", saved.out, error.message()));
  if (!last_) return file;
  last_->results.replay = command("run", file);
  TRY(write_report(saved, *last_));
  return file;
}

std::string SearchRuns::command(std::string_view verb, const std::string& file) const {
  return fmt::format("rift chaos {} {}{}", verb, shell_word(file), wanted_.on == On::sim ? " --on sim" : "");
}

}  // namespace rift::cli
