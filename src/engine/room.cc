#include "engine/room.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <limits>

#include "env/batch_room.h"

namespace rift::engine {
namespace {

constexpr std::uint64_t memtables_per_disk = 64;
constexpr std::size_t memtable_bytes_min = 4 * limits::mebi;
// What the file system needs to note where a file's new blocks are.
constexpr std::uint64_t metadata_bytes = 64 * limits::kibi;
constexpr std::uint64_t new_log_bytes = Room::log_step + metadata_bytes;
// Only logs get the last of the reserved space.
constexpr std::uint64_t last_bytes = 2 * new_log_bytes;
// Beside its tables, a flush or a start writes a manifest and some small files, and must leave the
// last bytes.
constexpr std::uint64_t small_files_bytes = 2 * limits::mebi + last_bytes;
// A full store still accepts deletes. This is the space for their log until the next flush.
constexpr std::uint64_t log_bytes = 6 * limits::mebi;
constexpr std::uint64_t ballast_step = limits::mebi;

std::uint64_t difference(std::uint64_t a, std::uint64_t b) { return a > b ? a - b : 0; }

std::uint64_t free_on_disk(const std::string& directory) {
  struct statvfs info {};
  if (::statvfs(directory.c_str(), &info) != 0) return std::numeric_limits<std::uint64_t>::max() / 2;
  return static_cast<std::uint64_t>(info.f_bavail) * info.f_frsize;
}

// Covers two flushes of the large memtables: those of the log and of the two states. A leader knows
// only whether a follower's disk is full, so a disk that is not must also take a write that changes
// the most pages. A tiny disk cannot spare that much.
std::uint64_t reserve_for_writes(const Options& options, std::uint64_t capacity) {
  const std::uint64_t flush = options.log_memtable_bytes + 2 * options.memtable_bytes;
  const std::uint64_t widest = env::free_bytes_for_batch(limits::bulk_page_bytes_max + 4 * limits::bulk_bytes_max);
  return std::max(2 * flush, std::min(widest, capacity / 8 * 3));
}

}  // namespace

Options fit_to_disk(Options options, std::uint64_t capacity) {
  const std::size_t share = std::max<std::size_t>(capacity / memtables_per_disk, memtable_bytes_min);
  options.log_memtable_bytes = std::min(options.log_memtable_bytes, share);
  options.memtable_bytes = std::min(options.memtable_bytes, share);
  options.journal_bytes = std::min(options.journal_bytes, options.memtable_bytes / 2);
  options.wal_bytes_max = std::min(options.wal_bytes_max, 4 * share);
  options.level_bytes = std::min(options.level_bytes, 4 * share);
  return options;
}

Room::Room(std::string directory, const Options& options, const DiskFaults* faults)
    : directory_(std::move(directory)),
      faults_(faults),
      write_bytes_(reserve_for_writes(options, disk_capacity(directory_))),
      fixed_reserve_(options.disk_reserve_bytes),
      ballast_(directory_ + "/reserved_space") {}

// If the free space cannot be read, the disk counts as empty. If it is full after all, a write
// will fail.
std::uint64_t Room::free() const {
  const std::uint64_t on_disk = free_on_disk(directory_);
  return (faults_ != nullptr ? std::min(on_disk, faults_->free_bytes()) : on_disk) + ballast_.size();
}

// The result is halved, because each byte is written twice: to the log and later to a table.
std::uint64_t Room::look(const Load& load) {
  // Reserve space for the next batch too: a compaction could take the free space while the batch
  // is written.
  const std::uint64_t wanted = std::min(load.unflushed + 2 * load.coming + small_files_bytes + log_bytes, reserve());
  flush_reserve_ = wanted;
  const std::uint64_t free_bytes = free();
  const std::uint64_t held = ballast_.size();
  if (held < wanted) {
    ballast_.grow_to(std::min(wanted + ballast_step, difference(free_bytes, ballast_step)));
  } else if ((held > wanted + 2 * ballast_step && free_bytes < reserve()) || (held > 2 * wanted && load.is_idle)) {
    ballast_.give(held - wanted);  // for compactions, or because the writes have ended
  }
  // Other stores on the disk count the same free space. If it is short, this store can rely only
  // on what it has reserved.
  const bool is_sure = ballast_.size() >= wanted || !ballast_.can_hold();
  return difference(is_sure ? free_bytes : ballast_.size(), std::min(load.unflushed + small_files_bytes, reserve())) /
         2;
}

bool Room::make_way(std::uint64_t bytes, Writer writer) {
  // Before the first look() the store is being opened, which cannot wait for space either.
  const bool gets_all = writer == Writer::log || flush_reserve_ == 0;
  return ballast_.give(bytes + metadata_bytes, gets_all ? 0 : last_bytes);
}

bool Room::has_space_for_log(std::uint64_t bytes) const {
  return (ballast_.can_hold() ? ballast_.size() : free()) >= bytes + new_log_bytes;
}

std::uint64_t disk_capacity(const std::string& directory) {
  struct statvfs info {};
  if (::statvfs(directory.c_str(), &info) != 0) return std::numeric_limits<std::uint64_t>::max();
  return static_cast<std::uint64_t>(info.f_blocks) * info.f_frsize;
}

}  // namespace rift::engine
