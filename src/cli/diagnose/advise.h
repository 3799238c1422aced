// `rift advise`: what reads at each level cost and risk.
#pragma once

#include "cli/commands.h"

namespace rift::cli {

void add_advise(CLI::App& app, Context& context);

}  // namespace rift::cli
