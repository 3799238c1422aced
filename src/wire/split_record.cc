#include "wire/split_record.h"

#include "base/limits.h"
#include "wire/stored.h"

namespace rift::wire {
namespace proto {

// A value takes at least 7 bytes of an entry.
constexpr std::size_t value_refs_max = limits::entry_bytes_max / 7;

void fields(auto& io, Is<ValueRef> auto& m) {
  io.required(1, m.index);
  io.scalar(2, m.number);
  io.scalar(3, m.position);
  io.fixed(4, m.hash);
}

void fields(auto& io, Is<SplitRecord> auto& m) {
  io.required(1, m.rest);
  io.required(2, m.whole_bytes);
  io.messages(3, m.refs, value_refs_max);
}

}  // namespace proto

Bytes encode(const SplitRecord& record) {
  return Bytes(proto::serialize_checked(record, ByteView(&split_record_format, 1)));
}

Result<SplitRecord> decode_split_record(const Bytes& bytes) {
  if (!is_split(bytes)) return fail(Code::corruption, "split record: unknown format");
  const ByteView content = TRY(proto::checked_content(bytes.view().substr(1), "split record"));
  SplitRecord record = TRY(proto::parse<SplitRecord>(content, &bytes, "split record"));
  if (record.refs.empty()) return fail(Code::corruption, "split record: it names no value");
  return record;
}

}  // namespace rift::wire
