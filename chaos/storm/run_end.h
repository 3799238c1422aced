// The end of the runs that have a Mover.
#pragma once

#include "chaos/storm/faults/mover.h"
#include "chaos/storm/faults/storm.h"
#include "chaos/storm/loads/merge_load.h"
#include "chaos/storm/runner.h"

namespace rift::chaos::storm {

// Runs the world until the moves have ended and the replicas agree. `merges` may be null.
void await_rest(sim::Cluster& cluster, Mover& mover, MergeLoad* merges, const std::vector<std::string>& keyspaces,
                std::vector<std::string>& failures);
// Adds the figures of the run to those that `result` has.
void sum_up(sim::World& world, const Storm& storm, const check::History& history, RunResult& result);

}  // namespace rift::chaos::storm
