// Shows on a terminal what a verb is waiting for if that takes long. Any thread, but only one line
// at a time.
#pragma once

#include <string>
#include <thread>

#include "cli/common/output.h"

namespace rift::cli {

// Prints one line on stderr after two seconds and erases it when the object is destroyed, which
// must happen before anything else is printed. Prints nothing if stderr is no terminal or the
// output is JSON.
class WaitLine {
 public:
  WaitLine(Format format, const std::string& text);

 private:
  std::jthread thread_;  // shows the line, and erases it when asked to stop
};

// Returns the result of `ask`. If that takes long, the line says that `whom` has not answered yet.
template <class Ask>
auto wait_for(Format format, const std::string& whom, const Ask& ask) {
  const WaitLine line(format, "still waiting for a response from " + whom);
  return ask();
}

}  // namespace rift::cli
