// The end of the course: a student chooses mode, levels and merge policy for five use cases, and a
// simulated network partition scores the choice. The JSON types are in page/types.js.
#pragma once

#include <string>

#include "chaos/lab/body.h"

namespace rift::chaos::lab {

// Returns {question, cases: UseCase[]}.
std::string use_cases_json();

// `body` is outside input: {choices: [{name, mode, read, write, merge}]}, one for each use case.
// `merge` is optional, and ignored in cp. Returns a Score, which depends only on the choices.
// Blocks while it simulates a cluster of its own; any thread may call it.
Result<std::string> score_json(const Body& body);

}  // namespace rift::chaos::lab
