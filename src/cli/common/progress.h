// Shows the progress of a long run on stderr: one line that appears after two seconds, is rewritten
// in place and disappears at the end. Only on a terminal, and only for text output.
#pragma once

#include <functional>
#include <string>
#include <thread>

#include "base/mutex.h"
#include "cli/command/console.h"

namespace rift::cli {

class Progress {
 public:
  // Calls `line` about twice a second, on a separate thread, for the text to show. `line` may lock
  // a mutex that other threads hold while they call tell().
  Progress(const Console& console, std::function<std::string()> line);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Prints lines that stay on stderr, also without a terminal. Any thread.
  void tell(const std::string& text);

 private:
  void run(const std::stop_token& stop);

  std::function<std::string()> line_;
  Mutex mutex_;  // one thread writes at a time
  bool is_shown_ GUARDED_BY(mutex_) = false;
  std::jthread thread_;  // not started if no progress is shown
};

// Replaces the leading "rift" of a command with the name by which this program was called:
// "./build/rift demo --auto".
std::string as_typed(const std::string& command);

}  // namespace rift::cli
