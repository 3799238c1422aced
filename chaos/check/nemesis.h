// Finds the faults in a history that may come from another tool. Pure function.
#pragma once

#include <vector>

#include "chaos/check/sufficiency.h"

namespace rift::chaos::check {

// Returns the faults that requests must have met: all those of an experiment, or the first and the
// last of a foreign nemesis that met enough. Its names can only be guessed, and its last fault
// often begins as the load ends.
std::vector<FaultSpan> find_faults_to_meet(const History& history);

}  // namespace rift::chaos::check
