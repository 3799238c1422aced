#include "cp/apply/state.h"

#include <algorithm>
#include <array>

#include "base/assert.h"
#include "base/hash.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

// The same as wire::encode_u64(0).
const Bytes& expiry_row() {
  static const Bytes row(std::string(1, static_cast<char>(wire::record_format)));
  return row;
}

}  // namespace

wire::CpValue successor(const std::optional<wire::CpValue>& old, Revision revision) {
  const bool exists = is_live(old);
  wire::CpValue now;
  now.create_revision = exists ? old->create_revision : revision;
  now.modify_revision = revision;
  now.version = exists ? old->version + 1 : 1;
  return now;
}

wire::CpValue tombstone(const wire::CpValue& old, Revision revision) {
  wire::CpValue now;
  now.deleted = true;
  now.create_revision = old.create_revision;
  now.modify_revision = revision;
  now.version = old.version + 1;
  return now;
}

// A reference without an index only tells release_value() that a whole row's value was large.
void forget_value(wire::CpValue& old) {
  if (!old.ref && old.value.size() >= HistoryLimits().large_value_bytes_min) old.ref.emplace();
  old.value = Bytes();
  if (old.ref) old.ref->hash = xxh3_64(old.value);
}

void State::begin_entry(const raft::Entry& entry) {
  ASSERT(entry.index == next(applied_.index));
  applied_.index = entry.index;
  applied_.term = entry.term;
  applied_.log_time = std::max(applied_.log_time, entry.log_time);
  large_values_.begin_entry(entry.index);
}

void State::store(const Bytes& key, const std::optional<wire::CpValue>& old, const wire::CpValue& now, Event::Kind kind,
                  Turn& turn) {
  ASSERT(now.modify_revision == applied_.revision);
  // Hash the replaced record too: if it was damaged on disk, this shows when its key is written
  // next.
  if (old) mix(old->ref ? old->ref->hash : xxh3_64(old->value), old->modify_revision.value(), old->version);
  if (old && !old->rows.empty()) discard_rows(old->rows, turn);
  if (old && (old->ref || large_values_.is_large(old->value))) release_value(*old, kind, turn);
  std::optional<wire::ValueRef> ref;
  if (large_values_.is_large(now.value) && !now.deleted) {
    ref = large_values_.store(now.value, turn);
    event_refs_.emplace_back(*ref).position = static_cast<std::uint32_t>(events_.size());
  }
  write_record(key, now, ref, turn);
  index_expiry(key, old ? old->expiry : Duration(), now.expiry, turn);
  events_.push_back(wire::HistoryEvent{.kind = kind,
                                       .revision = now.modify_revision,
                                       .key = key,
                                       .value = now.value,
                                       .create_revision = now.create_revision,
                                       .version = now.version});
}

void State::replace_expiry(const Bytes& key, const wire::CpValue& old, const wire::CpValue& now, Turn& turn) {
  write_record(key, now, old.ref, turn);
  index_expiry(key, old.expiry, now.expiry, turn);
}

// While the history still holds the put, sweep_values() erases the value instead. The delete of a
// whole row counts too, because other replicas may have split it.
void State::release_value(const wire::CpValue& old, Event::Kind kind, Turn& turn) {
  if (old.modify_revision <= applied_.swept) {
    if (!old.ref || old.ref->index == LogIndex()) return;
    MARK(turn.recorder(), "cp.large_value_replaced");
    large_values_.erase(*old.ref, turn);
  } else if (kind != Event::Kind::put) {
    newest_deleted_value_ = std::max(newest_deleted_value_, old.modify_revision);
  }
}

void State::write_record(const Bytes& key, const wire::CpValue& now, const std::optional<wire::ValueRef>& ref,
                         Turn& turn) {
  Bytes record = wire::encode(now);
  mix(xxh3_64(key), xxh3_64(record), applied_.revision.value());
  if (ref) {
    wire::CpValue rest = now;
    rest.value = Bytes();
    record = wire::encode(wire::SplitRecord{.rest = wire::encode(rest), .whole_bytes = record.size(), .refs = {*ref}});
  }
  const std::string disk_key = wire::cp_data_key(space_.partition, space_.generation, key);
  if (!now.deleted) deleted_ranges_.forget(disk_key);
  now.deleted ? turn.put_tombstone(env::Table::state_cp, disk_key, std::move(record))
              : turn.put(env::Table::state_cp, disk_key, std::move(record));
}

