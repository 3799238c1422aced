// The size of the largest write batch that a disk takes. The store takes a batch as a whole, so one
// that never fits would block all later writes of the node, including deletes.
#pragma once

#include <algorithm>

#include "base/limits.h"
#include "env/storage.h"

namespace rift::env {

// A full disk still takes this much, from the space that the store has reserved for its log.
constexpr std::uint64_t batch_room_min = 3 * limits::mebi;

// Each byte goes to the log and to a table. The rest is for the store's own files.
constexpr std::uint64_t free_bytes_for_batch(std::uint64_t bytes) { return 2 * bytes + 16 * limits::mebi; }

// The store may have to flush before a batch of this size fits.
inline std::uint64_t batch_room(const Space& disk) {
  if (disk == Space{}) return UINT64_MAX;
  return (std::max(disk.free_bytes, free_bytes_for_batch(batch_room_min)) - free_bytes_for_batch(0)) / 2;
}

}  // namespace rift::env
