// Converts a command's result to the form that the dedup window keeps, and back to an answer when
// the operation arrives again. Pure functions, used by Applier.
#pragma once

#include "cp/apply/execute.h"

namespace rift::cp {

wire::DedupOutcome to_outcome(std::uint64_t sequence, const Applied& result);
Applied replay(const wire::DedupOutcome& outcome);

}  // namespace rift::cp
