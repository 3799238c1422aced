// Large values live in blob files, which compactions do not copy. RocksDB deletes such a file once
// all of its values are obsolete. Its own garbage collection is off: it would copy a fixed share of
// all blob files in every compaction. The Reclaimer collects by the rule below instead.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>

#include "env/storage.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class TablePropertiesCollectorFactory;
}  // namespace rocksdb

namespace rift::engine {

struct BlobFile {
  std::uint64_t live_bytes = 0;
  std::uint64_t garbage_bytes = 0;
};

// How much garbage may stay: up to half of the live data, an eighth, or none.
enum class BlobEffort : std::uint8_t { routine, sweep, forced };

struct BlobBounds {
  std::uint64_t table_bytes = 0;  // a collection rewrites these too
  std::uint64_t free_bytes = 0;
  bool is_disk_full = false;
  BlobEffort effort = BlobEffort::routine;
};

// Returns how many of `files`, which are ordered by age, a collection should empty now. RocksDB
// can only take the oldest ones. 0: it would not free enough to pay for the copying.
std::size_t blob_files_to_collect(std::span<const BlobFile> files, const BlobBounds& bounds);

// Keys of the states begin with partition, generation and the kind of record.
constexpr std::size_t key_prefix_bytes = 9;

// RocksDB leaves blobs out of the size of a range. So each table file counts its blobs by key
// prefix, and a range gets its share of all blob bytes.
std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> make_blob_counter();

class BlobSizes {
 public:
  BlobSizes(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family);
  std::uint64_t within(const env::Range& range) const;

 private:
  std::map<std::string, std::uint64_t> counts_;  // by key prefix
  std::uint64_t mean_bytes_ = 0;
};

}  // namespace rift::engine
