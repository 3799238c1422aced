// The write-back table of one env::Table: the newest change of each key that only the journal has
// stored (journal.h). It hides the rows of RocksDB. Several threads may read while none writes.
#pragma once

#include <map>
#include <string>
#include <unordered_map>

#include "base/bytes.h"
#include "base/hash.h"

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
  const Row* find(ByteView key) const {
    const auto found = index_.find(key);
    return found == index_.end() ? nullptr : &found->second->second;
  }

  void set(ByteView key, Row row) {
    if (const auto found = index_.find(key); found != index_.end()) {
      found->second->second = std::move(row);
      return;
    }
    const auto added = rows_.emplace(key, std::move(row)).first;
    index_.emplace(added->first, added);
  }
  // These uncover what RocksDB has for the keys.
  void forget(ByteView key) {
    if (const auto entry = index_.extract(key)) rows_.erase(entry.mapped());
  }
  void forget(ByteView first, ByteView past_last) {
    for (auto row = rows_.lower_bound(first); row != rows_.end() && row->first < past_last; row = rows_.erase(row))
      index_.erase(row->first);
  }

 private:
  struct Hash {
    std::size_t operator()(ByteView key) const { return xxh3_64(key); }
  };

  Rows rows_;
  std::unordered_map<ByteView, Rows::iterator, Hash> index_;  // a search of the tree is far slower
};

}  // namespace rift::engine
