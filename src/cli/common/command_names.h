// Finds the command that a user means: accepts aliases and any letter case, and suggests a command
// for an unknown name. The parser sees only the real names. Main thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace rift::cli {

// The subcommand of `parent` that has `word` as its name or alias; null if there is none.
const CLI::App* find_command(const CLI::App& parent, const std::string& word);

// The other name of `command`; empty if it has none.
std::string alias_of(const CLI::App& command);

// Such as "rift cluster up".
std::string command_of(const CLI::App& command);

// Returns the command line with the real names of its commands. `help X` becomes `X --help`.
std::vector<std::string> with_real_names(const CLI::App& app, std::vector<std::string> words);

struct UsageError {
  std::string why;
  std::string hint;
};
// Returns an error unless `words` begin with a complete command or ask for help. The parser would
// skip an unknown name, and read `rift user add` as `rift add`.
std::optional<UsageError> check_command_names(const CLI::App& app, const std::vector<std::string>& words);

}  // namespace rift::cli
