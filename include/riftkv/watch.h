// A watch reports the changes of a range of a cp keyspace, without gaps or duplicates, even if
// nodes fail. The changes of one key are in order; different partitions are unordered.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "riftkv/answer.h"

namespace riftkv {

namespace detail {
struct Watching;
}

struct Change {
  enum class Kind : std::uint8_t { put, deleted, expired };
  Kind kind = Kind::put;
  Item item{};  // the key after the change
};

std::string_view to_string(Change::Kind kind);

struct Changes {
  std::vector<Change> events{};
  // The position after these events. Store it with their effects, and pass it as
  // WatchOptions::position after a restart.
  std::string position{};

  auto begin() const { return events.begin(); }
  auto end() const { return events.end(); }
};

// Ends when its last copy is destroyed. One call of next() at a time.
class Watch {
 public:
  // Returns the next changes as soon as there are any. If nothing changes within `wait`, the
  // answer is done, without events. If it is not done, the watch is over: `compacted` means that
  // the history is gone, so read the state again and watch from now.
  Answer<Changes> next(Duration wait = Duration::max()) const { return async_next(wait).wait(); }
  Call<Changes> async_next(Duration wait = Duration::max()) const;
  // The position after the last next(), or the starting position.
  std::string position() const;

 private:
  friend struct detail::Access;
  explicit Watch(std::shared_ptr<detail::Watching> state) : state_(std::move(state)) {}
  std::shared_ptr<detail::Watching> state_;
};

}  // namespace riftkv
