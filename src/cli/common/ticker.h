// Shows the progress of a wait that polls: one line on stderr, which appears after two seconds, is
// rewritten in place and disappears with the object. Only on a terminal. Main thread only.
#pragma once

#include <unistd.h>

#include <chrono>
#include <string>

#include "cli/command/streams.h"

namespace rift::cli {

class Ticker {
 public:
  Ticker() = default;
  ~Ticker() {
    if (has_shown_) say(stderr, clear_line);
  }
  Ticker(const Ticker&) = delete;
  Ticker& operator=(const Ticker&) = delete;

  void show(const std::string& text) {
    if (!is_terminal(STDERR_FILENO) || std::chrono::steady_clock::now() - since_ < quiet_for) return;
    has_shown_ = true;
    say(stderr, clear_line + text.substr(0, columns_max));
  }

 private:
  static constexpr auto quiet_for = std::chrono::seconds(2);
  static constexpr const char* clear_line = "\r\x1b[K";
  static constexpr std::size_t columns_max = 79;  // a line that wraps cannot be rewritten

  std::chrono::steady_clock::time_point since_ = std::chrono::steady_clock::now();
  bool has_shown_ = false;
};

}  // namespace rift::cli
