// Finds drawn steps that could have no effect, such as packet loss on a link that is cut. Pure.
#pragma once

#include "chaos/experiment/experiment.h"

namespace rift::chaos::search {

// Whether the other steps leave one of them nothing to act on, for any choice of the leader.
bool has_hidden_step(const experiment::Experiment& experiment);

}  // namespace rift::chaos::search
