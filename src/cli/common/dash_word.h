// Lets a key or value begin with a dash, as in `rift put --ks bank host -http=8080`. Without this
// the parser would read the help flag -h there. Main thread only.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace rift::cli {

// Returns the command line with a mark on each word that can only be a key or value. The parser
// does not interpret it, and the verb gets it unmarked. Call this after `app` has all options.
std::vector<std::string> mark_values(CLI::App& app, const std::vector<std::string>& words);

// The words that the verb could not use, quoted and without marks: "'-k', '--lvel'".
std::string unexpected_words(const CLI::App& verb);

// Advice for the case that one of `words` was meant as a key or value; empty if none seems to be.
std::string dash_advice(const CLI::App& verb, const std::vector<std::string>& words);

// Adds a note about `--` to the help of every verb that has --ks.
void explain_dashes(CLI::App& app);

}  // namespace rift::cli
