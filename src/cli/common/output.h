// What every verb of `rift` prints, and its exit code. The outcome comes first, then why, then what
// to try. Text is for people. JSON, with a `schema` field and 64-bit numbers as strings, is for
// programs. Main thread only, except where a function says otherwise.
#pragma once

#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/ids.h"
#include "base/result.h"
#include "kv/request.h"

namespace rift::cli {

// The exit codes of `rift` (docs/reference/errors.md). `usage` also stands for lost output,
// an error of a test run itself, and a benchmark above its limit. `rift lock` also returns any exit
// code of its command.
enum class Exit : int { done = 0, usage = 1, not_done = 2, unknown = 3, violation = 4, unreachable = 5 };

// raw: `get` prints the value and nothing else on stdout.
enum class Format : std::uint8_t { text, json, raw };

// The exit code of a reply, or of an error that was found without one.
Exit exit_of(const Response& response);
Exit exit_of(const Error& error);

// How to print a reply. `verb` decides the form of the text and names the JSON schema: "get" gives
// rift.get/1.
struct Show {
  Format format = Format::text;
  std::string_view verb;
  Duration took{};
  bool with_token = false;           // of a read: print its token on stderr (text)
  bool with_hlc = false;             // of a write: print its timestamp (text)
  bool keys_only = false;            // of a scan: print no values (text)
  bool is_next_page = false;         // of a scan: do not repeat the note on staleness
  std::string_view value_file = {};  // of a read: the file that has the value (text)
  bool has_max_staleness = false;    // the user has asked for a read that may be stale
};
// Prints the reply on stdout, or a failure in text format on stderr, and returns its exit code.
Exit show_response(const Show& show, const std::string& key, const Response& response);
// Print one line for each change that a watch reports, and for its progress (JSON only), as
// rift.event/1. Return an error if the line is incomplete. Any thread, but only one at a time.
Result<void> show_event(Format format, PartitionId partition, const Event& event);
Result<void> show_progress(Format format, PartitionId partition, Revision revision);

// Prints "NOT DONE  code  why" and `hint`; in JSON, an object with schema rift.error/1.
Exit show_error(Format format, const Error& error, std::string_view hint = {});

std::string json_text(const std::string& value);  // quoted and escaped

bool is_terminal(int fd);
// Call this before printing a secret. If stdout is a file, it gets mode 600.
void make_output_private();
// Writes a result to stdout. If that fails, end_output() reports it at the end
// (cli/common/printed.h).
void put_out(const std::string& text);
template <class... Args>
void write_out(fmt::format_string<Args...> format, Args&&... args) {
  put_out(fmt::format(format, std::forward<Args>(args)...));
}
// Writes and flushes text for a person. Ignores errors: the terminal may have closed. Any thread.
void say(std::FILE* stream, const std::string& text);
// Writes to stderr in the same way.
template <class... Args>
void tell(fmt::format_string<Args...> format, Args&&... args) {
  say(stderr, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace rift::cli
