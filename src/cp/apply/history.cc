// The part of State that writes the change history, which watches read, and erases it again after
// a compaction. A record holds one or more revisions of one entry, and its key is the first.
#include <algorithm>

#include "base/hash.h"
#include "cp/apply/state.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

// What one entry erases at most, usually far more than it adds. Replicas of another release must
// stop at the same record, so these must not change.
constexpr std::size_t swept_records_max = 64;
constexpr std::size_t swept_bytes_max = 256 * limits::kibi;

std::size_t bytes_of(const wire::HistoryEvent& event) {
  return history_event_overhead_bytes + event.key.size() + event.value.size();
}

Result<std::pair<wire::HistoryRecord, wire::SplitRecord>> decode_without_values(const Bytes& stored) {
  wire::SplitRecord parts = TRY(parts_of(stored));
  wire::HistoryRecord record = TRY(wire::decode_history(parts.rest));
  return std::pair(std::move(record), std::move(parts));
}

}  // namespace

// A history record must fit where a log entry fits. An entry with many range deletes has more
// events than that, so they go into several records. The events of one revision stay together.
void State::end_entry(Turn& turn) {
  large_values_.end_entry(turn);
  if (events_.empty()) return;
  std::size_t begin = 0;
  std::size_t end = 0;
  std::size_t bytes = 0;  // size of the events in [begin, end)
  while (end < events_.size()) {
    std::size_t after = end;
    std::size_t more = 0;
    for (; after < events_.size() && events_[after].revision == events_[end].revision; ++after)
      more += bytes_of(events_[after]);
    if (end > begin && bytes + more > history_record_bytes_soft) {
      write_history(begin, end, turn);
      begin = end;
      bytes = 0;
    }
    bytes += more;
    end = after;
  }
  write_history(begin, end, turn);
  events_.clear();
  event_refs_.clear();
}

void State::write_history(std::size_t begin, std::size_t end, Turn& turn) {
  const auto events = std::span<const wire::HistoryEvent>(events_).subspan(begin, end - begin);
  wire::SplitRecord split{.whole_bytes = event_refs_.empty() ? 0 : wire::encoded_size(events)};
  for (const wire::ValueRef& ref : event_refs_) {
    if (ref.position < begin || ref.position >= end) continue;
    events_[ref.position].value = Bytes();
    split.refs.emplace_back(ref).position -= static_cast<std::uint32_t>(begin);
  }
  split.rest = wire::encode_history(events);
  applied_.history_bytes += split.refs.empty() ? split.rest.size() : split.whole_bytes;
  turn.put(env::Table::state_cp, wire::cp_history_key(space_.partition, space_.generation, events.front().revision),
           split.refs.empty() ? split.rest : wire::encode(split));
}

void State::compact(Revision up_to) {
  if (up_to <= applied_.compacted) return;
  applied_.compacted = up_to;
  has_swept_ = false;
  // What enters the hash, here and below, must not change: replicas of two releases compare it.
  mix(up_to.value(), 0, 1);
}

// Counts the limits record by record: every replica must stop at the same record, however its
// store cuts the pages.
Result<void> State::sweep(Turn& turn) {
  if (has_swept_) return {};
  const auto key_of = [&](Revision first) { return wire::cp_history_key(space_.partition, space_.generation, first); };
  const env::Range range{.first = key_of(next(applied_.swept)), .last = key_of(next(applied_.compacted))};
  auto page = applied_.swept < applied_.compacted
                  ? TRY(turn.scan(env::Table::state_cp, range, swept_records_max, limits::mebi))
                  : std::vector<env::KeyValue>();
  std::uint64_t bytes = 0;
  for (auto& stored : page) {
    if (bytes > swept_bytes_max) return {};
    const auto [record, parts] =
        TRY(decode_record(turn, env::Table::state_cp, stored.key, stored.value, decode_without_values));
    // Records are erased whole, so this one has to wait.
    if (record.events.back().revision > applied_.compacted) {
      has_swept_ = true;
      return {};
    }
    TRY(sweep_record(record, turn));
    TRY(sweep_values(record, parts.refs, turn));
    turn.erase(env::Table::state_cp, stored.key);
    applied_.swept = record.events.back().revision;
    applied_.history_bytes -= std::min<std::uint64_t>(applied_.history_bytes, parts.whole_bytes);
    bytes += parts.whole_bytes;
    mix(applied_.swept.value(), record.events.size(), 2);
  }
  has_swept_ = page.empty();
  return {};
}

// A tombstone says which delete removed a key. At or below the compaction floor it is not needed:
// reads of the key return the floor instead.
Result<void> State::sweep_record(const wire::HistoryRecord& record, Turn& turn) {
  for (const wire::HistoryEvent& event : record.events) {
    if (event.kind == Event::Kind::put) continue;
    const auto now = TRY(read_row(space_, event.key, turn));
    if (!now || !now->deleted || now->modify_revision != event.revision) continue;
    const std::string key = wire::cp_data_key(space_.partition, space_.generation, event.key);
    turn.erase(env::Table::state_cp, key);
    deleted_ranges_.forget(key);
    mix(xxh3_64(event.key), event.revision.value(), 3);
  }
  return {};
}

// While the key's row still refers to a value, release_value() erases it instead.
Result<void> State::sweep_values(const wire::HistoryRecord& record, std::span<const wire::ValueRef> refs, Turn& turn) {
  for (const wire::ValueRef& ref : refs) {
    if (ref.position >= record.events.size()) return fail(Code::corruption, "split record: a position is out of range");
    const auto row = TRY(read_row(space_, record.events[ref.position].key, turn));
    if (row && row->ref && row->ref->index == ref.index && row->ref->number == ref.number) continue;
    MARK(turn.recorder(), "cp.large_value_swept");
    large_values_.erase(ref, turn);
  }
  return {};
}

}  // namespace rift::cp
