// Chooses the keys whose replicas a system compares after the heal (chaos/check/convergence.h).
#pragma once

#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"

namespace rift::chaos::experiment {

// A few keys that no workload writes after `heal`: registers, or else the last carts before it.
// `spec` must be an element of experiment.keyspaces.
std::vector<std::string> resting_keys(const Experiment& experiment, const topology::KeyspaceSpec& spec, Time heal);

}  // namespace rift::chaos::experiment
