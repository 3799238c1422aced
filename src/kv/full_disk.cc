#include "kv/full_disk.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift {
namespace {

constexpr std::uint64_t room_for_votes = 3 * limits::mebi / 2;

}  // namespace

// A batch takes twice its size, in the log and in a table.
std::size_t room_for_peers(const env::Space& disk) {
  if (disk.reserve_bytes == 0) return full_disk_batch_bytes_max;  // not known
  const std::uint64_t left = disk.free_bytes / 2;
  return std::min<std::uint64_t>(full_disk_batch_bytes_max, left - std::min(left, room_for_votes));
}

std::string describe_full_disk(NodeId node, const env::Space& space) {
  if (space.reserve_bytes == 0) return fmt::format("the disk of {} is full", to_string(node));
  return fmt::format("the disk of {} is full: {} MiB are free, and {} MiB are reserved for the storage engine",
                     to_string(node), space.free_bytes / limits::mebi, space.reserve_bytes / limits::mebi);
}

}  // namespace rift
