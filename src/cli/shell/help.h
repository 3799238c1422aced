// The layout of `--help`. CLI11's own layout differs between its versions, and recent ones reflow
// the examples.
#pragma once

#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace rift::cli {

// Call this before the verbs are added: they inherit it.
void use_own_help(CLI::App& app);

// The verbs and options that the help shows. An empty group hides one.
std::vector<const CLI::App*> shown_verbs(const CLI::App& app);
std::vector<const CLI::Option*> shown_options(const CLI::App& app);

}  // namespace rift::cli
