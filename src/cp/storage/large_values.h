// A large value is stored once, under a key of its own. The key's row, the history and an intent
// refer to it (wire/split_record.h). Each replica decides this for itself: state hashes, the limits
// of commands, snapshots and backups are all defined on whole records.
//
// A value is written and erased in the same batch as its first and its last reference.
#pragma once

#include <vector>

#include "cp/storage/compaction.h"
#include "cp/storage/space.h"
#include "wire/split_record.h"
#include "wire/two_phase.h"

namespace rift::cp {

// The values of a record, as wire::ValueRef::position counts them.
std::vector<Bytes*> values_in(wire::HistoryRecord& record);
std::vector<Bytes*> values_in(wire::TxnRecord& record);

// Takes a record in either form. A whole one has no references.
Result<wire::SplitRecord> parts_of(const Bytes& stored);
// Decodes a row in either form. If the result has a `ref`, its value is still empty.
Result<wire::CpValue> decode_row(const Bytes& stored);
Result<std::optional<wire::CpValue>> read_row(Space space, ByteView key, Turn& turn);
Result<void> fetch_value(Space space, wire::CpValue& row, Turn& turn);

// Returns the whole form of what Table::state_cp holds under `key`. Code::corruption: one of its
// values is missing or damaged.
Result<Bytes> whole_record(ByteView key, const Bytes& stored, Turn& turn);
Result<Bytes> whole_record(ByteView key, const Bytes& stored, env::Reader& reader);
// Like env::Reader::scan(), but returns and counts whole records.
Result<std::vector<env::KeyValue>> scan_whole(env::Reader& reader, env::Table table, const env::Range& range,
                                              std::size_t keys_max, std::size_t bytes_max);

// Writes and erases the large values of one state. Owned by State.
class LargeValues {
 public:
  explicit LargeValues(Space space) : space_(space) {}
  void set_threshold(std::size_t bytes_min) { bytes_min_ = bytes_min; }

  void begin_entry(LogIndex index);
  void end_entry(Turn& turn);

  bool is_large(const Bytes& value) const;
  wire::ValueRef store(const Bytes& value, Turn& turn);
  void erase(const wire::ValueRef& ref, Turn& turn) const;
  // Takes a value from an intent that has ended. store() passes it on to the row that the commit
  // writes. Otherwise, end_entry() erases it.
  void release(const wire::ValueRef& ref, Bytes value) { released_.emplace_back(ref, std::move(value)); }

 private:
  Space space_;
  std::size_t bytes_min_ = HistoryLimits().large_value_bytes_min;
  LogIndex index_;
  std::uint32_t stored_ = 0;  // values of this entry
  std::vector<std::pair<wire::ValueRef, Bytes>> released_;
};

}  // namespace rift::cp
