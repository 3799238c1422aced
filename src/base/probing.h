// Hash tables with open addressing and linear probing. std::unordered_map follows two more pointers
// for each look-up, and most of them miss the processor's cache.
//
// A table is a vector of slots. Its size is a power of two, and at least one slot is free. A slot
// has a member `hash`, which is 0 if the slot is free.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

namespace rift {

// Returns the position of the slot that has `hash` and `matches`, or of the free one for it.
template <class Slot>
std::size_t probe_slots(const std::vector<Slot>& slots, std::uint64_t hash, auto matches) {
  const std::size_t mask = slots.size() - 1;
  for (auto at = static_cast<std::size_t>(hash & mask);; at = (at + 1) & mask) {
    if (slots[at].hash == 0 || (slots[at].hash == hash && matches(slots[at]))) return at;
  }
}

// Closes the gap with later slots that a probe would no longer reach (Knuth, algorithm 6.4 R).
template <class Slot>
void free_slot(std::vector<Slot>& slots, std::size_t gap) {
  const std::size_t mask = slots.size() - 1;
  for (std::size_t at = (gap + 1) & mask; slots[at].hash != 0; at = (at + 1) & mask) {
    const bool is_probed_through_gap = ((at - slots[at].hash) & mask) >= ((at - gap) & mask);
    if (is_probed_through_gap) slots[std::exchange(gap, at)] = std::move(slots[at]);
  }
  (void)std::exchange(slots[gap], {});  // an assignment would keep the memory of a string
}

template <class Slot>
void double_slots(std::vector<Slot>& slots) {
  for (Slot& slot : std::exchange(slots, std::vector<Slot>(2 * slots.size()))) {
    if (slot.hash == 0) continue;
    const std::size_t at = probe_slots(slots, slot.hash, [](const Slot&) { return false; });
    slots[at] = std::move(slot);
  }
}

}  // namespace rift
