// The ambushes of ap writes. Each creates the one situation in which a certain protocol mistake
// would show, or does nothing if the state of the cluster does not allow it. Other faults reach
// these situations once in thousands of seeds. tests/sim/README.md lists the mistakes.
#pragma once

#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

void orphan_a_write(Toolbox& tools);
void stop_with_hints(Toolbox& tools);
void write_twins(Toolbox& tools);
void lose_copies(Toolbox& tools);
void lose_the_only_copy(Toolbox& tools);

}  // namespace rift::chaos::storm
