// The group's log in the store. StoredLog reads it, for the Raft core and for recovery; LogWriter
// writes what the core has decided. Neither knows what is durable or committed. Reading checks the
// CRC and the index of every record. Used by CpReplica, on the shard's thread.
#pragma once

#include "cp/storage/space.h"
#include "raft/effects.h"
#include "raft/log.h"

namespace rift::cp {

// Valid during one verb of the replica; it sees what the Turn has written so far.
class StoredLog final : public raft::LogReader {
 public:
  StoredLog(Space space, Turn& turn) : space_(space), turn_(turn) {}

  Result<std::vector<raft::Entry>> read(LogIndex from, LogIndex to, std::size_t bytes_max) override;
  Result<std::optional<Term>> term(LogIndex index) override;
  Result<raft::ConfigAt> config(LogIndex index);  // precondition: the entry is a configuration
  // Reads a page of entries from `from` on. Empty: the log ends before `from`. A missing entry is
  // Code::corruption.
  Result<std::vector<raft::Entry>> page(LogIndex from, std::size_t bytes_max);

 private:
  Space space_;
  Turn& turn_;
};

// The indexes of the group's configurations, ascending: first that of the floor, then every
// configuration entry in the log. There may be several that a follower has not applied, because
// entries arrive before the news that they are committed.
using ConfigIndexes = std::vector<LogIndex>;

// The last entry that a compaction or a snapshot has removed, with the configuration in force
// there. Index 0: the log is complete.
using LogFloor = raft::SnapshotMeta;

class LogWriter {
 public:
  LogWriter(Space space, ConfigIndexes indexes, LogFloor floor)
      : space_(space), configs_(std::move(indexes)), floor_(std::move(floor)) {}

  // Writes to the Turn's batch. The order matters: an installed snapshot empties the log, a
  // truncation cuts its end, and the new entries follow.
  void write(const raft::Effects& effects, Turn& turn);
  // Removes the entries up to `last`. This batch or an earlier one must hold the state that they
  // produced: after a crash, the log may never begin after the state. Preconditions: `last` is
  // still in the log, and knows_config(last.index).
  Result<void> compact(const raft::LogPosition& last, Turn& turn);
  // True when the configuration in force at `index` is known.
  bool knows_config(LogIndex index) const { return !configs_.empty() && configs_.front() <= index; }

 private:
  void install(const raft::SnapshotMeta& meta, Turn& turn);
  void erase(const raft::Truncation& truncation, Turn& turn);
  void put_configs(Turn& turn) const;

  Space space_;
  ConfigIndexes configs_;
  LogFloor floor_;
};

void put_entry(Space space, const raft::Entry& entry, Turn& turn);
void put_hard_state(Space space, const raft::HardState& state, Turn& turn);
void put_config_indexes(Space space, const ConfigIndexes& indexes, Turn& turn);
void put_floor(Space space, const LogFloor& floor, Turn& turn);
Result<ConfigIndexes> read_config_indexes(Space space, Turn& turn);
// The newest configuration of the log or, if it has none, of the floor. Nothing: none is stored.
Result<std::optional<raft::ConfigAt>> newest_config(Space space, Turn& turn);
// The configuration in force at `index`, from the log or, if its entry was removed, from the
// floor. Nothing: unknown.
Result<std::optional<raft::ConfigAt>> config_at(Space space, LogIndex index, env::Reader& reader);

}  // namespace rift::cp
