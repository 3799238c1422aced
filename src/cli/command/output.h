// What a command returns: text for people, a JSON document for programs, and an exit code. The
// console prints the one that the user has asked for. In text, the outcome comes first, then why,
// then what to try. JSON has a `schema` field, and 64-bit numbers as strings. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include "base/outcome.h"
#include "base/result.h"
#include "cli/command/json.h"

namespace rift::cli {

// The exit codes of `rift` (docs/reference/errors.md). `usage` also stands for lost output,
// an error of a test run itself, and a benchmark above its limit. `rift lock` also returns any exit
// code of its command.
enum class Exit : int { done = 0, usage = 1, not_done = 2, unknown = 3, violation = 4, unreachable = 5 };

class Output {
 public:
  Output();
  Output(Exit its_exit);         // nothing to print
  Output(const Failed& failed);  // a refusal without a hint, so that TRY works in a command
  explicit Output(const Json& document);
  Output(const Output&);
  Output(Output&&) noexcept;
  Output& operator=(Output&&) noexcept;
  ~Output();

  // Adds to stdout, in text format. line() adds the line break.
  Output& text(std::string_view lines);
  template <class... Args>
  Output& line(fmt::format_string<Args...> format, Args&&... args) {
    return add_line(Kind::text, format, fmt::make_format_args(args...));
  }
  // Adds a line to stderr, in text format.
  template <class... Args>
  Output& note(fmt::format_string<Args...> format, Args&&... args) {
    return add_line(Kind::note, format, fmt::make_format_args(args...));
  }
  // Adds a line to stderr, in every format.
  template <class... Args>
  Output& warn(fmt::format_string<Args...> format, Args&&... args) {
    return add_line(Kind::warning, format, fmt::make_format_args(args...));
  }
  // Adds to stdout, in JSON format. A document that is already text must end in a line break.
  Output& json(const Json& document);
  Output& json_text(std::string_view document);

  Exit exit = Exit::done;

 private:
  friend class Console;

  enum class Kind : std::uint8_t { text, note, warning, json };
  struct Piece {
    Kind kind = Kind::text;
    std::string bytes;
  };

  Output& add(Kind kind, std::string_view bytes);
  Output& add_line(Kind kind, fmt::string_view format, fmt::format_args args);

  std::vector<Piece> pieces_;  // in the order in which a terminal shows them
};

// "NOT DONE   code", why and the hint; in JSON, a document with the schema rift.error/1.
Output refusal(const Error& error, std::string_view hint = {});
// The same with Exit::usage, for an argument that the parser could not judge.
Output usage_error(const Error& error, std::string_view hint = {});

Exit exit_of(const Error& error);
std::string_view outcome_word(Outcome outcome);  // "NOT DONE"

// For the commands that we print: quotes `text` if a shell needs that to read it as one word.
std::string shell_word(const std::string& text);

}  // namespace rift::cli
