// The only thread that waits for the disk. Requests that arrive while a sync runs share the next
// one. The thread also updates the sync record at intervals. Before it reports anything as
// durable, and at intervals when idle, it checks that the store's directory is still in place. It
// does not know RocksDB: its owner passes the function that syncs the log. Any thread may call
// sync().
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "base/task.h"
#include "engine/disk_faults.h"
#include "engine/failure.h"
#include "engine/store_directory.h"
#include "engine/sync_record.h"
#include "env/executor.h"

namespace rift::engine {

class DiskThread {
 public:
  struct Options {
    std::function<Result<void>()> sync_log;
    const std::atomic<std::uint64_t>& applied;  // number of the last batch applied
    DurableMark durable;                        // what is durable at the start
    const StoreDirectory& directory;
    std::unique_ptr<SyncRecord> sync_record;
    env::Executor& executor;
    Failure& failure;
    DiskFaults* faults;  // may be null
  };
  explicit DiskThread(Options options);
  // Syncs once more, then stops the thread.
  ~DiskThread();
  DiskThread(const DiskThread&) = delete;
  DiskThread& operator=(const DiskThread&) = delete;

  // Posts `done` to the executor once everything applied before this call is durable; never, if the
  // store fails.
  void sync(Task done);
  // RocksDB has changed its list of tables, so the sync record must be updated. From any thread.
  void manifest_changed();
  std::uint64_t durable() const { return durable_.load(std::memory_order_acquire); }  // last batch
  std::uint64_t syncs() const { return syncs_.load(std::memory_order_relaxed); }

 private:
  struct Round {
    std::vector<Task> tasks;  // wait for a sync
    bool last = false;        // the thread is to stop
    bool manifest = false;    // the list of tables has changed
  };
  void run();
  Round next_round();
  bool make_durable(const Round& round);
  bool test_disk();
  bool is_in_place();
  bool write_sync_record(const Round& round);
  Result<void> record_durable(std::uint64_t batch);

  Options options_;
  std::atomic<std::uint64_t> durable_;
  std::atomic<std::uint64_t> syncs_{0};

  Mutex mutex_;  // the shard's and RocksDB's threads pass work to the disk thread
  CondVar wake_;
  std::vector<Task> waiting_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool manifest_changed_ GUARDED_BY(mutex_) = false;

  // Used by the disk thread only.
  DurableMark recorded_;  // what the sync record says
  std::chrono::steady_clock::time_point sync_record_due_{};
  std::chrono::steady_clock::time_point synced_at_{};  // the end of the last sync of the log
  std::thread thread_;
};

}  // namespace rift::engine
