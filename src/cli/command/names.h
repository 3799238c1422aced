// Finds the command that a user means: accepts aliases and any letter case, and suggests a command
// for an unknown name. The parser sees only the real names. Main thread only.
#pragma once

#include <optional>
#include <string>

#include "cli/command/command.h"

namespace rift::cli {

// Whether `typed` begins `name`, or has nearly the same letters in any order.
bool may_be_typo(std::string typed, std::string name);

// The subcommand of `parent` that has `word` as its name or alias; null if there is none.
const Command* find_command(const Command& parent, const std::string& word);

// The other name of `command`; empty if it has none.
std::string alias_of(const Command& command);

// Returns the command line with the real names of its commands. `help X` becomes `X --help`.
Words with_real_names(const Command& program, Words words);

// Returns an error unless `words` begin with a complete command or ask for help. The parser would
// skip an unknown name, and read `rift user add` as `rift add`.
std::optional<UsageError> check_command_names(const Command& program, const Words& words);

}  // namespace rift::cli
