// `rift chaos doctor`: which faults this machine can do, where, and whether it is fit to judge a
// cluster. Main thread only.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

// The named stores must be installed. Without names, it only lists the built-in ones.
Exit doctor(const Context& context, const std::vector<std::string>& stores);

}  // namespace rift::cli
