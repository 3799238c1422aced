// The event stream of the page (server-sent events): the newest scene. A reader that falls behind
// skips scenes, so it costs no memory. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/mutex.h"

namespace rift::chaos::lab {

class Feed {
 public:
  using Cursor = std::uint64_t;  // the last scene that a reader has got; at first 0

  void publish(std::string scene);  // one line
  // Waits for something new, and returns it as text for the stream. Nothing after close().
  std::optional<std::string> next(Cursor& cursor);
  void close();

 private:
  Mutex mutex_;  // one thread publishes, and each reader has its own
  CondVar changed_;
  std::string scene_ GUARDED_BY(mutex_);
  std::uint64_t scenes_ GUARDED_BY(mutex_) = 0;
  bool is_closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace rift::chaos::lab
