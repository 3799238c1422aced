// Completes a command line of `rift`: verbs and options from the parser, and the names of
// keyspaces, nodes and users from the cluster. The scripts for the shells and `rift shell` use it.
// Main thread only.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace CLI {
class App;
}

namespace rift::cli {

// The scripts call `rift __complete WORD...`. It is no verb: its words must not be parsed.
constexpr std::string_view complete_word = "__complete";

// `words` are those after "rift". The last one is being typed, and may be empty. Asks the cluster
// for half a second at most.
std::vector<std::string> completions(const CLI::App& app, const std::vector<std::string>& words);
int print_completions(const CLI::App& app, const std::vector<std::string>& words);

// `shell` is bash, zsh or fish.
std::string_view completion_script(std::string_view shell);

}  // namespace rift::cli
