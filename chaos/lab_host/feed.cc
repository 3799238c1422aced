#include "chaos/lab_host/feed.h"

#include <fmt/core.h>

namespace rift::chaos::lab {

void Feed::publish(std::string scene) {
  const Lock lock(mutex_);
  scene_ = std::move(scene);
  ++scenes_;
  changed_.notify_all();
}

std::optional<std::string> Feed::next(Cursor& cursor) {
  const Lock lock(mutex_);
  while (!is_closed_ && cursor == scenes_) changed_.wait(mutex_);
  if (is_closed_) return std::nullopt;
  cursor = scenes_;
  return fmt::format("event: scene\ndata: {}\n\n", scene_);
}

void Feed::close() {
  const Lock lock(mutex_);
  is_closed_ = true;
  changed_.notify_all();
}

}  // namespace rift::chaos::lab
