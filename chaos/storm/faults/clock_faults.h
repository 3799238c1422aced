// The faults of a storm that make wall clocks wrong.
#pragma once

#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

void step_wall_clock(Toolbox& tools);
void jump_wall_clock(Toolbox& tools);

// Only with Extra::far_clocks. Each returns false if the state of the cluster does not allow it.
bool jump_by_a_day(Toolbox& tools);
bool boot_in_1970(Toolbox& tools);

}  // namespace rift::chaos::storm
