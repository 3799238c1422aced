// `rift sim --seeds`: simulates a storm of faults for each seed, and reports the results. Main
// thread only.
#pragma once

#include <string>

#include "chaos/runner/storms.h"
#include "cli/command/console.h"

namespace rift::cli {

// `storm` is the value of --storm, for the commands that repeat a seed.
Output sim_seeds(const chaos::runner::Storms& storms, const std::string& storm, const Console& console);
Output tally_output(const chaos::runner::StormTally& tally, const chaos::runner::Storms& storms,
                    const std::string& storm);

}  // namespace rift::cli
