// `rift inspect`: one key as each of its owners stores it, with the hints that are pending for it.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

void add_inspect(CLI::App& app, Context& context);

}  // namespace rift::cli
