// `rift init`: makes this machine the first node of a secured cluster.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

void add_init(CLI::App& app, Context& context);

}  // namespace rift::cli
