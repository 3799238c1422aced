// Flags that mean the same in many commands. Main thread only.
#pragma once

#include <string>

#include "base/units.h"
#include "cli/command/command.h"
#include "pairs/text_options.h"

namespace rift::cli {

// The required --ks, which RIFT_KEYSPACE can supply.
Flag& add_keyspace(Command& command, std::string& keyspace);
// -c,--level. An empty `help` gives the usual one.
Flag& add_level(Command& command, std::string& level, std::string_view help = {});
// Makes a flag for a level accept "quorum" and any letter case.
Flag& as_level(Flag& flag);
Flag& add_ttl(Command& command, std::string& ttl, std::string_view help);
// Adds --file, --encoding and --exact.
void add_text_options(Command& command, pairs::TextOptions& options, std::string_view file_help);

// For Flag::checked_by().
Result<void> is_duration(const std::string& text);
Result<void> is_lifetime(const std::string& text);

// The level for a value of --level; empty means the keyspace's default.
Result<Level> level_of(const std::string& text);

}  // namespace rift::cli
