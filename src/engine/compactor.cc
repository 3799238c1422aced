#include "engine/compactor.h"

#include <rocksdb/db.h>

#include <algorithm>

namespace rift::engine {
namespace {

constexpr std::uint64_t files_per_compaction_max = 8;

Result<void> result_of(const rocksdb::Status& status, const std::string& what) {
  if (status.IsNoSpace()) return fail(Code::disk_full, "not enough free space for " + what);
  if (!status.ok())
    return fail(status.IsCorruption() ? Code::corruption : Code::io, what + " failed: " + status.ToString());
  return {};
}

rocksdb::ColumnFamilyMetaData metadata_of(const Database& database, env::Table table) {
  rocksdb::ColumnFamilyMetaData stored;
  database.db->GetColumnFamilyMetaData(database.family(table), &stored);
  return stored;
}

}  // namespace

Result<void> Compactor::flush() {
  if (database_.hooks.is_suspended()) return fail(Code::disk_full, "not enough free space for a flush");
  // Flush even if writers stall meanwhile. Waiting for a better moment could take forever on a
  // full disk, and would delay the shutdown.
  rocksdb::FlushOptions options;
  options.allow_write_stall = true;
  // Flush all families: a log file can be deleted only when none of them needs it.
  TRY(result_of(database_.db->Flush(options, database_.handles), "a flush"));
  // The journal has few live records, or none. The tables matter more, so a failure is no obstacle.
  std::ignore = run({}, database_.journal_family(), {});
  return {};
}

Result<void> Compactor::compact(env::Table table, const KeySpan& span, LastLevel last_level) {
  rocksdb::CompactRangeOptions options;
  if (last_level == LastLevel::rewrite)
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  return run(options, database_.family(table), span);
}

Result<void> Compactor::run(rocksdb::CompactRangeOptions options, rocksdb::ColumnFamilyHandle* family,
                            const KeySpan& span) {
  if (database_.db->GetOptions(family).disable_auto_compactions)
    return fail(Code::corruption, "table " + family->GetName() + " is corrupt, and could not be salvaged");
  options.canceled = &is_cancelled_;
  options.allow_write_stall = true;
  options.exclusive_manual_compaction = false;
  const rocksdb::Slice first(span.first);
  const rocksdb::Slice last(span.last);
  database_.hooks.set_reclaiming(true);
  const auto status =
      database_.db->CompactRange(options, family, first.empty() ? nullptr : &first, last.empty() ? nullptr : &last);
  database_.hooks.set_reclaiming(false);
  return result_of(status, "a compaction");
}

std::vector<KeySpan> Compactor::plan(env::Table table, std::vector<KeySpan> spans) const {
  std::vector<std::string> starts;  // of the files
  for (const auto& level : metadata_of(database_, table).levels) {
    for (const auto& file : level.files) starts.push_back(file.smallestkey);
  }
  std::ranges::sort(starts);
  const auto file_after = [&](const std::string& key) { return std::ranges::upper_bound(starts, key); };
  std::ranges::sort(spans, {}, &KeySpan::first);
  std::vector<KeySpan> pieces;
  for (const KeySpan& span : spans) {
    if (pieces.empty() || file_after(pieces.back().last) < file_after(span.first)) pieces.push_back(span);
    const std::string last = span.last.empty() ? span.last : std::max(pieces.back().last, span.last);
    const auto end = last.empty() ? starts.end() : file_after(last);
    while (end - file_after(pieces.back().first) > std::ptrdiff_t{files_per_compaction_max}) {
      const std::string& cut = file_after(pieces.back().first)[files_per_compaction_max];
      pieces.back().last = cut;
      pieces.push_back({.first = cut});
    }
    pieces.back().last = last;
    if (last.empty()) break;
  }
  return pieces;
}

std::uint64_t Compactor::blob_files(env::Table table) const {
  std::uint64_t files = 0;
  database_.db->GetIntProperty(database_.family(table), rocksdb::DB::Properties::kNumBlobFiles, &files);
  return files;
}

Result<std::size_t> Compactor::collect_blobs(env::Table table, BlobEffort effort) {
  if (database_.hooks.is_suspended()) return 0U;
  rocksdb::ColumnFamilyMetaData stored = metadata_of(database_, table);
  std::ranges::sort(stored.blob_files, {}, &rocksdb::BlobMetaData::blob_file_number);
  std::vector<BlobFile> files;
  files.reserve(stored.blob_files.size());
  for (const auto& file : stored.blob_files) {
    ASSERT(file.garbage_blob_bytes <= file.total_blob_bytes);
    files.push_back(
        {.live_bytes = file.total_blob_bytes - file.garbage_blob_bytes, .garbage_bytes = file.garbage_blob_bytes});
  }
  const Room& room = database_.room;
  const std::uint64_t free = room.free();
  const std::size_t count = blob_files_to_collect(files, {.table_bytes = stored.size,
                                                          .free_bytes = free - std::min(free, room.flush_reserve()),
                                                          .is_disk_full = free < room.reserve(),
                                                          .effort = effort});
  if (count == 0) return 0U;
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  options.blob_garbage_collection_age_cutoff =
      std::min(1.0, (static_cast<double>(count) + 0.5) / static_cast<double>(files.size()));
  TRY(run(options, database_.family(table), {}));
  database_.paths.count(Path::blob_collection);
  return count;
}

Garbage::Choice Compactor::choose(const Garbage& garbage) const {
  std::map<env::Table, BlobSizes> blobs;
  const auto measure = [&](const GarbageSpan& span) {
    StoredBytes stored{.rows = database_.about_row_bytes(span.table, span.keys)};
    if (!span.is_erased_range) return stored;
    const BlobSizes& sizes = blobs.try_emplace(span.table, *database_.db, database_.family(span.table)).first->second;
    stored.blobs = sizes.within({.first = span.keys.first.substr(0, key_prefix_bytes), .last = span.keys.last});
    return stored;
  };
  const auto top_bytes = [&](env::Table table) {
    const auto stored = metadata_of(database_, table);
    return stored.levels[0].size + stored.levels[1].size;
  };
  return garbage.choose({.measure = measure, .top_bytes = top_bytes});
}

bool Compactor::has_snapshots() const {
  std::uint64_t snapshots = 0;
  database_.db->GetIntProperty(rocksdb::DB::Properties::kNumSnapshots, &snapshots);
  return snapshots > 0;
}

}  // namespace rift::engine
