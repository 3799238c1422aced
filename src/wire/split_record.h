// A row, a history record or an intent whose large values are stored under keys of their own
// (cp/storage/large_values.h). It exists only on a node's own disk: peers get whole records.
#pragma once

#include "wire/records.h"

namespace rift::wire {

constexpr char split_record_format = 2;

struct SplitRecord {
  Bytes rest{};                   // the encoded record, with its large values empty
  std::uint64_t whole_bytes = 0;  // its size with them
  std::vector<ValueRef> refs{};   // at least one
  friend bool operator==(const SplitRecord&, const SplitRecord&) = default;
};
inline bool is_split(ByteView stored) { return stored.starts_with(split_record_format); }
Bytes encode(const SplitRecord& record);  // with a checksum
Result<SplitRecord> decode_split_record(const Bytes& bytes);

}  // namespace rift::wire