// Only keys with a time to live have a row.
void State::index_expiry(const Bytes& key, Duration old, Duration now, Turn& turn) {
  if (old == now) return;
  if (old != Duration::zero()) erase_expiry_row(old, key, turn);
  if (now != Duration::zero()) put_expiry_row(now, key, expiry_row(), turn);
}

void State::postpone_expiry(ByteView key, Duration expiry, Turn& turn) {
  constexpr Duration delay = std::chrono::milliseconds(100);  // all releases must agree on it
  const auto due = static_cast<std::uint64_t>(expiry.count());
  erase_expiry_row(expiry, key, turn);
  put_expiry_row(expiry_after(delay), key, wire::encode_u64(due), turn);
  mix(xxh3_64(key), due, 10);
}

void State::put_expiry_row(Duration at, ByteView key, Bytes value, Turn& turn) {
  const std::string row = wire::cp_expiry_key(space_.partition, space_.generation, at, key);
  turn.put(env::Table::state_cp, row, std::move(value));
  earliest_expiry_ = std::min(earliest_expiry_, at);
  cleared_ = std::min(cleared_, row);
  first_expiry_ = std::min(first_expiry_, row);
}

void State::erase_expiry_row(Duration at, ByteView key, Turn& turn) {
  turn.erase(env::Table::state_cp, wire::cp_expiry_key(space_.partition, space_.generation, at, key));
  ++rows_erased_;
}

// The store steps over every row that was erased one by one, and the first search after a restart
// would meet all of them. A range that was erased as one costs a single step.
void State::clear_passed_expiries(Turn& turn) {
  if (rows_erased_ < rows_erased_max) return;
  const env::Range index = wire::cp_expiry_range(space_.partition, space_.generation);
  const std::string from = std::max(cleared_, index.first);
  if (first_expiry_ <= from) return;
  turn.erase_range(env::Table::state_cp, from, first_expiry_);
  cleared_ = first_expiry_;
  rows_erased_ = 0;
}

env::Range State::due_expiries() const {
  env::Range range = wire::cp_expiry_range(space_.partition, space_.generation, applied_.log_time);
  range.first = std::clamp(first_expiry_, range.first, range.last);
  return range;
}

void State::expired_before(const std::string& first, Duration at, Turn& turn) {
  first_expiry_ = std::max(first_expiry_, first);
  earliest_expiry_ = std::max(earliest_expiry_, at);
  clear_passed_expiries(turn);
}

Result<void> State::find_earliest_expiry(Turn& turn) {
  env::Range range = wire::cp_expiry_range(space_.partition, space_.generation);
  range.first = std::max(first_expiry_, range.first);
  const auto rows = TRY(turn.scan(env::Table::state_cp, range, 1, limits::key_bytes_max));
  earliest_expiry_ = rows.empty() ? Duration::max() : TRY(wire::parse_cp_expiry_key(rows.front().key)).at;
  first_expiry_ = rows.empty() ? range.last : rows.front().key;
  clear_passed_expiries(turn);
  return {};
}

// Clamps the log time, because a malformed entry may hold any number.
Duration State::expiry_after(Duration ttl) const {
  if (ttl <= Duration::zero()) return Duration::zero();
  return std::max(std::min(applied_.log_time, Duration::max() - ttl), Duration::zero()) + ttl;
}

void State::mix(std::uint64_t a, std::uint64_t b, std::uint64_t c) {
  const std::array big_endian{__builtin_bswap64(applied_.hash), __builtin_bswap64(a), __builtin_bswap64(b),
                              __builtin_bswap64(c)};
  applied_.hash = xxh3_64(ByteView(reinterpret_cast<const char*>(big_endian.data()), sizeof(big_endian)));
}

}  // namespace rift::cp
