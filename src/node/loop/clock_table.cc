#include "node/loop/clock_table.h"

#include <utility>

#include "base/probing.h"

namespace rift::node {
namespace {

// The hand jumps, so that evictions spread over the table: otherwise one end of it would fill up,
// and look-ups there would be slow. The step is odd, so the hand reaches every slot.
constexpr std::size_t hand_step = 0x9e3779b1;

}  // namespace

std::size_t ClockTable::Slot::cost() const { return key.size() + (value ? value->size() : 0) + record_overhead_bytes; }

ClockTable::Slot& ClockTable::find(std::uint64_t hash, ByteView key) {
  return slots_[probe_slots(slots_, hash, [&](const Slot& slot) { return slot.key == key; })];
}

void ClockTable::remember(std::uint64_t hash, ByteView key, std::optional<Bytes> value) {
  if (2 * records_ >= slots_.size()) {
    const bool may_grow = bytes_ + 2 * slots_.size() * sizeof(Slot) <= bytes_max_;
    may_grow ? double_slots(slots_) : evict_one();
  }
  Slot& slot = find(hash, key);
  if (value && value->size() > cached_value_bytes_max) {
    if (slot.hash != 0) forget(slot);
    return;
  }
  if (slot.hash == 0) {
    slot = {.hash = hash, .key = std::string(key)};
    ++records_;
  } else {
    bytes_ -= slot.cost();
    slot.is_used = true;
  }
  // A slice would keep its whole buffer in memory.
  slot.value = value && !value->is_whole() ? Bytes(value->view()) : std::move(value);
  bytes_ += slot.cost();
  while (records_ > 0 && bytes_ + slots_.size() * sizeof(Slot) > bytes_max_) evict_one();
}

void ClockTable::forget(Slot& slot) {
  bytes_ -= slot.cost();
  --records_;
  free_slot(slots_, static_cast<std::size_t>(&slot - slots_.data()));
}

void ClockTable::evict_one() {
  while (true) {
    hand_ = (hand_ + hand_step) & (slots_.size() - 1);
    Slot& slot = slots_[hand_];
    if (slot.hash != 0 && !std::exchange(slot.is_used, false)) return forget(slot);
  }
}

void ClockTable::check_invariants() const {
  ASSERT(2 * records_ <= slots_.size());
  ASSERT(bytes_ >= records_ * record_overhead_bytes);
  ASSERT(records_ > 0 || bytes_ == 0);
  ASSERT(bytes_ <= bytes_max_);
}

}  // namespace rift::node
