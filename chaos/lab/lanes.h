// What the clients of each node were told in each keyspace: second by second over the last minute,
// with one explained example for each second, and as totals. Has no clock. Single-threaded.
#pragma once

#include <array>
#include <functional>
#include <map>

#include "chaos/lab/why.h"

namespace rift::chaos::lab {

constexpr std::int64_t lane_seconds = 60;
constexpr std::int64_t second_of(Time time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

struct Totals {
  std::array<std::uint64_t, mark_count> counts{};
  std::uint64_t operator[](Mark mark) const { return counts[static_cast<std::size_t>(mark)]; }
};

class Lanes {
 public:
  using Row = std::pair<std::string, NodeId>;  // keyspace and node
  // `explain` is called only if this becomes the example of its second.
  void add(const Row& row, Time at, Mark mark, const std::function<Why()>& explain);
  void reset_totals();

  Totals totals(const Row& row) const;
  // The worst answer of that second; nothing if no request ended in it.
  std::optional<Mark> mark(const Row& row, std::int64_t second) const;
  bool has_loss(const Row& row, std::int64_t second) const;  // of a write that ended in it
  // Null if there is none. Without a second: the newest example of the worst mark in the totals.
  const Why* example(const Row& row, std::optional<std::int64_t> second) const;

 private:
  struct Cell {
    std::int64_t second = -1;
    Mark mark = Mark::answered;
    Why example{};
    Mark told = Mark::answered;  // the worst mark but `lost`
  };
  struct Strip {
    std::array<Cell, lane_seconds> cells{};  // by the second, round and round
    Totals totals;
    std::optional<Cell> worst;
  };
  const Cell* find(const Row& row, std::int64_t second) const;

  std::map<Row, Strip> strips_;
};

}  // namespace rift::chaos::lab
