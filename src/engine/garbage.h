// Where deleted data still takes space. RocksDB compacts when new data arrives, so an idle table
// would keep such data for ever, and scans would step over it. The shard's thread notes the deletes
// of each batch here, and the Reclaimer compacts where that pays. All sizes are estimates: a wrong
// one costs space or time, never data. No I/O and no lock.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "env/storage.h"

namespace rift::engine {

// Deletes of one kind whose keys have the same prefix: in the states, the same partition and kind
// of record.
struct GarbageSpan {
  env::Table table = env::Table::meta;
  bool is_erased_range = false;  // all that the store holds there is garbage
  env::Range keys{};             // covers the deleted keys
  std::uint64_t rows = 0;        // both of single deletes only
  std::uint64_t bytes = 0;
  std::uint64_t sampled_rows = 0;  // `bytes` has the values of this many
};

// What the store holds in a range of keys.
struct StoredBytes {
  std::uint64_t rows = 0;  // in table files and memtables; a compaction rewrites them
  std::uint64_t blobs = 0;
};

class Garbage {
 public:
  using Spans = std::map<std::string, GarbageSpan>;
  using ValueBytes = std::function<std::uint64_t(env::Table, ByteView key)>;

  // Call it before `batch` is applied. It asks `value_bytes` about a sample of the deleted keys.
  // Returns whether the batch deletes anything.
  bool note(const env::WriteBatch& batch, const ValueBytes& value_bytes);
  void add(const GarbageSpan& span);
  const Spans& spans() const { return spans_; }
  std::vector<GarbageSpan> take(const std::vector<std::string>& ids);

  struct Terms {
    std::function<StoredBytes(const GarbageSpan&)> measure;
    // The size of levels 0 and 1, which any compaction of the table may rewrite.
    std::function<std::uint64_t(env::Table)> top_bytes;
  };
  struct Choice {
    std::vector<std::string> ids{};
    std::uint64_t bytes = 0;
    std::uint64_t dropped_bytes = 0;  // the part that drops, moves and snapshots have left
  };
  // Returns the spans whose garbage pays for their compaction.
  Choice choose(const Terms& terms) const;

  std::string encode() const;
  static Result<Garbage> decode(ByteView bytes);

 private:
  GarbageSpan& cover(env::Table table, bool is_erased_range, ByteView first, ByteView last);

  Spans spans_;
};

// To free one byte, the store rewrites at most this many.
constexpr std::uint64_t rewritten_per_freed_max = 8;

}  // namespace rift::engine
