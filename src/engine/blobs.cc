#include "engine/blobs.h"

#include <rocksdb/db.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <map>

#include "base/coding.h"
#include "base/limits.h"
#include "engine/garbage.h"

namespace rift::engine {
namespace {

// Under a load of overwrites, this much garbage soon disappears by itself, in whole files.
constexpr std::uint64_t garbage_bytes_min = 1024 * limits::mebi;
constexpr std::uint64_t full_disk_garbage_bytes_max = 32 * limits::mebi;
constexpr ByteView blob_property = "rift.blobs.";  // and a key prefix

class BlobCounter final : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return "rift.blobs"; }
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice&, rocksdb::EntryType type,
                             rocksdb::SequenceNumber, std::uint64_t) override {
    if (type == rocksdb::kEntryBlobIndex) ++counts_[std::string(key.ToStringView().substr(0, key_prefix_bytes))];
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    for (const auto& [prefix, count] : counts_) {
      std::string& value = (*properties)[std::string(blob_property) + prefix];
      value.clear();  // RocksDB before 8.9 may call this twice
      put_u64(value, count);
    }
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }

 private:
  std::map<std::string, std::uint64_t> counts_;
};

class BlobCounters final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return "rift.blobs"; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context) override {
    return std::make_unique<BlobCounter>().release();
  }
};

std::uint64_t tolerated_garbage(std::uint64_t live_bytes, const BlobBounds& bounds) {
  if (bounds.effort == BlobEffort::forced) return 0;
  if (bounds.is_disk_full) return std::min(live_bytes / 32, full_disk_garbage_bytes_max);
  if (bounds.effort == BlobEffort::sweep) return live_bytes / rewritten_per_freed_max;
  return std::max(live_bytes / 2, std::min(garbage_bytes_min, bounds.free_bytes / 8));
}

}  // namespace

std::size_t blob_files_to_collect(std::span<const BlobFile> files, const BlobBounds& bounds) {
  BlobFile all{.live_bytes = bounds.table_bytes};
  for (const BlobFile& file : files) {
    all.live_bytes += file.live_bytes;
    all.garbage_bytes += file.garbage_bytes;
  }
  const std::uint64_t tolerated = tolerated_garbage(all.live_bytes, bounds);
  if (all.garbage_bytes <= tolerated) return 0;
  // The old files stay until the copy is complete, so the copy must fit beside them.
  BlobFile taken;
  std::size_t count = 0;
  for (; count < files.size() && all.garbage_bytes - taken.garbage_bytes > tolerated / 2; ++count) {
    taken.live_bytes += files[count].live_bytes;
    taken.garbage_bytes += files[count].garbage_bytes;
    if (count > 0 && taken.live_bytes > bounds.free_bytes / 2) break;
  }
  ASSERT(count > 0);
  ASSERT(count <= files.size());
  return count;
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> make_blob_counter() {
  return std::make_shared<BlobCounters>();
}

BlobSizes::BlobSizes(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  std::uint64_t bytes = 0;
  std::uint64_t garbage = 0;
  db.GetIntProperty(family, rocksdb::DB::Properties::kLiveBlobFileSize, &bytes);
  db.GetIntProperty(family, rocksdb::DB::Properties::kLiveBlobFileGarbageSize, &garbage);
  rocksdb::TablePropertiesCollection files;
  if (bytes <= garbage || !db.GetPropertiesOfAllTables(family, &files).ok()) return;
  std::uint64_t all = 0;
  for (const auto& [path, file] : files) {
    for (const auto& [name, value] : file->user_collected_properties) {
      if (!name.starts_with(blob_property)) continue;
      const std::uint64_t count = KeyReader(value).u64().value_or(0);
      counts_[name.substr(blob_property.size())] += count;
      all += count;
    }
  }
  if (all > 0) mean_bytes_ = (bytes - garbage) / all;
}

std::uint64_t BlobSizes::within(const env::Range& range) const {
  std::uint64_t count = 0;
  for (auto next = counts_.lower_bound(range.first); next != counts_.end() && next->first < range.last; ++next)
    count += next->second;
  return count * mean_bytes_;
}

}  // namespace rift::engine
