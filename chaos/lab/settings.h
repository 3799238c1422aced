// What the lab's clients ask for: how often, and at which levels. Plain values.
#pragma once

#include "chaos/experiment/experiment.h"

namespace rift::chaos::lab {

using load::Levels;
using Settings = load::TrafficSettings;

// What the loads of an experiment ask for at this time.
Settings settings_at(const experiment::Experiment& experiment, Duration at);

}  // namespace rift::chaos::lab
