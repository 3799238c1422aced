// The part of records.h for the history of cp partitions.
#include "base/limits.h"
#include "wire/client_fields.h"
#include "wire/records.h"
#include "wire/stored.h"

namespace rift::wire {
namespace proto {

constexpr unsigned events_number = 1;
// An event takes at least 7 bytes.
constexpr std::size_t events_max = limits::entry_bytes_max / 7;

void fields(auto& io, Is<HistoryEvent> auto& m) {
  io.enumeration(1, m.kind);
  io.required(2, m.revision);
  io.required(3, m.key);
  io.bytes(4, m.value);
  io.scalar(5, m.create_revision);
  io.scalar(6, m.version);
}

void fields(auto& io, Is<HistoryRecord> auto& m) { io.messages(events_number, m.events, events_max); }

}  // namespace proto

std::size_t encoded_size(std::span<const HistoryEvent> events) {
  std::size_t total = 1;
  for (const HistoryEvent& event : events) {
    const std::size_t size = proto::Sizer::size_of(event);
    total += proto::tag_size(proto::events_number) + proto::varint_size(size) + size;
  }
  return total;
}

// Written by hand, so that encoding a part of an entry's events copies none of them.
Bytes encode_history(std::span<const HistoryEvent> events) {
  std::string out(encoded_size(events), '\0');
  proto::Writer writer(out.data());
  writer.raw(ByteView(&proto::format_byte, 1));
  for (const HistoryEvent& event : events) {
    writer.header(proto::events_number, proto::Sizer::size_of(event));
    fields(writer, event);
  }
  ASSERT(writer.position() == out.data() + out.size());
  return Bytes(std::move(out));
}

Result<HistoryRecord> decode_history(const Bytes& bytes) {
  HistoryRecord record = TRY(proto::load<HistoryRecord>(bytes, &bytes, "history record"));
  if (record.events.empty()) return fail(Code::corruption, "corrupt change history: a record has no events");
  for (std::size_t i = 1; i < record.events.size(); ++i) {
    if (record.events[i - 1].revision > record.events[i].revision)
      return fail(Code::corruption, "corrupt change history: revisions are out of order");
  }
  return record;
}

Event to_event(HistoryEvent event) {
  Event result;
  result.kind = event.kind;
  result.revision = event.revision;
  result.key = std::move(event.key);
  result.value = std::move(event.value);
  result.version.create_revision = event.create_revision;
  result.version.modify_revision = event.revision;
  result.version.version = event.version;
  return result;
}

}  // namespace rift::wire
