// Turns a step into what a system injects, and into what histories and reports say of it. The two
// differ if the experiment has services. Pure.
#pragma once

#include "chaos/experiment/experiment.h"

namespace rift::chaos::experiment {

struct Injection {
  // May name instances. An instance that the step does not name shares the network faults of the
  // clients, and those of its node.
  fault::Fault applied;
  fault::Fault shown;  // names only nodes
};

// `known` has only nodes. Errors: as in fault::resolve().
Result<std::vector<Injection>> injections_of(const Step& step, const Experiment& experiment, fault::Facts known,
                                             Rng& rng);

// Adds the instances that share a network fault of nodes.
fault::Fault with_instances(fault::Fault fault, const Experiment& experiment);

}  // namespace rift::chaos::experiment
