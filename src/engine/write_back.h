// The write-back table of one env::Table: the newest change of each key that only the journal has
// stored (journal.h). It hides the rows of RocksDB. Several threads may read while none writes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace rift::engine {

class WriteBack {
 public:
  struct Row {
    Bytes value{};
    bool is_erased = false;
    bool is_tombstone = false;  // see env::WriteBatch::put_tombstone()
  };
  using Rows = std::map<std::string, Row, std::less<>>;

  WriteBack() = default;
  WriteBack(const WriteBack&) = delete;  // the index points into the rows
  WriteBack& operator=(const WriteBack&) = delete;

  const Rows& rows() const { return rows_; }
  const Row* find(ByteView key) const;
  void set(ByteView key, Row row);
  // These uncover what RocksDB has for the keys.
  void forget(ByteView key);
  void forget(ByteView first, ByteView past_last);

 private:
  struct Slot {
    std::uint64_t hash = 0;  // 0: the slot is free
    Rows::iterator row{};
  };
  std::size_t position(std::uint64_t hash, ByteView key) const;

  Rows rows_;
  // A hash index, because a search of the tree misses the processor's cache at each level.
  std::vector<Slot> index_ = std::vector<Slot>(2);
};

}  // namespace rift::engine
