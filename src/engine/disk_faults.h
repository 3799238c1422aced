// Disturbs the disk of one store as its fault board says, for experiments (env/fault_board.h). The
// disk can be full, and syncs can be slow or fail. When the power is lost, the process gives up
// what was not synced and ends. Callable from any thread.
//
// A file loses everything behind its last successful sync. A file that was never synced is gone.
// What an earlier process left counts as durable, because the kernel may have written it since.
// Creations, renames and deletions of synced files are kept, even if their directory was not
// synced. A real loss of power can have this outcome too.
//
// RocksDB's files come here by way of faulty_files.h. Of the files that the engine writes itself,
//   - the sync record is synced here, and its unsynced writes may stay: the disk could have written
//     such a slot already, and a slot names only what is durable;
//   - the manifest is RocksDB's file, so a sync by the engine must count as one of RocksDB's;
//   - the lock and the reserved space have no content that could be lost.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <string>
#include <thread>

#include "base/mutex.h"
#include "env/fault_board.h"

namespace rift::engine {

// Chooses how many of the unsynced bytes of a file survive a crash.
using KeptBytes = std::function<std::uint64_t(std::uint64_t unsynced)>;

class DiskFaults {
 public:
  // `directory` is that of the store. The board must outlive the object.
  DiskFaults(const env::FaultBoard& board, std::string directory);
  ~DiskFaults();
  DiskFaults(const DiskFaults&) = delete;
  DiskFaults& operator=(const DiskFaults&) = delete;

  // Exists while a file is changed. The power is lost before or after that, never in between.
  class Change {
   public:
    explicit Change(DiskFaults& faults);
    ~Change();
    Change(const Change&) = delete;
    Change& operator=(const Change&) = delete;

   private:
    DiskFaults& faults_;
  };
  // After the power is lost, this waits for the end of the process.
  void stop_without_power() const;

  // Note what happened to a file. Call them during the change.
  void created(const std::string& path);
  void renamed(const std::string& from, const std::string& to);
  void deleted(const std::string& path);

  // Runs `sync`, which syncs the file or directory `path` and returns whether that succeeded.
  // Returns false with errno EIO if the board lets syncs fail.
  bool sync(const std::string& path, const std::function<bool()>& sync);

  // Copies the store's files to the new directory `to`, as a crash at this moment could leave them.
  Result<void> copy_as_crashed(const std::string& to, const KeptBytes& kept);

  bool is_full() const { return capacity_.load(std::memory_order_relaxed) != unlimited; }
  // The space that the store may still take. While the disk is full, that is what the store has
  // freed since the disk became full.
  std::uint64_t free_bytes() const;

 private:
  struct File {
    std::uint64_t synced_bytes = 0;
    bool is_synced = false;
    bool has_lost_pages = false;  // by a failed sync: later ones succeed and save nothing
  };
  static constexpr std::uint64_t unlimited = std::numeric_limits<std::uint64_t>::max();

  void run();
  void look();
  void stop_changes();
  [[noreturn]] void lose_power();

  const env::FaultBoard& board_;
  const std::string directory_;
  std::atomic<std::uint64_t> capacity_{unlimited};  // for the store's files together
  std::atomic<bool> is_power_lost_{false};
  std::atomic<int> changes_{0};  // that run now
  std::atomic<bool> is_stopping_{false};
  Mutex mutex_;  // several of the store's threads write files
  // The files that this process has created, by name.
  std::map<std::string, File> files_ GUARDED_BY(mutex_);
  std::thread thread_;  // looks at the board: an idle node loses its power too
};

// fdatasync() of a file that the engine writes itself. `faults` may be null.
bool sync_data(int file, const std::string& path, DiskFaults* faults);

}  // namespace rift::engine
