// `rift chaos install`: fetches the programs that built-in recipes need. Main thread only.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

void add_install(CLI::App& chaos, Context& context);

}  // namespace rift::cli
