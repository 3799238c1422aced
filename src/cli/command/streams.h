// Standard output and standard error. If stdout cannot be written, for example on a full disk, the
// exit code says so. A closed pipe ends the program, as it ends any other (SIGPIPE). Main thread
// only, except where a function says otherwise.
#pragma once

#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "cli/command/output.h"

namespace rift::cli {

// Writes to stdout. If that fails, end_output() reports it.
void put_out(const std::string& text);
// Writes what put_out() has buffered. end_output() reports a failure.
void flush_out();
// Writes and flushes. After an error, the caller must call lost_output() and return its exit code:
// end_output() does not know of this error. Any thread, but only one at a time.
Result<void> put_out_now(const std::string& text);

// The program calls this once, after the command has ended. Returns `exit`, but never success if
// output was lost, except by put_out_now().
Exit end_output(Exit exit);
// Reports on stderr that output was lost, and why. Returns the exit code for it.
Exit lost_output(std::string_view why);

// Writes and flushes text for a person. Ignores errors: the terminal may have closed. Any thread.
void say(std::FILE* stream, const std::string& text);
// Writes to stderr in the same way.
template <class... Args>
void tell(fmt::format_string<Args...> format, Args&&... args) {
  say(stderr, fmt::format(format, std::forward<Args>(args)...));
}

bool is_terminal(int fd);
// Stored text must not send escape sequences to a terminal. A pipe or a file gets the exact bytes.
std::string for_stdout(std::string_view text);
// Call this before printing a secret. If stdout is a file, it gets mode 600.
void make_output_private();

}  // namespace rift::cli
