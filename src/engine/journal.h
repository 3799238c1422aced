// Keeps small rows out of RocksDB's skip lists. The small changes of a batch become one record of
// the column family `journal`, and wait in write-back tables. Large values and range erases go to
// their tables directly. For those, the record only says which waiting rows they replace.
//
// A checkpoint walks through the waiting rows in key order. Each batch moves some of them into the
// tables, so that none has to wait long. The last one deletes the records from before the walk.
// All of this is part of the batches themselves, so a crash still leaves a prefix of them.
//
// Waiting pays only for rows that are overwritten. After a checkpoint that had to move most of its
// rows, new rows bypass the journal for a while.
//
// Journal does no I/O. The engine writes what plan() returns, and then calls commit(), on the
// shard's thread.
#pragma once

#include <array>
#include <optional>

#include "engine/thresholds.h"
#include "engine/write_back.h"
#include "env/storage.h"

namespace rift::engine {

class Journal {
 public:
  // A checkpoint begins when the records exceed `bytes_max`. 0: no row waits.
  explicit Journal(std::size_t bytes_max, const Thresholds& thresholds = {})
      : bytes_max_(bytes_max), thresholds_(thresholds) {}

  const WriteBack& waiting(env::Table table) const { return tables_[static_cast<std::size_t>(table)]; }
  bool is_empty() const { return bytes_ == 0; }
  bool is_bypassed() const { return rows_to_bypass_ > 0; }

  // Call it at the start with each stored record, oldest first. Errors: corruption.
  Result<void> replay(ByteView record);

  struct Terms {
    std::uint64_t number = 0;           // of the batch, and of its record
    bool drains = false;                // add no waiting rows, and move the others soon
    std::uint64_t spare_bytes_max = 0;  // what the disk takes beside the batch
  };
  // One atomic write, in this order.
  struct Plan {
    env::WriteBatch moved;  // sorted
    env::WriteBatch direct;
    std::string record;                 // empty: none
    std::uint64_t obsolete_before = 0;  // delete the records with lower numbers
    std::size_t bytes() const { return moved.bytes() + direct.bytes() + record.size(); }
    bool empty() const { return moved.empty() && direct.empty() && record.empty() && obsolete_before == 0; }
  };
  // Readers see no change before commit(), so the engine may drop the plan.
  const Plan& plan(const env::WriteBatch& batch, const Terms& terms);
  void commit(const env::WriteBatch& batch);  // the batch of the last plan()

 private:
  // These numbers are stored.
  enum class Change : std::uint8_t { put = 0, tombstone = 1, erase = 2, forget = 3, forget_range = 4 };
  struct Checkpoint {
    std::uint64_t began_at = 0;  // a batch number
    std::size_t bytes = 0;       // of the records before that one
    std::size_t table = 0;       // with `key`: where the walk goes on
    std::string key{};
  };

  Change change_of(const env::WriteBatch::Entry& entry) const;
  void change(env::Table table, Change kind, ByteView key, const Bytes& value);
  std::size_t waiting_rows() const;
  void check_invariants() const;
  bool is_checkpoint_due() const;
  void end_checkpoint();
  void plan_moves(std::size_t rows_max, std::uint64_t bytes_max);

  const std::size_t bytes_max_;
  const Thresholds thresholds_;
  std::array<WriteBack, env::table_count> tables_;
  std::size_t bytes_ = 0;       // of the stored records
  bool is_replayed_ = false;    // the records are from before the start
  bool drains_ = false;         // in the last plan
  std::size_t rows_taken_ = 0;  // both since the last checkpoint ended
  std::size_t rows_moved_ = 0;
  std::size_t rows_to_bypass_ = 0;
  std::optional<Checkpoint> checkpoint_;
  Plan plan_;
};

}  // namespace rift::engine
