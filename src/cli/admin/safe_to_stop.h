#pragma once

#include "cli/commands.h"

namespace rift::cli {

// Adds `safe-to-stop` and `caught-up` to `rift members`.
void add_restart_checks(CLI::App& members, Context& context);

}  // namespace rift::cli
