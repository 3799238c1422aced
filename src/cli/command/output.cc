#include "cli/command/output.h"

#include <sstream>

#include "base/printable.h"

namespace rift::cli {
namespace {

// An error may quote a file or its name. Only its line breaks may act on the terminal.
std::string printable_lines(const std::string& text) {
  std::string shown;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);)
    shown += (shown.empty() ? "" : "\n") + printable(line, line.size());
  return shown;
}

}  // namespace

Output::Output() = default;
Output::Output(Exit its_exit) : exit(its_exit) {}
Output::Output(const Failed& failed) : Output(refusal(failed.value())) {}
Output::Output(const Json& document) { json(document); }
Output::Output(const Output&) = default;
Output::Output(Output&&) noexcept = default;
Output& Output::operator=(Output&&) noexcept = default;
Output::~Output() = default;

Output& Output::text(std::string_view lines) { return add(Kind::text, lines); }
Output& Output::json(const Json& document) { return add(Kind::json, document.dump() + "\n"); }
Output& Output::json_text(std::string_view document) { return add(Kind::json, document); }

Output& Output::add(Kind kind, std::string_view bytes) {
  if (pieces_.empty() || pieces_.back().kind != kind) pieces_.push_back({.kind = kind, .bytes = {}});
  pieces_.back().bytes += bytes;
  return *this;
}

Output& Output::add_line(Kind kind, fmt::string_view format, fmt::format_args args) {
  return add(kind, fmt::vformat(format, args) + "\n");
}

Output refusal(const Error& error, std::string_view hint) {
  const Outcome outcome = outcome_of(error.code);
  Json document = {{"schema", "rift.error/1"},
                   {"outcome", to_string(outcome)},
                   {"code", to_string(error.code)},
                   {"why", error.detail}};
  Output output(exit_of(error));
  output.note("{}   {}", outcome_word(outcome), to_string(error.code));
  output.note("  why   {}", printable_lines(error.detail));
  if (!hint.empty()) {
    document.set("hint", hint);
    output.note("  hint  {}", hint);
  }
  output.json(document);
  return output;
}

Output usage_error(const Error& error, std::string_view hint) {
  Output output = refusal(error, hint);
  output.exit = Exit::usage;
  return output;
}

Exit exit_of(const Error& error) {
  if (error.code == Code::unreachable) return Exit::unreachable;
  return took_no_effect(error.code) ? Exit::not_done : Exit::unknown;
}

std::string_view outcome_word(Outcome outcome) {
  switch (outcome) {
    case Outcome::done:
      return "DONE";
    case Outcome::not_done:
      return "NOT DONE";
    case Outcome::unknown:
      return "UNKNOWN";
  }
  return "UNKNOWN";
}

std::string shell_word(const std::string& text) {
  constexpr std::string_view plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-./:,@%+=";
  if (!text.empty() && text.find_first_not_of(plain) == std::string::npos) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

}  // namespace rift::cli
