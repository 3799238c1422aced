#include "cp/storage/stored_log.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/assert.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

constexpr std::size_t page_entries_max = 1024;
constexpr std::uint64_t single_erases_max = 16;  // a longer truncated tail is erased as a range

auto entry_decoder(LogIndex index) {
  return [index](ByteView bytes) { return wire::decode_log_record(bytes, index); };
}

template <class Reader>
Result<raft::ConfigAt> read_config(Space space, LogIndex index, Reader& reader) {
  const auto key = wire::log_key(space.partition, space.group, index);
  auto record = TRY(reader.get(env::Table::log, key));
  if (!record || !wire::decode_log_record(*record, index)) record = TRY(reader.reread(env::Table::log, key));
  if (!record) return fail(Code::corruption, fmt::format("entry {} is missing from the log", index.value()));
  const auto entry = TRY(wire::decode_log_record(*record, index));
  if (entry.kind != raft::EntryKind::config) {
    return fail(Code::corruption, fmt::format("log entry {} should be a Raft configuration", index.value()));
  }
  return raft::ConfigAt{.index = index, .config = TRY(raft::decode_config(entry.payload))};
}

template <class Reader>
Result<ConfigIndexes> read_indexes(Space space, Reader& reader) {
  const auto stored = TRY(reader.get(env::Table::meta, wire::partition_meta_key(space.partition, "config")));
  if (!stored) return ConfigIndexes();
  return wire::decode_config_indexes(*stored);
}

template <class Reader>
Result<std::optional<raft::ConfigAt>> find_config(Space space, const ConfigIndexes& indexes, const LogFloor& floor,
                                                  LogIndex index, Reader& reader) {
  const auto behind = std::upper_bound(indexes.begin(), indexes.end(), index);
  if (behind == indexes.begin() || index < floor.index) return std::optional<raft::ConfigAt>();
  const LogIndex at = *std::prev(behind);
  if (at <= floor.index) return std::optional(floor.config);
  return std::optional(TRY(read_config(space, at, reader)));
}

template <class Reader>
Result<std::optional<raft::ConfigAt>> stored_config(Space space, LogIndex index, Reader& reader) {
  const ConfigIndexes indexes = TRY(read_indexes(space, reader));
  const auto stored = TRY(reader.get(env::Table::meta, wire::partition_meta_key(space.partition, "floor")));
  const LogFloor floor = stored ? TRY(wire::decode_snapshot_meta(*stored)) : LogFloor{};
  return find_config(space, indexes, floor, index, reader);
}

}  // namespace

Result<std::vector<raft::Entry>> StoredLog::page(LogIndex from, std::size_t bytes_max) {
  const auto range = wire::log_range(space_.partition, space_.group, from, LogIndex(~std::uint64_t{0}));
  auto records = TRY(turn_.scan(env::Table::log, range, page_entries_max, bytes_max));
  std::vector<raft::Entry> entries;
  entries.reserve(records.size());
  LogIndex expected = from;
  for (auto& record : records) {
    const LogIndex found = TRY(wire::parse_log_key(record.key));
    if (found != expected) {
      return fail(Code::corruption, fmt::format("found log entry {}, expected {}", found.value(), expected.value()));
    }
    entries.push_back(TRY(decode_record(turn_, env::Table::log, record.key, record.value, entry_decoder(expected))));
    expected = next(expected);
  }
  return entries;
}

Result<std::vector<raft::Entry>> StoredLog::read(LogIndex from, LogIndex to, std::size_t bytes_max) {
  std::vector<raft::Entry> entries;
  std::size_t bytes = 0;
  for (LogIndex index = from; index <= to; index = next(index)) {
    const auto key = wire::log_key(space_.partition, space_.group, index);
    auto record = TRY(read_record(turn_, env::Table::log, key, entry_decoder(index)));
    if (!record) return fail(Code::corruption, fmt::format("entry {} is missing from the log", index.value()));
    raft::Entry& entry = *record;
    bytes += entry.payload.size();
    if (bytes > bytes_max && !entries.empty()) break;
    entries.push_back(std::move(entry));
  }
  return entries;
}

Result<raft::ConfigAt> StoredLog::config(LogIndex index) { return read_config(space_, index, turn_); }

