// The user, as a running command sees them. A command returns its result as an Output. It needs the
// console only for what cannot wait until then: a stream of results, a question, or a sign of life.
// Cheap to copy. Main thread only, except where a function says otherwise.
#pragma once

#include <cstdint>
#include <string>
#include <thread>

#include "cli/command/output.h"
#include "cli/command/streams.h"

namespace rift::cli {

// raw: `get` prints the value and nothing else on stdout.
enum class Format : std::uint8_t { text, json, raw };

class Console {
 public:
  explicit Console(Format format) : format_(format) {}

  Format format() const { return format_; }
  bool is_json() const { return format_ == Format::json; }

  // Prints the parts of `output` that belong to the format, and returns its exit code.
  Exit print(const Output& output) const;
  // The same for stdout alone, and flushes it. After an error, the caller must return
  // lost_output(). Any thread, but only one at a time.
  Result<void> print_now(const Output& output) const;

  // Whether a person can answer on the terminal. Output other than text must also go there, not to
  // a program.
  bool can_ask() const;
  // Only "y" and "yes" mean yes. Precondition: can_ask().
  bool is_confirmed(const std::string& question) const;

  // Whether a line on stderr may be rewritten in place.
  bool shows_progress() const;

  // Returns the result of `ask`, which must print nothing. After two seconds, a terminal shows that
  // `whom` has not answered yet. Any thread, but only one at a time.
  auto wait_for(const std::string& whom, const auto& ask) const {
    const std::jthread line = show_while_waiting("still waiting for a response from " + whom);
    return ask();
  }
  // Shows `text` after two seconds. Destroying the result erases it, and must precede other output.
  std::jthread show_while_waiting(const std::string& text) const;

 private:
  Format format_;
};

}  // namespace rift::cli
