#include "engine/settings.h"

#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>

#include "base/coding.h"
#include "engine/blobs.h"

namespace rift::engine {
namespace {

// All builds write the same format, whatever their RocksDB prefers. read_watch.cc relies on it.
rocksdb::BlockBasedTableOptions table_format() {
  rocksdb::BlockBasedTableOptions blocks;
  blocks.format_version = 5;
  blocks.checksum = rocksdb::kXXH3;
  return blocks;
}

}  // namespace

std::string encode(const Marker& marker) {
  std::string out;
  out.reserve(16);
  put_u64(out, marker.number);
  put_u64(out, marker.durable);
  return out;
}

std::optional<Marker> decode_marker(ByteView bytes) {
  KeyReader reader(bytes);
  const auto number = reader.u64();
  const auto durable = reader.u64();
  if (!number || !durable || !reader.rest().empty()) return std::nullopt;
  return Marker{.number = *number, .durable = *durable};
}

const char* table_name(env::Table table) {
  switch (table) {
    case env::Table::meta:
      return "meta";
    case env::Table::log:
      return "log";
    case env::Table::state_cp:
      return "state_cp";
    case env::Table::state_ap:
      return "state_ap";
    case env::Table::hint:
      return "hint";
    case env::Table::ledger:
      return "ledger";
  }
  return "?";
}

rocksdb::DBOptions database_options(const Options& options) {
  rocksdb::DBOptions db;
  db.create_if_missing = true;
  db.create_missing_column_families = true;
  db.paranoid_checks = true;
  db.max_open_files = options.open_files_max;
  db.max_total_wal_size = options.wal_bytes_max;
  db.max_background_jobs = 2;
  db.bytes_per_sync = limits::mebi;
  // The sync record needs a new hash of the manifest after each change.
  db.max_manifest_file_size = 4 * limits::mebi;
  db.allow_concurrent_memtable_write = false;  // one thread writes
  db.dump_malloc_stats = false;
  db.stats_dump_period_sec = 0;
  // Flush all families together, so that the marker in the tables holds for every table: the log
  // must then begin at the next batch or earlier. Atomic flushes may lose writes that bypass the
  // log, so every write must use it.
  db.atomic_flush = true;
  db.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  // The log of a killed process may hold batches that were never synced. Recovery writes them to
  // tables, which makes them durable before the first Turn.
  db.avoid_flush_during_recovery = false;
  db.avoid_flush_during_shutdown = true;
  // Nothing is retried on files that have failed (Failure). This does not concern a lack of space,
  // after which RocksDB resumes.
  db.max_bgerror_resume_count = 0;
  // Keep all three off. With SyncWAL, this version of RocksDB reports tracked logs as missing, and
  // with the other two it can lose column families.
  db.track_and_verify_wals_in_manifest = false;
  db.manual_wal_flush = false;
  db.recycle_log_file_num = 0;
  return db;
}

rocksdb::ColumnFamilyOptions default_family_options() {
  rocksdb::ColumnFamilyOptions family;
  family.write_buffer_size = 16 * limits::mebi;
  family.max_write_buffer_number = 8;
  family.compression = rocksdb::kNoCompression;
  family.level_compaction_dynamic_level_bytes = false;
  rocksdb::BlockBasedTableOptions blocks = table_format();
  blocks.no_block_cache = true;  // only a start reads these families
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(blocks));
  return family;
}

rocksdb::ColumnFamilyOptions journal_options(const Options& options) {
  rocksdb::ColumnFamilyOptions family = default_family_options();
  family.write_buffer_size = options.memtable_bytes;
  return family;
}

rocksdb::ColumnFamilyOptions family_options(const Options& options, env::Table table,
                                            const std::shared_ptr<void>& cache) {
  const bool is_state = table == env::Table::state_cp || table == env::Table::state_ap;
  rocksdb::ColumnFamilyOptions family;
  family.write_buffer_size = table == env::Table::log ? options.log_memtable_bytes : options.memtable_bytes;
  family.max_bytes_for_level_base = options.level_bytes;
  // The default since RocksDB 8.4 is true. hooks.cc expects level 0 to be merged into level 1.
  family.level_compaction_dynamic_level_bytes = false;
  family.target_file_size_base = options.level_bytes / 4;
  // These limits are far above normal operation. When a slow flush or compaction reaches them,
  // pressure() reports it.
  family.max_write_buffer_number = 8;
  family.level0_slowdown_writes_trigger = 40;
  family.level0_stop_writes_trigger = 60;
  family.soft_pending_compaction_bytes_limit = std::uint64_t{256} * 1024 * limits::mebi;
  family.hard_pending_compaction_bytes_limit = std::uint64_t{512} * 1024 * limits::mebi;
  family.compression = is_state ? rocksdb::kLZ4Compression : rocksdb::kNoCompression;
  // Do not set memtable_insert_with_hint_prefix_extractor. With range erases, it corrupts the skip
  // list (https://github.com/facebook/rocksdb/pull/12558).
  if (is_state) {
    family.memtable_whole_key_filtering = true;
    family.memtable_prefix_bloom_size_ratio = 0.01;
  }
  family.enable_blob_files = is_state || table == env::Table::log;  // see blobs.h
  family.table_properties_collector_factories.push_back(make_blob_counter());
  family.min_blob_size = options.thresholds.blob_bytes_min;
  family.blob_file_size = options.memtable_bytes;
  family.blob_compression_type = family.compression;
  family.blob_cache = std::static_pointer_cast<rocksdb::Cache>(cache);
  rocksdb::BlockBasedTableOptions blocks = table_format();
  blocks.block_cache = std::static_pointer_cast<rocksdb::Cache>(cache);
  blocks.block_size = options.thresholds.block_bytes;
  if (is_state) blocks.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(blocks));
  return family;
}

std::shared_ptr<void> make_block_cache(const Options& options) {
  return rocksdb::NewLRUCache(options.block_cache_bytes);
}

}  // namespace rift::engine
