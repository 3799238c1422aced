#include "cp/apply/deleted_ranges.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/limits.h"

namespace rift::cp {
namespace {

// A shorter run is cheap to read. A longer one is split, so that a put makes only a part unknown.
constexpr std::size_t run_tombstones_min = 64;
constexpr std::size_t run_tombstones_max = 1024;
// Enough for all deletes of a full history, if they form long runs.
constexpr std::size_t deleted_ranges_bytes_max = limits::mebi;
constexpr std::size_t deleted_range_overhead_bytes = 96;

}  // namespace

env::Range DeletedRanges::first_unknown(env::Range range) const {
  for (auto it = first_by_end_.upper_bound(range.first); it != first_by_end_.end() && range.first < range.last; ++it) {
    const auto& [end, first] = *it;
    if (first > range.first) return {.first = range.first, .last = std::min(range.last, first)};
    range.first = end;
  }
  return range;
}

void DeletedRanges::forget(ByteView key) {
  const auto range = first_by_end_.upper_bound(key);
  if (range != first_by_end_.end() && range->second <= key) drop(range);
}

// Replaces the ranges that lie within it, and stops at those that reach into it.
void DeletedRanges::add(env::Range range) {
  auto known = first_by_end_.upper_bound(range.first);
  if (known != first_by_end_.end() && known->second < range.first) range.first = (known++)->first;
  while (known != first_by_end_.end() && known->first <= range.last) drop(known++);
  if (known != first_by_end_.end()) range.last = std::min(range.last, known->second);
  if (range.first >= range.last || bytes_ >= deleted_ranges_bytes_max) return;
  bytes_ += range.first.size() + range.last.size() + deleted_range_overhead_bytes;
  const bool is_new = first_by_end_.emplace(std::move(range.last), std::move(range.first)).second;
  ASSERT(is_new);
}

void DeletedRanges::drop(Ranges::const_iterator range) {
  bytes_ -= range->first.size() + range->second.size() + deleted_range_overhead_bytes;
  first_by_end_.erase(range);
}

void DeletedRanges::Finder::pass(const std::string& key, bool is_deleted) {
  if (!is_deleted || tombstones_ == run_tombstones_max) end_before(key);
  if (!is_deleted) return;
  if (tombstones_++ == 0) first_ = key;
}

void DeletedRanges::Finder::end_before(const std::string& key) {
  if (std::exchange(tombstones_, 0) >= run_tombstones_min) ranges_.add({.first = first_, .last = key});
}

}  // namespace rift::cp
