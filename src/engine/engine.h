// Implements env::Engine on RocksDB. All tables of a node share one database and one write-ahead
// log, and one disk thread combines the syncs. The server creates and destroys the engine. The port
// (env/storage.h) says which threads may use it. Snapshots keep the store open: drop all of them
// before the directory is opened again.
//
// create() detects lost data. Durable batches may be missing because a log file was deleted,
// emptied or damaged, or because the log ends before the batch that the sync record names. The
// engine then drops everything behind the first missing batch, so that the rest is a state that
// the store once had. It also writes a record of the data loss (Options::data_loss), and the node
// fetches the lost data from its peers. If no such record is configured, or the damage is of
// another kind, create() returns Code::corruption and changes nothing on disk.
//
// If the directory, its lock or a log file is removed, renamed or replaced while the store is
// open, the store has failed: it reports nothing as durable any more.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "base/log.h"
#include "engine/paths.h"
#include "engine/thresholds.h"
#include "env/executor.h"
#include "env/fault_board.h"
#include "env/storage.h"

namespace rift::engine {

class DiskFaults;

struct Options {
  std::string path;         // used by the engine alone; created if absent
  env::Executor& executor;  // the shard's executor, which runs the tasks passed to sync()
  Log& log;
  // Called at most once, from any thread, when a write, a sync or background work has failed.
  // Nothing is retried on the same files, because fsync reports a lost page only once. If empty,
  // the engine logs one line and ends the process with status 1.
  std::function<void(const Error&)> on_fatal = {};

  // A record that create() writes, durably, into a store that has lost durable batches. The node
  // erases it when it has taken note of the loss.
  struct DataLossRecord {
    env::Table table = env::Table::meta;
    std::string key;
    Bytes value;
  };
  std::optional<DataLossRecord> data_loss = std::nullopt;

  // One table whose records the peers can supply again. If a block of it is damaged, create() can
  // save the rest (salvage.h). For each range of keys that it loses, it puts the end of the range
  // into Table::meta, under `gap_prefix` and the first key.
  struct SalvageOptions {
    env::Table table = env::Table::state_ap;
    std::string gap_prefix;
    // Asks the owner to close the engine and create it again with `is_due`. Called once, from any
    // thread. If empty, a compaction that meets damage is fatal.
    std::function<void()> reopen;
    bool is_due = false;
    // Keys that no peer has. If some of them would be lost, the table stays as it is.
    std::vector<env::Range> only_copies{};
  };
  std::optional<SalvageOptions> salvage = std::nullopt;

  // create() reduces the next five on a small disk (fit_to_disk).
  std::size_t journal_bytes = 16 * limits::mebi;  // between two checkpoints (journal.h)
  std::size_t log_memtable_bytes = 128 * limits::mebi;
  std::size_t memtable_bytes = 32 * limits::mebi;  // of each other table
  std::size_t wal_bytes_max = 512 * limits::mebi;  // bounds what a start must replay
  // Size of the first level of merged tables. Each further level holds ten times as much.
  std::size_t level_bytes = 256 * limits::mebi;
  std::size_t block_cache_bytes = 64 * limits::mebi;
  // Scans that begin at such a key do not fill the block cache. May be null.
  bool (*is_read_once)(env::Table, ByteView key) = nullptr;
  int open_files_max = 1000;  // RocksDB's default is unlimited and exhausted the file descriptors
  // With less free space than this, pressure() is disk_full. If empty, the engine reserves what
  // its own work needs (Room).
  std::optional<std::uint64_t> disk_reserve_bytes = std::nullopt;
  // Disturbs the store's disk, for experiments. Must outlive the engine. Null: no faults.
  const env::FaultBoard* faults = nullptr;
  Thresholds thresholds{};
};

// Counters since the start.
struct Stats {
  std::uint64_t batches = 0;
  std::uint64_t batch_bytes = 0;
  std::uint64_t syncs = 0;
  std::uint64_t syncs_requested = 0;  // several may share one sync
  std::uint64_t last_batch = 0;       // number of the last applied batch
  std::uint64_t durable_batch = 0;
  std::uint64_t corrupt_reads = 0;  // reads and compactions that met a corrupt block
};

class RocksEngine final : public env::Engine {
 public:
  // Everything that the store holds is durable when this returns. Code::io: the directory is in
  // use or unusable. Code::corruption: see above.
  static Result<std::unique_ptr<RocksEngine>> create(const Options& options);
  // Syncs what was applied, and posts the tasks that still wait for a sync.
  ~RocksEngine() override;

  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override;
  Result<std::optional<Bytes>> reread(env::Table table, ByteView key) override;
  std::vector<env::Fetched> get_many(env::Table table, std::vector<std::string> keys) override;
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override;
  Result<void> apply(const env::WriteBatch& batch) override;
  void sync(Task done) override;
  env::Pressure pressure() override;
  env::Space space() override;
  std::unique_ptr<env::Snapshot> pin() override;
  void reclaim() override;
  env::Reclaiming reclaiming() override;
  Stats stats() const;
  const Paths& paths() const;
  DiskFaults* faults();  // null without Options::faults

 private:
  class Impl;
  explicit RocksEngine(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::engine
