// The disk keys of the hint rows for one target, as long as they are few. They spare HintBook a
// scan, which is slow: the store steps over deleted rows until it has compacted them. When the keys
// become too many, they are dropped until a scan from the first row to the last gathers them again.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/limits.h"

namespace rift::ap {

class RowNames {
 public:
  // Call when there are no rows.
  void clear() { become(State::complete); }
  // Call when a scan of all rows begins. Add each row that it finds, then call gathered().
  void gather() { become(State::gathering); }
  void gathered() {
    if (state_ == State::gathering) state_ = State::complete;
  }
  void add(const std::string& row) {
    if (state_ == State::unknown || !names_.insert(row).second) return;
    bytes_ += row.size();
    if (bytes_ > bytes_max) become(State::unknown);
  }
  void remove(const std::string& row) {
    if (names_.erase(row) > 0) bytes_ -= row.size();
  }
  bool are_complete() const { return state_ == State::complete; }
  const std::set<std::string>& all() const { return names_; }

 private:
  static constexpr std::size_t bytes_max = 64 * limits::kibi;
  enum class State : std::uint8_t { complete, gathering, unknown };
  void become(State state) {
    state_ = state;
    names_.clear();
    bytes_ = 0;
  }

  State state_ = State::complete;
  std::set<std::string> names_;
  std::size_t bytes_ = 0;
};

}  // namespace rift::ap
