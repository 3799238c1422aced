// Saves what is readable of a table that has a damaged block. RocksDB cannot drop one block, and
// every compaction that meets it fails. To drop its file would uncover older versions of the keys.
// So the next start copies the readable records, and replaces the whole table by the copy.
//
// Two folders in the store's directory let a start go on after a crash. `salvaging` is an
// unfinished copy. `salvaged` is a finished one, which has yet to replace the table. The folder
// `damaged` keeps the files that could not be read, until the operator deletes them.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "engine/engine.h"
#include "engine/read_watch.h"
#include "engine/store_directory.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
}  // namespace rocksdb

namespace rift::engine {

class Salvage {
 public:
  // Makes the ranges of unreadable keys durable, before the table loses them.
  using RecordGaps = std::function<Result<void>(const std::vector<env::Range>&)>;

  Salvage(const Options& options, const StoreDirectory& directory, ReadWatches& watches);

  // Call it from any thread when a table has a damaged block.
  void note(const std::string& table, const std::string& why);
  bool is_noted() const { return is_noted_; }
  std::uint64_t notes() const { return notes_; }  // also of tables that cannot be salvaged

  // The table that this start must salvage. Open it without compactions, then call run().
  std::optional<env::Table> due() const;
  // Replaces `family`. If no copy can be made, the table stays as it is, without compactions, and
  // note() does nothing.
  Result<void> run(rocksdb::DB& db, rocksdb::ColumnFamilyHandle*& family, const RecordGaps& record_gaps);

 private:
  Result<void> prepare(rocksdb::DB& db, rocksdb::ColumnFamilyHandle& family, const RecordGaps& record_gaps);
  Result<void> replace(rocksdb::DB& db, rocksdb::ColumnFamilyHandle*& family);
  std::string path_of(const char* name) const { return directory_.inside() + "/" + name; }

  std::optional<Options::SalvageOptions> options_;  // changed only during the start
  const StoreDirectory& directory_;
  ReadWatches& watches_;
  Log& log_;
  std::atomic<bool> is_noted_{false};
  std::atomic<std::uint64_t> notes_{0};
};

}  // namespace rift::engine
