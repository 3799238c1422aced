// A run of `rift sim --with regions`: two or three distant regions under the storm and the Mover.
// Clients use the regional levels, follower reads and max_staleness.
#pragma once

#include "chaos/storm/runner.h"

namespace rift::chaos::storm {

RunResult run_regional(const RunOptions& options);

}  // namespace rift::chaos::storm
