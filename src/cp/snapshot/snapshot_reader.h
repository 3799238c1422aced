// SnapshotReader: reads the state of a partition, chunk by chunk, from a pinned view of the store.
// It returns whole records (large_values.h). SnapshotSender owns it, on the shard's thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/limits.h"
#include "cp/storage/space.h"
#include "wire/cp_messages.h"

namespace rift::cp {

struct SnapshotLimits {
  // A larger record travels alone. Writes wait while a chunk is read.
  std::size_t chunk_bytes = limits::entry_bytes_soft / 4;
  // A receiver syncs after this many bytes, so that no sync keeps others waiting for long.
  std::size_t unsynced_bytes_max = limits::mebi;
  std::size_t chunk_records_max = 4096;
  // The time between two chunks while the log grows slowly; the leader serves others in between.
  Duration chunk_interval = std::chrono::microseconds(250);
  // The time after which an unanswered offer or pull is sent again.
  Duration repeat = std::chrono::milliseconds(500);
  // The sender gives up after this time without a pull, the receiver after three times as long
  // without a new chunk.
  Duration patience = std::chrono::seconds(5);
  // The time without progress after which a transfer ends: while the view is pinned, the store
  // cannot drop old versions.
  Duration stall_max = std::chrono::seconds(30);

  // The most that is sent but not known to be on the receiver's disk. A receiver keeps early
  // chunks up to this size, plus one log entry.
  std::size_t ahead_bytes_max() const { return 8 * unsynced_bytes_max; }
  // The most that the leader sends at once to outrun its log.
  std::size_t burst_bytes_max() const { return 2 * unsynced_bytes_max; }
};

// Describes the state in one consistent view: index, term, log time and configuration of its
// applied record. Nothing: no state is stored, or its configuration is unknown.
Result<std::optional<raft::SnapshotMeta>> describe_state(Space space, env::Reader& view);

// Extends the checksum over a snapshot's records, which covers each key and value in order.
std::uint64_t add_to_sum(std::uint64_t sum, const wire::StateRecord& record);

class SnapshotReader {
 public:
  // Where a chunk begins.
  struct Position {
    std::string first;         // the first key
    std::uint64_t sum = 0;     // of all records before it
    std::uint64_t offset = 0;  // their size in bytes
  };

  SnapshotReader(Space space, std::shared_ptr<env::Snapshot> view, const SnapshotLimits& limits);

  // Returns the next chunk, without its id and number.
  Result<wire::SnapshotChunk> next();
  void go_to(Position position);
  void restart();
  const Position& position() const { return position_; }
  bool is_at_end() const { return is_at_end_; }
  std::uint64_t state_bytes() const;  // an estimate of the store

 private:
  Space space_;
  SnapshotLimits limits_;
  std::shared_ptr<env::Snapshot> view_;
  env::Range state_;
  Position position_;
  bool is_at_end_ = false;
};

}  // namespace rift::cp
