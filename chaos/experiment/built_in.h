// The experiments that come with the program: the files of the folder `files`. The rows of the
// fault matrix also have short ids, such as C3 for leader-in-minority, which work wherever a name
// does.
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

std::vector<const BuiltIn*> matrix_rows();  // in the order of the matrix
bool is_in_matrix(const BuiltIn& built_in);
bool is_row(const BuiltIn& built_in);                                        // and has one keyspace
std::string id_of(const BuiltIn& built_in);                                  // or else its name
std::vector<std::string> names_of(const std::vector<const BuiltIn*>& some);  // and their ids

// Returns the experiment with this name or id, then the variants of that id: "C5" gives C5-halves
// and C5-shatter. Ignores case. Empty if there is none.
std::vector<const BuiltIn*> find_built_ins(std::string_view name);
Experiment parse(const BuiltIn& built_in);

// Reads `name` as a file, or else as a built-in experiment, which takes its id as its name if that
// was given. For `stores`, see file.h.
Result<Experiment> find_experiment(const std::string& name, const std::vector<std::string>& stores = {});

}  // namespace rift::chaos::experiment
