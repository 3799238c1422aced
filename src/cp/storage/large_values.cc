#include "cp/storage/large_values.h"

#include <algorithm>

#include "base/hash.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

std::string large_value_key(Space space, const wire::ValueRef& ref) {
  return wire::cp_large_value_key(wire::cp_applied_key(space.partition, space.generation), ref.index, ref.number);
}

template <class Reader>
Result<Bytes> read_large_value(const std::string& key, std::uint64_t hash, Reader& reader) {
  const auto is_sound = [&](const std::optional<Bytes>& value) { return value && xxh3_64(*value) == hash; };
  if (auto value = reader.get(env::Table::state_cp, key); value && is_sound(*value)) return std::move(**value);
  auto again = TRY(reader.reread(env::Table::state_cp, key));
  if (!is_sound(again)) return fail(Code::corruption, "a large value is missing or corrupt");
  return std::move(*again);
}

template <class Reader>
Result<Bytes> join_record(ByteView key, const Bytes& stored, Reader& reader) {
  if (!wire::is_split(stored)) return stored;
  const bool is_row = wire::parse_cp_data_key(key).has_value();
  if (!is_row && !wire::is_cp_history_key(key) && !wire::parse_cp_txn_key(key)) return stored;
  const wire::SplitRecord split = TRY(wire::decode_split_record(stored));
  const auto fill = [&](const std::vector<Bytes*>& values) -> Result<void> {
    for (const wire::ValueRef& ref : split.refs) {
      if (ref.position >= values.size()) return fail(Code::corruption, "split record: a position is out of range");
      Bytes value = TRY(read_large_value(wire::cp_large_value_key(key, ref.index, ref.number), ref.hash, reader));
      *values[ref.position] = std::move(value);
    }
    return {};
  };
  if (is_row) {
    wire::CpValue row = TRY(wire::decode_cp_value(split.rest));
    TRY(fill({&row.value}));
    return wire::encode(row);
  }
  if (wire::is_cp_history_key(key)) {
    wire::HistoryRecord history = TRY(wire::decode_history(split.rest));
    TRY(fill(values_in(history)));
    return wire::encode_history(history.events);
  }
  wire::TxnRecord intent = TRY(wire::decode_txn_record(split.rest));
  TRY(fill(values_in(intent)));
  return wire::encode(intent);
}

}  // namespace

std::vector<Bytes*> values_in(wire::HistoryRecord& record) {
  std::vector<Bytes*> values;
  values.reserve(record.events.size());
  for (wire::HistoryEvent& event : record.events) values.push_back(&event.value);
  return values;
}

std::vector<Bytes*> values_in(wire::TxnRecord& record) {
  std::vector<Bytes*> values;
  values.reserve(record.part.then_steps.size() + record.part.else_steps.size());
  for (Step& step : record.part.then_steps) values.push_back(&step.value);
  for (Step& step : record.part.else_steps) values.push_back(&step.value);
  return values;
}

Result<wire::SplitRecord> parts_of(const Bytes& stored) {
  if (wire::is_split(stored)) return wire::decode_split_record(stored);
  return wire::SplitRecord{.rest = stored, .whole_bytes = stored.size()};
}

Result<wire::CpValue> decode_row(const Bytes& stored) {
  if (!wire::is_split(stored)) return wire::decode_cp_value(stored);
  const wire::SplitRecord split = TRY(wire::decode_split_record(stored));
  wire::CpValue row = TRY(wire::decode_cp_value(split.rest));
  row.ref = split.refs.front();
  return row;
}

Result<std::optional<wire::CpValue>> read_row(Space space, ByteView key, Turn& turn) {
  return read_record(turn, env::Table::state_cp, wire::cp_data_key(space.partition, space.generation, key), decode_row);
}

Result<void> fetch_value(Space space, wire::CpValue& row, Turn& turn) {
  if (row.ref) row.value = TRY(read_large_value(large_value_key(space, *row.ref), row.ref->hash, turn));
  return {};
}

Result<Bytes> whole_record(ByteView key, const Bytes& stored, Turn& turn) { return join_record(key, stored, turn); }

// A Turn's caller repeats the read itself, by decode_record().
Result<Bytes> whole_record(ByteView key, const Bytes& stored, env::Reader& reader) {
  if (auto whole = join_record(key, stored, reader)) return whole;
  const auto again = TRY(reader.reread(env::Table::state_cp, key));
  return join_record(key, again.value_or(stored), reader);
}

Result<std::vector<env::KeyValue>> scan_whole(env::Reader& reader, env::Table table, const env::Range& range,
                                              std::size_t keys_max, std::size_t bytes_max) {
  if (table != env::Table::state_cp) return reader.scan(table, range, keys_max, bytes_max);
  std::vector<env::KeyValue> page;
  env::Range rest = range;
  std::size_t bytes = 0;
  while (page.size() < keys_max) {
    // The pieces grow, because a few split records may fill the page.
    const std::size_t wanted = std::min(keys_max - page.size(), 8 * (page.size() + 1));
    auto piece = TRY(reader.scan(table, rest, wanted, bytes_max - bytes));
    for (env::KeyValue& row : piece) {
      if (wire::is_split(row.value)) row.value = TRY(whole_record(row.key, row.value, reader));
      bytes += row.key.size() + row.value.size();
      page.push_back(std::move(row));
      if (bytes > bytes_max) return page;
    }
    if (piece.size() < wanted) break;
    rest.first = page.back().key + '\0';
  }
  return page;
}

// The applied index of a generation only grows, so no two values get the same key.
void LargeValues::begin_entry(LogIndex index) {
  index_ = index;
  stored_ = 0;
}

void LargeValues::end_entry(Turn& turn) {
  for (const auto& [ref, value] : released_) erase(ref, turn);
  released_.clear();
}

// The node reads the cluster map straight from its row.
bool LargeValues::is_large(const Bytes& value) const {
  return value.size() >= bytes_min_ && space_.partition != topology::system_partition;
}

wire::ValueRef LargeValues::store(const Bytes& value, Turn& turn) {
  if (const auto same = std::ranges::find_if(released_, [&](const auto& it) { return it.second == value; });
      same != released_.end()) {
    MARK(turn.recorder(), "cp.large_value_committed");
    wire::ValueRef ref = same->first;
    ref.position = 0;
    released_.erase(same);
    return ref;
  }
  MARK(turn.recorder(), "cp.large_value_stored");
  const wire::ValueRef ref{.index = index_, .number = stored_++, .hash = xxh3_64(value)};
  turn.put(env::Table::state_cp, large_value_key(space_, ref), value);
  return ref;
}

void LargeValues::erase(const wire::ValueRef& ref, Turn& turn) const {
  turn.erase(env::Table::state_cp, large_value_key(space_, ref));
}

}  // namespace rift::cp
