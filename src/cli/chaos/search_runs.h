// SearchRuns: runs the candidates of `rift chaos explore`, `shrink` and `sweep` on one store, and
// saves those that fail. Main thread only.
#pragma once

#include "chaos/search/draft.h"
#include "chaos/search/trial.h"
#include "cli/chaos/experiment_choice.h"
#include "cli/chaos/experiment_run.h"

namespace rift::cli {

struct SearchOptions {
  ExperimentChoice experiment;
  std::string on = "processes";
  std::string time = "10m";  // after this, no run begins
  std::string out;
};
void add_search_options(CLI::App& verb, SearchOptions& options);
void add_explore(CLI::App& chaos, Context& context);
void add_shrink(CLI::App& chaos, Context& context);
void add_sweep(CLI::App& chaos, Context& context);

class SearchRuns {
 public:
  static Result<SearchRuns> create(const SearchOptions& options, Stop& stop);

  const chaos::experiment::Experiment& original() const { return original_; }
  const std::optional<chaos::stores::Recipe>& recipe() const { return wanted_.recipe; }
  bool is_possible(const chaos::experiment::Step& step) const;
  bool has_time() const;
  std::uint64_t count() const { return count_; }

  // Prints one line that begins with `label`. The only error is that a signal stopped the run.
  Result<chaos::search::Trial> run(const chaos::experiment::Experiment& candidate, const std::string& label);
  // Both are null if the last run ended without a report.
  const chaos::report::Story* last_story() const { return last_ ? &*last_ : nullptr; }
  const chaos::check::Results* last_results() const { return last_ ? &last_->results : nullptr; }
  // Writes OUT/NAME.toml, and the report of the last run into OUT/NAME. Returns the file's path.
  Result<std::string> save(chaos::search::Draft draft, const std::string& name);
  std::string last_run_dir() const { return options_.out + "/last-run"; }
  std::string command(std::string_view verb, const std::string& file) const;  // "rift chaos run F"

 private:
  SearchRuns(const SearchOptions& options, Stop& stop) : options_(options), stop_(stop) {}

  const SearchOptions& options_;
  Stop& stop_;
  chaos::experiment::Experiment original_;
  ExperimentRun wanted_;
  std::optional<chaos::report::Story> last_;
  Time deadline_{};
  std::uint64_t count_ = 0;
};

}  // namespace rift::cli
