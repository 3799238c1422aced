// One segment of the RecordCache: a hash table of bounded size. When it is full, a hand goes round
// and evicts the records that were not used since it last came by (the CLOCK algorithm).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "env/storage.h"

namespace rift::node {

// Larger records would displace many small ones.
constexpr std::size_t cached_value_bytes_max = 64 * limits::kibi;
constexpr std::size_t record_overhead_bytes = 96;  // of its three blocks of memory

class ClockTable {
 public:
  struct Slot {
    std::uint64_t hash = 0;  // 0: the slot is free
    std::string key{};
    std::optional<Bytes> value{};  // nothing: the store has no such key
    bool is_used = false;

    std::size_t cost() const;
  };

  explicit ClockTable(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // The slot of this record, or the free one where it belongs. Both `hash` and `key` must match.
  Slot& find(std::uint64_t hash, ByteView key);
  void remember(std::uint64_t hash, ByteView key, std::optional<Bytes> value);
  void check_invariants() const;

 private:
  void forget(Slot& slot);
  void evict_one();

  std::size_t bytes_max_;
  std::vector<Slot> slots_ = std::vector<Slot>(2);  // a power of two, at most half of them taken
  std::size_t records_ = 0;
  std::size_t bytes_ = 0;  // of the records; the slots count towards bytes_max_ too
  std::size_t hand_ = 0;
};

}  // namespace rift::node
