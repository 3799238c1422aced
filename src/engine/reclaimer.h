// Frees the space of keys that were deleted while the disk was full. A delete frees nothing
// before its table is merged, and RocksDB merges tables to speed up reads, not because the disk
// is full. Merges on a thread of its own; all functions are called from the shard's thread.
// It also collects the garbage of blob files (blobs.h), whether the disk is full or not.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/log.h"
#include "base/mutex.h"
#include "engine/room.h"
#include "env/storage.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
}  // namespace rocksdb

namespace rift::engine {

class Reclaimer {
 public:
  // `handles` are those of Database. While `is_suspended` returns true, RocksDB itself waits for
  // space, and the reclaimer does nothing.
  Reclaimer(rocksdb::DB& db, std::vector<rocksdb::ColumnFamilyHandle*> handles, const Room& room, Log& log,
            std::function<bool()> is_suspended);
  // Cancels a running merge.
  ~Reclaimer();
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  // Schedules a flush, and a merge of the key ranges in which `batch` erases or puts tombstones.
  void note(const env::WriteBatch& batch);
  // Merges all tables once, unless end_search() comes first: it is not known which keys were
  // deleted before the disk was full.
  void search();
  // Call it when the disk has space again. The noted ranges are still merged.
  void end_search();

 private:
  // Both ends are included. An empty `last` means the end of the table.
  struct Span {
    std::string first;
    std::string last;
  };
  using Spans = std::array<std::optional<Span>, env::table_count>;
  void widen(env::Table table, ByteView first, ByteView last) REQUIRES_LOCK(mutex_);
  void run();
  std::optional<Spans> next();
  bool merge(Spans& spans);
  bool await_work();
  void collect_blobs();
  bool collect_blobs(rocksdb::ColumnFamilyHandle* family);
  void retry(const Spans& spans);

  rocksdb::DB& db_;
  const std::vector<rocksdb::ColumnFamilyHandle*> handles_;
  const Room& room_;
  Log& log_;
  const std::function<bool()> is_suspended_;
  std::chrono::milliseconds pause_;  // before the next merge; used by the reclaimer's thread only
  std::atomic<bool> is_merge_cancelled_{false};
  Mutex mutex_;  // the shard's thread adds ranges, the reclaimer's thread takes them
  CondVar wake_;
  Spans noted_ GUARDED_BY(mutex_);               // to be merged, because keys were deleted there
  Spans unknown_ GUARDED_BY(mutex_);             // what a search has yet to merge
  bool has_work_ GUARDED_BY(mutex_) = false;     // a flush at least
  bool is_searching_ GUARDED_BY(mutex_) = true;  // the running merge belongs to the search
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace rift::engine
