// The thread that frees the space of deleted data. A delete frees nothing before its table is
// merged, and RocksDB merges tables to speed up reads, not to free space. On a full disk, the
// reclaimer merges after every delete. Otherwise it runs the Sweeper, and collects the garbage of
// blob files (blobs.h). All functions are called from the shard's thread.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <optional>
#include <string>
#include <thread>

#include "base/log.h"
#include "base/mutex.h"
#include "engine/sweeper.h"

namespace rift::engine {

class Reclaimer {
 public:
  Reclaimer(Database& database, Log& log);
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

  Sweeper& sweeper() { return sweeper_; }
  // Call it when the sweeper awaits a drain of the journal, and the journal is drained.
  void start_sweep();

 private:
  using Spans = std::array<std::optional<KeySpan>, env::table_count>;
  void widen(env::Table table, ByteView first, ByteView last) REQUIRES_LOCK(mutex_);
  void run();
  std::optional<Spans> next();
  bool merge(Spans& spans);
  bool await_work();
  void collect_blobs();
  void warn(const Error& error);
  void retry(const Spans& spans);

  Database& database_;
  Log& log_;
  // Only the reclaimer's thread uses the next two.
  std::chrono::milliseconds pause_;                  // before the next merge
  std::array<bool, env::table_count> is_damaged_{};  // a collection of blobs has found that
  std::atomic<bool> is_merge_cancelled_{false};
  Compactor compactor_{database_, is_merge_cancelled_};
  Sweeper sweeper_{database_, compactor_, log_};
  Mutex mutex_;  // the shard's thread adds ranges, the reclaimer's thread takes them
  CondVar wake_;
  Spans noted_ GUARDED_BY(mutex_);               // to be merged, because keys were deleted there
  Spans unknown_ GUARDED_BY(mutex_);             // what a search has yet to merge
  bool has_work_ GUARDED_BY(mutex_) = false;     // a flush at least
  bool is_searching_ GUARDED_BY(mutex_) = true;  // the running merge belongs to the search
  bool is_merging_ GUARDED_BY(mutex_) = false;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace rift::engine
