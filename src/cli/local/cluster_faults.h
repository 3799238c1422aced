// `rift cluster clock|disk|power-loss`: the faults inside the nodes of a local cluster that runs
// with `rift cluster up --faults`. Main thread only.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

void add_cluster_faults(CLI::App& cluster, Context& context);

}  // namespace rift::cli
