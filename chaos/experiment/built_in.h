// The experiments that come with the program: the files of the folder `files`. Those called C1 to
// C20 and A1 to A15 are the rows of the experiment matrix; a row may have several forms, such as
// C5-halves and C5-shatter.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/experiment.h"

namespace rift::chaos::experiment {

struct BuiltIn {
  std::string name;
  std::string_view text;
};
const std::vector<BuiltIn>& built_ins();  // by name

bool is_row(std::string_view name);  // of the matrix
// Returns all forms of "C5", or the one experiment "C5-halves". Ignores case. Empty if there is
// none. An experiment that has just this name comes first.
std::vector<const BuiltIn*> find_built_ins(std::string_view name);
Experiment parse(const BuiltIn& built_in);

// Reads `name` as a file, or else as a built-in experiment. For `stores`, see file.h.
Result<Experiment> find_experiment(const std::string& name, const std::vector<std::string>& stores = {});

}  // namespace rift::chaos::experiment
