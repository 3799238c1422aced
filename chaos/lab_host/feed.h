// The event stream of the page (server-sent events): the newest scene, and the changes of state
// with their ids. A reader that falls behind skips scenes, so it costs no memory. Any thread.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "base/mutex.h"

namespace rift::chaos::lab {

class Feed {
 public:
  // What one reader has got so far.
  struct Cursor {
    std::uint64_t scene = 0;
    std::optional<std::uint64_t> event{};  // nothing: begin with the newest
  };

  // Both are one line. `state` becomes an event if it has changed.
  void publish(std::string scene, const std::string& state);
  // Waits for something new, and returns it as text for the stream. Nothing after close().
  std::optional<std::string> next(Cursor& cursor);
  void close();

 private:
  Mutex mutex_;  // one thread publishes, and each reader has its own
  CondVar changed_;
  std::string scene_ GUARDED_BY(mutex_);
  std::uint64_t scenes_ GUARDED_BY(mutex_) = 0;
  std::deque<std::string> events_ GUARDED_BY(mutex_);  // the last ones
  std::uint64_t last_event_ GUARDED_BY(mutex_) = 0;
  bool is_closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace rift::chaos::lab