Result<std::optional<Term>> StoredLog::term(LogIndex index) {
  const auto key = wire::log_key(space_.partition, space_.group, index);
  const auto entry = TRY(read_record(turn_, env::Table::log, key, entry_decoder(index)));
  return entry ? std::optional(entry->term) : std::nullopt;
}

void LogWriter::write(const raft::Effects& effects, Turn& turn) {
  if (effects.installed) install(*effects.installed, turn);
  if (effects.truncation) erase(*effects.truncation, turn);
  for (const raft::Entry& entry : effects.entries) {
    put_entry(space_, entry, turn);
    if (entry.kind != raft::EntryKind::config) continue;
    configs_.push_back(entry.index);
    put_configs(turn);
  }
  if (effects.hard_state) put_hard_state(space_, *effects.hard_state, turn);
}

void LogWriter::install(const raft::SnapshotMeta& meta, Turn& turn) {
  const auto all = wire::log_range(space_.partition, space_.group, LogIndex(0), LogIndex(~std::uint64_t{0}));
  turn.erase_range(env::Table::log, all.first, all.last);
  floor_ = meta;
  put_floor(space_, floor_, turn);
  configs_ = {meta.config.index};
  put_configs(turn);
}

Result<void> LogWriter::compact(const raft::LogPosition& last, Turn& turn) {
  ASSERT(last.index > floor_.index);
  auto config = TRY(find_config(space_, configs_, floor_, last.index, turn));
  ASSERT(config.has_value());
  const auto range = wire::log_range(space_.partition, space_.group, next(floor_.index), next(last.index));
  turn.erase_range(env::Table::log, range.first, range.last);
  floor_ = LogFloor{.index = last.index, .term = last.term, .log_time = last.log_time, .config = std::move(*config)};
  put_floor(space_, floor_, turn);
  const auto kept = std::find(configs_.begin(), configs_.end(), floor_.config.index);
  ASSERT(kept != configs_.end());
  if (kept == configs_.begin()) return {};
  configs_.erase(configs_.begin(), kept);
  put_configs(turn);
  return {};
}

// Also erases entries that the new ones would overwrite: if the new log is shorter, no stale tail
// may remain after its end.
void LogWriter::erase(const raft::Truncation& truncation, Turn& turn) {
  ASSERT(truncation.from <= truncation.to);
  if (truncation.to - truncation.from >= single_erases_max) {
    const auto range = wire::log_range(space_.partition, space_.group, truncation.from, next(truncation.to));
    turn.erase_range(env::Table::log, range.first, range.last);
  } else {
    for (LogIndex index = truncation.from; index <= truncation.to; index = next(index)) {
      turn.erase(env::Table::log, wire::log_key(space_.partition, space_.group, index));
    }
  }
  if (configs_.empty() || configs_.back() < truncation.from) return;
  configs_.erase(std::lower_bound(configs_.begin(), configs_.end(), truncation.from), configs_.end());
  put_configs(turn);
}

void LogWriter::put_configs(Turn& turn) const { put_config_indexes(space_, configs_, turn); }

void put_entry(Space space, const raft::Entry& entry, Turn& turn) {
  turn.put(env::Table::log, wire::log_key(space.partition, space.group, entry.index), wire::encode_log_record(entry));
}

void put_hard_state(Space space, const raft::HardState& state, Turn& turn) {
  turn.put(env::Table::meta, wire::partition_meta_key(space.partition, "hard_state"), wire::encode(state));
}

void put_config_indexes(Space space, const ConfigIndexes& indexes, Turn& turn) {
  turn.put(env::Table::meta, wire::partition_meta_key(space.partition, "config"), wire::encode_config_indexes(indexes));
}

void put_floor(Space space, const LogFloor& floor, Turn& turn) {
  turn.put(env::Table::meta, wire::partition_meta_key(space.partition, "floor"), wire::encode(floor));
}

Result<ConfigIndexes> read_config_indexes(Space space, Turn& turn) { return read_indexes(space, turn); }

Result<std::optional<raft::ConfigAt>> newest_config(Space space, Turn& turn) {
  return stored_config(space, LogIndex(~std::uint64_t{0}), turn);
}

Result<std::optional<raft::ConfigAt>> config_at(Space space, LogIndex index, env::Reader& reader) {
  return stored_config(space, index, reader);
}

}  // namespace rift::cp
