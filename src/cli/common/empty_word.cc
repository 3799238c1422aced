#include "cli/common/empty_word.h"

#include <cstring>

#include <CLI/CLI.hpp>

namespace rift::cli {

void refuse_empty(CLI::Option* option, const std::string& otherwise) {
  const auto refusal = [otherwise](const std::string& text) {
    return text.empty() ? "the value is empty: is a variable not set? Omitting the argument means " + otherwise
                        : std::string();
  };
  option->check(CLI::Validator(refusal, ""));
}

bool can_ask(Format format) { return is_terminal(0) && is_terminal(2) && (format == Format::text || is_terminal(1)); }

bool is_confirmed(const std::string& question) {
  say(stderr, question + " [y/N] ");
  char answer[16] = {};
  if (std::fgets(answer, sizeof answer, stdin) == nullptr) say(stderr, "\n");
  return std::strcmp(answer, "y\n") == 0 || std::strcmp(answer, "yes\n") == 0;
}

}  // namespace rift::cli
