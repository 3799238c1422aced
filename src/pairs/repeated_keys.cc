#include "pairs/repeated_keys.h"

#include <algorithm>

#include "base/hash.h"

namespace rift::pairs {

RepeatedKeys::RepeatedKeys(const Options& options)
    : passes_(options.rows / (options.pass_rows_max + 1) + 1), slots_(options.rows / passes_ * 3 / 2 + 64) {}

bool RepeatedKeys::begin_pass() {
  if (passes_begun_ == passes_) return false;
  ++passes_begun_;
  std::ranges::fill(slots_, std::uint64_t{0});
  used_ = 0;
  return true;
}

void RepeatedKeys::add(std::string_view key, std::uint64_t line) {
  const std::uint64_t hash = std::max<std::uint64_t>(xxh3_64(key), 1);
  if (hash % passes_ != passes_begun_ - 1) return;
  std::size_t at = hash / passes_ % slots_.size();
  while (slots_[at] != 0 && slots_[at] != hash) at = (at + 1) % slots_.size();
  if (slots_[at] == hash) {
    if (repeats_.rows++ > 0 && repeats_.first_line < line) return;
    repeats_.first_line = line;
    repeats_.first_key = key;
  } else if (used_ < slots_.size() * 9 / 10) {  // the file may have grown since it was counted
    slots_[at] = hash;
    ++used_;
  }
}

}  // namespace rift::pairs
