// Search: runs the candidates of an exploration, a shrinking or a sweep on one store, and saves
// those that fail. Main thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "chaos/runner/run.h"
#include "chaos/search/draft.h"
#include "chaos/search/trial.h"

namespace rift::chaos::runner {

class Search {
 public:
  struct Options {
    experiment::Experiment original;
    stores::Plan plan;  // of the original
    On on = On::processes;
    std::string out;
    Time deadline{};  // of steady_now(); after it, no run begins
    // Returns the command that runs a file.
    std::function<std::string(const std::string& file)> replay;
    // Follows that command for the file of the last run, which may not name the store.
    std::string replay_suffix;
  };
  Search(Options options, Listener& listener);

  const experiment::Experiment& original() const { return options_.original; }
  const std::optional<stores::Recipe>& recipe() const { return run_.plan.recipe; }
  bool is_simulated() const { return options_.on == On::sim; }
  const std::string& out() const { return options_.out; }
  std::string last_run_dir() const { return options_.out + "/last-run"; }
  std::string file_of(const std::string& name) const { return options_.out + '/' + name + ".toml"; }
  bool is_possible(const experiment::Step& step) const;
  bool has_time() const;
  std::uint64_t count() const { return count_; }
  Listener& listener() const { return listener_; }

  // Gives the listener a notice with `label`, and one with the verdict. A run that cannot start is
  // an ERROR; one that the listener stops is an error.
  Result<search::Trial> run(const experiment::Experiment& candidate, const std::string& label);
  // Null if the last run ended without a report.
  const report::Story* last_story() const { return last_ ? &*last_ : nullptr; }
  // Writes OUT/NAME.toml, and the report of the last run into OUT/NAME. Returns the file's path.
  Result<std::string> save(search::Draft draft, const std::string& name);

 private:
  Options options_;
  Listener& listener_;
  Run run_;
  std::optional<report::Story> last_;
  std::uint64_t count_ = 0;
};

}  // namespace rift::chaos::runner
