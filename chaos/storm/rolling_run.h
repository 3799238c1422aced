// A rolling run tests the rule of health/quorum.h. Amid faults, an operator stops a node whenever
// the rule allows it, and starts it with a later protocol version. While the node is down, each of
// its partitions must serve a write and a read at MAJORITY. Once the faults have ended, the rule
// must allow every node to stop. `rift sim --with rolling` runs it.
#pragma once

#include "chaos/storm/runner.h"

namespace rift::chaos::storm {

RunResult run_rolling(const RunOptions& options);

}  // namespace rift::chaos::storm
