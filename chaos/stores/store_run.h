// Runs an experiment on another store, from the check of its installation to the verdicts. Blocks.
#pragma once

#include <string>

#include "chaos/stores/plan.h"
#include "chaos/stores/shell.h"

namespace rift::chaos::stores {

struct StoreRun {
  const Plan& plan;  // must have a recipe
  Shell& shell;
  std::string out;  // the directory of the report
};
// A store that is not installed gets SKIPPED, and one that does not work gets ERROR. The only error
// is that the run was stopped.
Result<experiment::Outcome> run_on_store(const StoreRun& run, const experiment::RunOptions& options);

}  // namespace rift::chaos::stores
