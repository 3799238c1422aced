// The configurations of the search (search.h), and the set that keeps only the useful ones.
// Internal to chaos/check.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

namespace rift::chaos::check {

// A restriction on what may still happen. Operations are numbered in the order of invocation.
using Mark = std::uint32_t;
// The operation must still take effect.
constexpr Mark due(std::uint32_t operation) { return operation << 2; }
// It has taken effect, and cannot do so again.
constexpr Mark spent(std::uint32_t operation) { return operation << 2 | 1; }
constexpr Mark spent_unknown(std::uint32_t operation) { return operation << 2 | 3; }
constexpr bool is_of_unknown(Mark mark) { return (mark & 2) != 0; }
constexpr std::uint32_t operation_of(Mark mark) { return mark >> 2; }

// The result of one order of the operations so far. A configuration can do all that another one
// with the same state and more marks can do: it dominates the other one.
struct Configuration {
  std::int64_t state = 0;
  std::vector<Mark> marks{};  // ascending
  bool is_observed = true;    // false: no response has needed the last change of the state yet

  bool has(Mark mark) const { return std::ranges::binary_search(marks, mark); }
  void put(Mark mark) { marks.insert(std::ranges::lower_bound(marks, mark), mark); }
};

// What one run of the search does with more configurations than it may keep. If it drops some, it
// can still prove that an order exists. If it merges them into one that dominates them, it can
// still prove that none exists.
struct Approximation {
  enum class Excess : std::uint8_t { drop, merge };
  Excess excess = Excess::drop;
  // How many configurations may differ only in the unknown operations that they have spent.
  std::size_t width = 1;
};

struct SearchCost {
  std::uint64_t steps = 0;
  std::uint64_t bytes = 0;  // for the current response
  bool is_exact = true;     // this run has dropped or merged nothing
};

class Configurations {
 public:
  Configurations(Approximation approximation, SearchCost& cost) : approximation_(approximation), cost_(cost) {}

  // Returns the configuration as it was stored, valid until the next call; or null if it adds
  // nothing.
  const Configuration* add(Configuration configuration);
  std::vector<Configuration> take();  // in order of their states

 private:
  struct Entry {
    explicit Entry(Configuration from);
    Configuration configuration;
    std::uint64_t signature = 0;  // one bit for each mark, to rule out most subsets at once
    std::uint64_t family = 0;     // a hash of the marks of known operations
    std::size_t weight = 0;       // the larger, the less promising
  };
  bool dominates(const Entry& a, const Entry& b);
  // Returns the entry that must make room for `entry`, or null if there is room.
  Entry* find_excess(std::vector<Entry>& entries, const Entry& entry) const;

  Approximation approximation_;
  SearchCost& cost_;
  std::map<std::int64_t, std::vector<Entry>> by_state_;
};

}  // namespace rift::chaos::check
