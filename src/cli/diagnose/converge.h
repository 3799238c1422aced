// `rift converge`: waits until all copies of a keyspace agree.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

void add_converge(CLI::App& app, Context& context);

}  // namespace rift::cli
