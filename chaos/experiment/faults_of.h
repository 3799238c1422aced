// Turns a step into the faults that it means at this moment, with nodes in place of roles.
#pragma once

#include <vector>

#include "chaos/experiment/experiment.h"

namespace rift::chaos::experiment {

// A step that adds a member gets NodeId(): the caller numbers the new node. Errors: those of
// fault::resolve().
Result<std::vector<fault::Fault>> faults_of(const Step& step, const fault::Facts& known, Rng& rng);

}  // namespace rift::chaos::experiment
