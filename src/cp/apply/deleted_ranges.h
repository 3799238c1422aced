// DeletedRanges: ranges of storage keys that hold only tombstones. A tombstone stays as long as its
// delete is in the history, which on an idle partition is for ever. Scans and range deletes note
// the runs that they pass, and later ones skip them. It is a cache of this process, so what an
// entry changes must not depend on it. Owned by State, on the shard's thread.
#pragma once

#include <map>
#include <string>

#include "base/bytes.h"
#include "env/storage.h"

namespace rift::cp {

class DeletedRanges {
 public:
  // The first part of `range` that may hold live keys; first >= last if there is none.
  env::Range first_unknown(env::Range range) const;
  // Drops the range that holds `key`. Call it when the key gets a value or loses its tombstone.
  void forget(ByteView key);

  // Finds the runs of tombstones in a walk that meets every record, in key order.
  class Finder {
   public:
    explicit Finder(DeletedRanges& ranges) : ranges_(ranges) {}
    void pass(const std::string& key, bool is_deleted);
    // The walk has met all records before `key`, and ends or jumps there.
    void end_before(const std::string& key);

   private:
    DeletedRanges& ranges_;
    std::string first_;
    std::size_t tombstones_ = 0;
  };

 private:
  using Ranges = std::map<std::string, std::string, std::less<>>;
  void add(env::Range range);
  void drop(Ranges::const_iterator range);

  Ranges first_by_end_;  // they do not overlap
  std::size_t bytes_ = 0;
};

}  // namespace rift::cp
