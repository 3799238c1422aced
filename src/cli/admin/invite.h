// `rift invite`: prints the token with which another machine joins.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

void add_invite(CLI::App& app, Context& context);

}  // namespace rift::cli
