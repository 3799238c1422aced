// The sizes and times at which the engine changes its way of working. Nodes use the defaults. Tests
// set them low, so that a short run crosses all of them.
#pragma once

#include <chrono>
#include <cstddef>

#include "base/limits.h"

namespace rift::engine {

struct Thresholds {
  // A waiting row (journal.h) is written twice. For a larger one, that costs more than the skip
  // list.
  std::size_t waiting_row_bytes_max = limits::kibi;
  // Beyond this, the write-back tables no longer fit into the processor's caches.
  std::size_t waiting_rows_max = 32 * limits::kibi;
  std::size_t bypassed_rows = 2 * limits::mebi;
  std::size_t blob_bytes_min = 32 * limits::kibi;
  std::size_t block_bytes = 4 * limits::kibi;
  std::size_t get_many_bytes_soft = limits::mebi;
  // An iterator keeps the files that it reads from being deleted. A snapshot renews its iterator
  // after this many bytes.
  std::size_t iterator_bytes_max = 64 * limits::mebi;
  // Less garbage is left to RocksDB's own compactions (garbage.h).
  std::size_t garbage_bytes_min = 4 * limits::mebi;
  std::chrono::milliseconds garbage_check_interval{5000};
};

}  // namespace rift::engine
