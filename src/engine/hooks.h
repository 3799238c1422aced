// RocksDB's callbacks into the engine. They report which files RocksDB creates and deletes, which
// errors it meets and when it stalls its writers, and they limit the disk space of
// compactions. Called from RocksDB's threads; the state is read from the shard's thread.
#pragma once

#include <memory>
#include <vector>

#include "engine/disk_faults.h"
#include "engine/disk_thread.h"
#include "engine/failure.h"
#include "engine/paths.h"
#include "engine/read_watch.h"
#include "engine/room.h"
#include "engine/salvage.h"
#include "engine/store_directory.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class Env;
struct DBOptions;
}  // namespace rocksdb

namespace rift::engine {

class Hooks {
 public:
  struct Parts {
    StoreDirectory& directory;
    Room& room;
    Failure& failure;
    Salvage& salvage;
    ReadWatches& watches;
    Paths& paths;
    Log& log;
    DiskFaults* faults;  // may be null
  };
  explicit Hooks(Parts parts);
  ~Hooks();
  Hooks(const Hooks&) = delete;
  Hooks& operator=(const Hooks&) = delete;

  void install(rocksdb::DBOptions& options);
  // Call begin() after the database was opened: it reads the state that RocksDB does not report.
  // Call end() before the column family handles are destroyed.
  void begin(rocksdb::DB& db, const std::vector<rocksdb::ColumnFamilyHandle*>& handles);
  void end();
  // Sets the disk thread to notify when the list of tables changes. Null while there is none.
  void attach(DiskThread* disk);

  // Whether RocksDB slows writers down or stops them. For the shard's thread only.
  bool is_stalled(rocksdb::DB& db);
  // A flush found no space. RocksDB rejects writes until there is space again. Nothing is lost,
  // because the log still holds what was to be flushed.
  bool is_suspended() const;
  // The store can do without the reclaimer's compactions. So while one runs, a compaction that
  // meets damage does not end the process.
  void set_reclaiming(bool is_reclaiming);

 private:
  class Listener;
  class Files;
  std::shared_ptr<Listener> listener_;
  std::unique_ptr<rocksdb::Env> env_;
  bool is_stalled_ = false;
};

}  // namespace rift::engine
