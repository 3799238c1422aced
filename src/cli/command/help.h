// The text of `--help`, from the description of a command. CLI11's own layout differs between its
// versions, and recent ones reflow the examples.
#pragma once

#include <string>

#include "cli/command/command.h"

namespace rift::cli {

std::string help_page(const Command& command);
std::string help_pages(const Command& command);  // also those of all commands below it

// The lines below the flags: details and example, without a final line break.
std::string help_footer(const Command& command);

}  // namespace rift::cli
