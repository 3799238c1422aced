// LogMeter: measures the applied entries that a group's log still holds, and decides when and how
// far to compact it. CpReplica owns it and does the compaction, on the shard's thread.
#pragma once

#include <cstdint>
#include <deque>

#include "base/ids.h"
#include "base/limits.h"

namespace rift::cp {

struct CompactionLimits {
  std::size_t bytes_max = 8 * limits::mebi;  // of applied payload; above it, compaction leaves half
  std::uint64_t entries_max = 50'000;
  // An active peer that lags holds the log back up to this multiple of the limits above. The
  // receiver of a snapshot holds it back up to hold_bytes_max, or up to the size of the state
  // that is sent if the disk has room: sending that state again would cost more.
  std::uint64_t patience = 4;
  std::size_t hold_bytes_max = 256 * limits::mebi;
  std::uint64_t hold_entries_max = 4'000'000;
};

// Limits of the change history that serves watches. A log entry compacts what exceeds them.
struct HistoryLimits {
  std::uint64_t revisions_max = 100'000;
  std::uint64_t bytes_max = 64 * limits::mebi;
  // From this size on, the history and the key's row share one copy of a value (large_values.h).
  std::size_t large_value_bytes_min = 32 * limits::kibi;
  // Whether a full disk discards history within the limits above, to free deleted large values.
  bool yields_to_full_disk = true;
};

class LogMeter {
 public:
  // The log begins after `floor`. After a restart, the sizes of the entries up to `applied` are
  // unknown and count as zero.
  LogMeter(CompactionLimits limits, LogIndex floor, LogIndex applied);

  void applied(LogIndex index, std::size_t bytes);  // call in index order
  void dropped(LogIndex up_to);                     // call after each compaction

  bool is_due() const;
  // The last entry that compaction may drop; the floor if there is none. Half of the limits stays,
  // for followers that lag a little.
  LogIndex excess() const;
  // The same while a learner that is to become a voter needs the log behind a snapshot of that
  // size. More of the log stays, because sending the snapshot again would cost as much.
  LogIndex excess_for_newcomer(std::uint64_t state_bytes) const;
  // True while an active peer that lags may hold the log back.
  bool is_patient() const;
  // True while a snapshot of that size, or its receiver, may hold the log back.
  bool may_hold(std::uint64_t state_bytes) const;

  std::uint64_t entries() const { return applied_ - floor_; }
  std::size_t bytes() const { return bytes_; }

 private:
  LogIndex excess_over(std::uint64_t bytes_max, std::uint64_t entries_max) const;

  struct Piece {  // consecutive applied entries, measured and dropped together
    LogIndex last{};
    std::size_t bytes = 0;
  };

  CompactionLimits limits_;
  LogIndex floor_;
  LogIndex applied_;
  std::deque<Piece> pieces_;  // oldest first; each grows to a small part of a limit
  std::size_t bytes_ = 0;
};

}  // namespace rift::cp
