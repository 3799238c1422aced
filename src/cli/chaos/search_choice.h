// What `rift chaos explore`, `shrink` and `sweep` share. Main thread only.
#pragma once

#include <functional>
#include <string>

#include "chaos/runner/search.h"
#include "cli/chaos/experiment_choice.h"

namespace rift::cli {

struct SearchChoice {
  ExperimentChoice experiment;
  std::string on = "processes";
  std::string time = "10m";  // after this, no run begins
  std::string out;

  std::string line(std::string_view verb, const std::string& file) const;  // "rift chaos run F"
};
void add_search_choice(Command& command, SearchChoice& choice);

// Prepares the runs, and gives them to `search`. A signal prints `interrupted`.
Output run_search(const SearchChoice& choice, const std::string& interrupted,
                  const std::function<Result<Output>(chaos::runner::Search&)>& search);

}  // namespace rift::cli
