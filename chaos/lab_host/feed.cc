#include "chaos/lab_host/feed.h"

#include <fmt/core.h>

namespace rift::chaos::lab {
namespace {

constexpr std::size_t events_max = 100;

}  // namespace

void Feed::publish(std::string scene, const std::string& state) {
  const Lock lock(mutex_);
  scene_ = std::move(scene);
  ++scenes_;
  if (events_.empty() || events_.back() != state) {
    if (events_.size() == events_max) events_.pop_front();
    events_.push_back(state);
    ++last_event_;
  }
  changed_.notify_all();
}

std::optional<std::string> Feed::next(Cursor& cursor) {
  const Lock lock(mutex_);
  while (!is_closed_ && cursor.scene == scenes_) changed_.wait(mutex_);
  if (is_closed_) return std::nullopt;
  std::string text;
  std::uint64_t id = last_event_ - events_.size();
  for (const std::string& event : events_) {
    if (++id > cursor.event.value_or(last_event_ - 1))
      text += fmt::format("id: {}\nevent: state\ndata: {}\n\n", id, event);
  }
  cursor = {.scene = scenes_, .event = last_event_};
  return text + fmt::format("event: scene\ndata: {}\n\n", scene_);
}

void Feed::close() {
  const Lock lock(mutex_);
  is_closed_ = true;
  changed_.notify_all();
}

}  // namespace rift::chaos::lab
