// Watches the file reads that RocksDB makes during one call, on the calling thread.
//
// An iterator of RocksDB before 8.7 can lose the error of a file: at a deleted range, and at the
// first block of a file below level 0. It then goes on without that file, with the status OK, so
// keys are missing and overwritten values come back. The watch sees each failed read itself, and on
// those releases it verifies each block of a table file.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>

#include "base/mutex.h"
#include "base/result.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class FileSystem;
class Iterator;
struct ReadOptions;
}  // namespace rocksdb

namespace rift::engine {

// Whether a read may use the kernel's page cache.
enum class PageCache : std::uint8_t { use, bypass };

class ReadWatch;

// The current watches of one store. Callable from any thread.
class ReadWatches {
 public:
  // Returns a file system that reports to these watches, and must not outlive them.
  std::shared_ptr<rocksdb::FileSystem> wrap(const std::shared_ptr<rocksdb::FileSystem>& files);

 private:
  friend class ReadWatch;
  class Files;
  class File;
  ReadWatch* current();

  Mutex mutex_;  // several shards read at once
  std::map<std::thread::id, ReadWatch*> by_thread_ GUARDED_BY(mutex_);
};

// A thread has at most one at a time. It must not call MultiGet or set
// ReadOptions::readahead_size meanwhile: both read several blocks at once.
class ReadWatch {
 public:
  explicit ReadWatch(ReadWatches& watches, PageCache page_cache = PageCache::use);
  ~ReadWatch();
  ReadWatch(const ReadWatch&) = delete;
  ReadWatch& operator=(const ReadWatch&) = delete;

  // After a failed read, nothing that an iterator returns can be trusted.
  bool has_failed() const { return failure_.has_value(); }
  // Use this instead of Iterator::status().
  Result<void> check(const rocksdb::Iterator& records) const;
  // The paths of the files that were read past the page cache.
  const std::set<std::string>& files() const { return files_; }

 private:
  friend class ReadWatches;
  ReadWatches& watches_;
  const PageCache page_cache_;
  std::optional<Error> failure_;
  std::set<std::string> files_;
};

// Use this instead of DB::NewIterator(), which can crash if a file cannot be opened.
std::unique_ptr<rocksdb::Iterator> make_iterator(rocksdb::DB& db, const rocksdb::ReadOptions& read,
                                                 rocksdb::ColumnFamilyHandle* family);

}  // namespace rift::engine
