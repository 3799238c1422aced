// The flushes, compactions and measurements with which the Reclaimer frees space. The calls block,
// and run on the reclaimer's thread. A table that could not be salvaged is never compacted.
#pragma once

#include <atomic>
#include <vector>

#include "engine/blobs.h"
#include "engine/database.h"
#include "engine/garbage.h"

namespace rocksdb {
struct CompactRangeOptions;
}  // namespace rocksdb

namespace rift::engine {

// Both ends are included. An empty `last` means the end of the table.
struct KeySpan {
  std::string first{};
  std::string last{};
};

class Compactor {
 public:
  // Setting `is_cancelled` ends a running compaction.
  Compactor(Database& database, std::atomic<bool>& is_cancelled) : database_(database), is_cancelled_(is_cancelled) {}

  // Flushes all tables, which frees the write-ahead log, and compacts the journal.
  Result<void> flush();
  // RocksDB may move a file down as it is, with its deleted rows. `rewrite` removes those too.
  enum class LastLevel : std::uint8_t { keep, rewrite };
  Result<void> compact(env::Table table, const KeySpan& span, LastLevel last_level);
  // Joins the spans that share a file, and cuts long ones, so that no compaction needs much space.
  std::vector<KeySpan> plan(env::Table table, std::vector<KeySpan> spans) const;
  // Copies the live values out of the oldest blob files. Returns their number; 0: not due.
  Result<std::size_t> collect_blobs(env::Table table, BlobEffort effort);
  std::uint64_t blob_files(env::Table table) const;

  Garbage::Choice choose(const Garbage& garbage) const;
  bool has_snapshots() const;

 private:
  Result<void> run(rocksdb::CompactRangeOptions options, rocksdb::ColumnFamilyHandle* family, const KeySpan& span);

  Database& database_;
  std::atomic<bool>& is_cancelled_;
};

}  // namespace rift::engine
