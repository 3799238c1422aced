// Lets a key or value begin with a dash, as in `rift put --ks bank host -http=8080`. Without this
// the parser would read the help flag -h there. Main thread only.
#pragma once

#include <string>

#include "cli/command/command.h"

namespace rift::cli {

// Returns the command line with a mark on each word that can only be a key or value, so that the
// parser does not interpret it.
Words mark_values(const Command& program, const Words& words);
std::string without_mark(const std::string& word);

// Advice for the case that one of `words` was meant as a key or value; empty if none seems to be.
std::string dash_advice(const Command& command, const Words& words);

}  // namespace rift::cli
