// Parses a command line by the descriptions of the commands. This is the only user of CLI11. Main
// thread only.
#pragma once

#include <optional>

#include "cli/command/command.h"

namespace rift::cli {

// What a command line asks for.
struct Parsed {
  const Command* command = nullptr;  // the last one that it names, whose options are now set
  Format format = Format::text;
  std::optional<BuiltIn> asked{};  // the help or the version, instead of a run
  std::optional<UsageError> error{};
};

// `words` follow "rift", and name the commands by their real names (names.h).
Parsed parse_command_line(Command& program, const Words& words);

}  // namespace rift::cli
