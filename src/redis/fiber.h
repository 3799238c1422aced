// A function with a stack of its own, which can pause at any depth of calls. It runs on the thread
// that resumes it. A coroutine of Lua 5.1 could not pause inside pcall(), sort() or a command.
#pragma once

#include <memory>

#include "base/task.h"

namespace rift::redis {

class Fiber {
 public:
  explicit Fiber(Task body);
  // The fiber must not be suspended, because the objects on its stack would leak.
  ~Fiber();

  // Runs the body until it suspends or ends. Without memory for a stack, the body never runs.
  void resume();
  // Only the body may call it.
  void suspend();
  bool is_suspended() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::redis
