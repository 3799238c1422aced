// `rift why-leader`: the last elections of a group, as each node remembers them.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

void add_why_leader(CLI::App& app, Context& context);

}  // namespace rift::cli
