// The open RocksDB with what it needs, and how it is read: the waiting rows of the journal hide
// those of the tables. RocksEngine and its snapshots share the ownership.
#pragma once

#include <memory>
#include <vector>

#include "engine/disk_faults.h"
#include "engine/failure.h"
#include "engine/hooks.h"
#include "engine/journal.h"
#include "engine/room.h"
#include "engine/salvage.h"
#include "engine/store_directory.h"

namespace rocksdb {
class Cache;
class WalFilter;
}  // namespace rocksdb

namespace rift::engine {

struct Database final : env::Reader {
  Database(const Options& options, std::unique_ptr<StoreDirectory> taken);
  ~Database() override;
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override;
  Result<std::optional<Bytes>> reread(env::Table table, ByteView key) override;
  std::vector<env::Fetched> get_many(env::Table table, std::vector<std::string> keys) override;
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override;
  Result<void> replay_journal();
  // Leaves out blobs and waiting rows. `range` must have an end: here, RocksDB takes an empty
  // `last` for the first key.
  std::uint64_t about_row_bytes(env::Table table, const env::Range& range) const;
  std::uint64_t unflushed_bytes() const;

  rocksdb::ColumnFamilyHandle* family(env::Table table) const { return handles[1 + static_cast<std::size_t>(table)]; }
  rocksdb::ColumnFamilyHandle* journal_family() const { return handles.back(); }

  // Keep the order: each member is destroyed before those that it uses.
  const Thresholds thresholds;
  Paths paths;
  mutable ReadWatches watches;
  std::unique_ptr<StoreDirectory> directory;
  std::unique_ptr<DiskFaults> faults;  // null, except in experiments
  Room room;
  Failure failure;
  mutable Salvage salvage;  // reads report damage to it
  Hooks hooks;
  std::unique_ptr<rocksdb::WalFilter> replay_filter;  // RocksDB keeps a pointer to it
  std::shared_ptr<rocksdb::Cache> block_cache;
  std::unique_ptr<rocksdb::DB> db;
  // The default family, the tables by number, and the journal.
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  Journal journal;
  decltype(Options::is_read_once) is_read_once;
};

// Copies the waiting rows.
std::unique_ptr<env::Snapshot> pin_view(std::shared_ptr<const Database> database);

}  // namespace rift::engine
