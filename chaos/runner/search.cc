#include "chaos/runner/search.h"

#include <fnmatch.h>

#include <filesystem>
#include <utility>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/steady.h"
#include "chaos/report/words.h"
#include "chaos/run/sim_system.h"
#include "chaos/runner/report_files.h"
#include "chaos/stores/recipe_system.h"

namespace rift::chaos::runner {
namespace {

// An earlier run may have had more nodes or programs.
void remove_node_files(const std::string& dir) {
  std::error_code error;
  for (const auto& [folder, pattern] : {std::pair("/programs", "program-[1-9]*-n+([0-9]).*"),
                                        {"/programs", "service-*-n+([0-9]).*log"},
                                        {"/programs", "@(setup|check).@(out|err)"},
                                        {"/logs", "n+([0-9]).*log"}}) {
    for (const auto& file : std::filesystem::directory_iterator(dir + folder, error)) {
      if (::fnmatch(pattern, file.path().filename().c_str(), FNM_EXTMATCH) == 0) std::filesystem::remove(file, error);
    }
  }
}

// If the application has caused a bad verdict, the reason ends with its last line.
search::Trial trial_with_output(const check::Results& results) {
  search::Trial trial = search::trial_of(results);
  const auto& application = results.application;
  if (trial.has_held() || trial.verdict == check::Verdict::inconclusive) return trial;
  if (!application || application->verdict != trial.verdict || application->output.empty()) return trial;
  const std::string& output = application->output;
  trial.reason += (trial.reason.ends_with(':') ? "" : ": ") + output.substr(output.rfind('\n') + 1);
  return trial;
}

}  // namespace

Search::Search(Options options, Listener& listener)
    : options_(std::move(options)),
      listener_(listener),
      run_{.plan = options_.plan, .on = options_.on, .out = last_run_dir(), .keep = Keep::never} {
  std::string command = options_.replay(last_run_dir() + "/experiment.toml") + options_.replay_suffix;
  run_.replay = [command](std::uint64_t) { return command; };  // the file has the seed
}

bool Search::is_possible(const experiment::Step& step) const {
  if (is_simulated()) return chaos::run::SimSystem(1).why_not(step).empty();
  return (!recipe() && original().redis_keyspace.empty()) || stores::why_not_on_stores(step).empty();
}

bool Search::has_time() const { return steady_now() < options_.deadline; }

Result<search::Trial> Search::run(const experiment::Experiment& candidate, const std::string& label) {
  listener_.on_notice(fmt::format("run {:<4} {}", ++count_, label));
  run_.plan = TRY(stores::make_plans(candidate)).front();
  run_.plan.network = options_.plan.network;
  run_.seed = candidate.seed;
  remove_node_files(last_run_dir());
  auto made = run_once(run_, listener_);
  if (listener_.is_stopped()) return rift::fail(Code::refused, "the search was stopped");

  auto trial = made ? trial_with_output(made->story.results) : search::Trial{.reason = made.error().detail};
  last_.reset();
  if (made) last_ = std::move(made->story);
  trial.reason = rift::printable(report::on_one_line(trial.reason), 2000);
  listener_.on_notice(
      fmt::format("         {}{}{}", check::to_string(trial.verdict), trial.reason.empty() ? "" : "  ", trial.reason));
  return trial;
}

Result<std::string> Search::save(search::Draft draft, const std::string& name) {
  namespace fs = std::filesystem;
  Run saved = run_;
  saved.out = out() + '/' + name;
  const std::string file = file_of(name);
  std::error_code error;
  // In a file, the path of a recipe starts at the file's directory.
  if (recipe() && !recipe()->dir.empty()) {
    const fs::path path = fs::relative(original().stores.front(), fs::path(file).parent_path(), error);
    search::set(draft.top(), "store", {.value = "./" + path.string()});
  }
  TRY(write_report_file(file, draft.text()));
  remove_node_files(saved.out);
  fs::copy(last_run_dir(), saved.out, fs::copy_options::recursive | fs::copy_options::overwrite_existing, error);
  if (error) return rift::fail(Code::io, fmt::format("cannot write {}: {}", saved.out, error.message()));
  if (!last_) return file;
  last_->results.replay = options_.replay(file);
  TRY(write_report(saved, *last_));
  return file;
}

}  // namespace rift::chaos::runner
