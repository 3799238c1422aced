// `rift chaos doctor`: which faults this machine can do, where, and whether it is fit to judge a
// cluster. Main thread only.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

Exit doctor(const Context& context);

}  // namespace rift::cli
