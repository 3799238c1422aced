// Guards against unset script variables, which reach a flag as an empty word, and asks the user
// before a verb deletes much. Main thread only.
#pragma once

#include <string>

#include "cli/common/output.h"

namespace CLI {
class Option;
}

namespace rift::cli {

// Refuses an empty value for `option`, which would otherwise count as absent and mean `otherwise`.
void refuse_empty(CLI::Option* option, const std::string& otherwise);

// Whether a verb may call is_confirmed(): a person can answer on the terminal, and any output other
// than text also goes there, not to a program.
bool can_ask(Format format);
// Asks on the terminal and waits. Only "y" and "yes" mean yes.
bool is_confirmed(const std::string& question);

}  // namespace rift::cli
