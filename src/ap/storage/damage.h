// What one ap replica knows that it cannot read. It survives a restart. Part of Records.
//
// - A marked record does not decode. It stays in its place, because the mistake may be the
//   reader's, and every replica may make it.
// - A gap is a range of keys from which the store has dropped a damaged block (repair/gaps.h).
// - When another version replaces a marked record, its bytes are set aside. They may hold a newer
//   version, so each start tries to decode them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "causal/version.h"
#include "replica/turn.h"

namespace rift::ap {

class Damage {
 public:
  // Further records stay in place without a mark. The repair of a marked one finds them again.
  static constexpr std::size_t marks_max = 1024;

  struct Record {
    causal::Hlc found_at{};      // by the node's hybrid clock: the record is not newer
    bool may_be_purged = false;  // it may be a tombstone that the other owners no longer hold
    // In memory only.
    bool is_readable = false;   // it has decoded since
    bool is_last_copy = false;  // every other owner has answered, and none has a sound copy
    Time reread_due = Time::min();
    Duration reread_pause = std::chrono::milliseconds(100);
  };
  using Marks = std::map<std::string, Record, std::less<>>;  // by the user's key

  explicit Damage(PartitionId partition) : partition_(partition) {}
  Result<void> open(Turn& turn);
  bool empty() const { return marks_.empty() && gaps_.empty(); }

  const Marks& marks() const { return marks_; }
  Record* find(ByteView key);
  bool is_last_copy(ByteView key) const;
  // Whether to read a record that does not decode from the disk again. That empties the store's
  // cache, so the pauses grow once the record is marked.
  bool take_reread(ByteView key, Time now);
  void mark(Turn& turn, ByteView key, const Record& record);
  void unmark(Turn& turn, ByteView key);

  static void add_gap(PartitionId partition, const env::Range& gap, env::WriteBatch& batch);
  void close_all_gaps(Turn& turn);
  const std::vector<env::Range>& gaps() const { return gaps_; }
  bool has_gap_in(const env::Range& range) const;
  bool has_gap_at(const std::string& disk_key) const {
    return !gaps_.empty() && has_gap_in({disk_key, disk_key + '\0'});
  }
  void close_gap(Turn& turn, const env::Range& gap);

  // In Table::meta. Each key is `first`, followed by the user's key.
  env::Range aside_range() const;

 private:
  PartitionId partition_;
  Marks marks_;
  std::vector<env::Range> gaps_;
};

}  // namespace rift::ap
