// The free space of the store's disk, and the part that is reserved for the store's own work.
// RocksDB needs space to flush memtables, and to merge tables before it deletes the old ones. A
// store that fills the disk completely can neither write nor start, and deletes free nothing.
// Callable from any thread, except look().
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/ballast.h"
#include "engine/disk_faults.h"
#include "engine/engine.h"

namespace rift::engine {

// Scales memtables, log and levels to the size of the disk. With the defaults, the store's own
// work would fill a small disk.
Options fit_to_disk(Options options, std::uint64_t capacity);
std::uint64_t disk_capacity(const std::string& directory);

class Room {
 public:
  // `faults` may be null.
  Room(std::string directory, const Options& options, const DiskFaults* faults);

  // The space that this store can use: free space and its own reserved space.
  std::uint64_t free() const;
  // With less free space than this, pressure() is disk_full, and the replicas refuse puts. By
  // default, it covers the store's writes and the largest compaction that can run now.
  std::uint64_t reserve() const { return fixed_reserve_.value_or(write_bytes_ + compaction_bytes_); }
  // The part of reserve() for the log and the next flush. Compactions do not use it.
  std::uint64_t flush_reserve() const { return flush_reserve_; }
  void set_largest_compaction(std::uint64_t bytes) { compaction_bytes_ = bytes; }

  struct Load {
    std::uint64_t unflushed = 0;  // what the next flush must write
    std::uint64_t coming = 0;     // size of the next batch
    bool is_idle = false;         // little was written since the last look
  };
  // Adjusts the reserved space. The shard's thread calls this at intervals and before a large
  // write. Returns how many more bytes the store can accept, including `coming`, and still flush
  // everything, also after a restart.
  std::uint64_t look(const Load& load);
  // Called when a write of the store finds no space: gives it reserved space. False if none is
  // left. Only the log gets the last of it: a flush can wait for space, and the log cannot.
  enum class Writer : std::uint8_t { log, other };
  bool make_way(std::uint64_t bytes, Writer writer);
  // Whether a new log could take these bytes, even if others take all free space meanwhile.
  bool has_space_for_log(std::uint64_t bytes) const;

  static constexpr std::uint64_t log_step = limits::mebi;  // the log grows by many small writes

 private:
  const std::string directory_;
  const DiskFaults* const faults_;
  const std::uint64_t write_bytes_;
  const std::optional<std::uint64_t> fixed_reserve_;
  std::atomic<std::uint64_t> compaction_bytes_{0};
  std::atomic<std::uint64_t> flush_reserve_{0};
  Ballast ballast_;
};

}  // namespace rift::engine
