// The ambushes of two-phase commit. A transaction lasts for milliseconds, so other faults rarely
// strike between its phases.
#pragma once

#include "chaos/storm/faults/cp_ambushes.h"
#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

// Strikes when the next message of some phase arrives.
void ambush_a_transaction(Toolbox& tools, const ElectionDuel& duel);

}  // namespace rift::chaos::storm
