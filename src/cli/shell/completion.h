// Completes a command line of `rift`: commands and flags from their descriptions, and the names of
// keyspaces, nodes and users from the cluster. The scripts for the shells and `rift shell` use it.
// Main thread only.
#pragma once

#include <string_view>

#include "cli/command/command.h"

namespace rift::cli {

// The scripts call `rift __complete WORD...`. It is no command: its words must not be parsed.
constexpr std::string_view complete_word = "__complete";

// `words` are those after "rift". The last one is being typed, and may be empty. Asks the cluster
// for half a second at most.
Words completions(const Command& program, const Words& words);

}  // namespace rift::cli
