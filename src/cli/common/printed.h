// Makes sure that lost output is noticed. If stdout cannot be written, for example on a full disk,
// the exit code says so. A closed pipe ends the program, as it ends any other (SIGPIPE). Main
// thread only, except print_now().
#pragma once

#include <string>
#include <string_view>

#include "cli/common/output.h"

namespace rift::cli {

// Writes and flushes text to stdout. After an error, the caller must call lost_output() and return
// its exit code: end_output() does not know of this error. Any thread, but only one at a time.
Result<void> print_now(const std::string& text);

// The program calls this once, after the verb has ended. Returns `exit`, but never success if
// output was lost, except by print_now().
Exit end_output(Exit exit);

// Reports on stderr that output was lost, and why. Returns the exit code for it.
Exit lost_output(std::string_view why);

}  // namespace rift::cli
