#include "cp/storage/recovery.h"

#include <algorithm>
#include <deque>

#include <fmt/format.h>

#include "base/limits.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

constexpr std::size_t recovery_page_bytes_max = 4 * limits::mebi;
// Entries kept in memory, so that the core need not read them back at once.
constexpr std::size_t tail_bytes_max = 4 * limits::mebi;

template <class Decode>
auto read_meta(Space space, std::string_view name, Turn& turn, Decode decode) {
  return read_record(turn, env::Table::meta, wire::partition_meta_key(space.partition, name), decode);
}

Result<std::optional<wire::AppliedRecord>> read_applied(Space space, Turn& turn) {
  return read_record(turn, env::Table::state_cp, wire::cp_applied_key(space.partition, space.generation),
                     wire::decode_applied);
}

// The configuration in force at the applied index, and every later one.
Result<std::vector<raft::ConfigAt>> read_configs(const ConfigIndexes& indexes, const Recovered& found, StoredLog& log) {
  std::vector<raft::ConfigAt> configs;
  const auto behind = std::upper_bound(indexes.begin(), indexes.end(), found.applied.index);
  for (auto at = behind == indexes.begin() ? behind : std::prev(behind); at != indexes.end(); ++at) {
    configs.push_back(*at <= found.floor.index ? found.floor.config : TRY(log.config(*at)));
  }
  return configs;
}

// Reads the log from `from` on and sets where it ends, with the newest entries that fit into
// tail_bytes_max.
Result<void> read_tail(LogIndex from, StoredLog& log, raft::Restored& restored) {
  std::deque<raft::Entry> tail;
  std::size_t bytes = 0;
  while (true) {
    auto page = TRY(log.page(from, recovery_page_bytes_max));
    if (page.empty()) break;
    for (raft::Entry& entry : page) {
      if (!tail.empty() && entry.term < tail.back().term) {
        return fail(Code::corruption,
                    fmt::format("corrupt Raft log: the term decreases at entry {}", entry.index.value()));
      }
      bytes += entry.payload.size();
      tail.push_back(std::move(entry));
      for (; bytes > tail_bytes_max && tail.size() > 1; tail.pop_front()) bytes -= tail.front().payload.size();
    }
    from = next(tail.back().index);
  }
  if (tail.empty()) return {};
  restored.last_index = tail.back().index;
  restored.last_term = tail.back().term;
  restored.last_log_time = tail.back().log_time;
  restored.tail.assign(std::make_move_iterator(tail.begin()), std::make_move_iterator(tail.end()));
  return {};
}

Result<void> verify_applied(const wire::AppliedRecord& applied, const LogFloor& floor, StoredLog& log) {
  if (applied.index < floor.index) return fail(Code::corruption, "unapplied entries are missing from the Raft log");
  if (applied.index == LogIndex(0)) return {};
  const auto term = applied.index == floor.index ? std::optional(floor.term) : TRY(log.term(applied.index));
  if (!term)
    return fail(Code::corruption,
                fmt::format("entry {} was applied, but is missing from the Raft log", applied.index.value()));
  if (*term == applied.term) return {};
  return fail(Code::corruption,
              fmt::format("entry {} was applied with one term, but has a different term in the Raft log",
                          applied.index.value()));
}

}  // namespace

Result<void> bootstrap(const BootstrapOptions& options, Turn& turn) {
  const Space space{.partition = options.partition, .generation = options.generation};
  const auto create_key = wire::partition_meta_key(options.partition, "create");
  if (TRY(turn.get(env::Table::meta, create_key)))
    return fail(Code::already_exists, "this replica is already initialized");
  raft::Config config;
  config.voters = options.voters;
  std::sort(config.voters.begin(), config.voters.end());
  TRY(raft::validate(config));
  const raft::Entry founding = raft::founding_entry(config);

  if (!options.first.empty()) {
    raft::Entry first{.term = founding.term,
                      .index = next(founding.index),
                      .kind = raft::EntryKind::command,
                      .log_time = {},
                      .payload = {}};
    first.payload = wire::encode_commands(options.first);
    if (first.payload.size() > limits::entry_bytes_max)
      return fail(Code::too_large, "the first log entry exceeds the size limit");
    put_entry(space, first, turn);
  }
  turn.put(env::Table::meta, create_key, wire::encode(config));
  put_entry(space, founding, turn);
  put_config_indexes(space, {founding.index}, turn);
  put_hard_state(space, raft::HardState{.term = founding.term, .vote = {}}, turn);
  turn.put(
      env::Table::state_cp, wire::cp_applied_key(space.partition, space.generation),
      wire::encode(wire::AppliedRecord{
          .index = {}, .term = {}, .revision = options.before, .compacted = options.before, .swept = options.before}));
  return {};
}

// Term and vote stay. The cluster map may bring this replica back as a learner, and it must not
// vote twice in a term that still goes on. The node then writes the epoch of its cluster map into
// the tombstone.
void remove_replica(PartitionId partition, Turn& turn) {
  const auto all = wire::partition_range(partition);
  const std::string hard_state_key = wire::partition_meta_key(partition, "hard_state");
  turn.erase_range(env::Table::meta, all.first, hard_state_key);
  turn.erase_range(env::Table::meta, hard_state_key + std::string(1, '\0'), all.last);
  for (const env::Table table : {env::Table::log, env::Table::state_cp}) turn.erase_range(table, all.first, all.last);
  turn.put(env::Table::meta, wire::partition_meta_key(partition, "tombstone"), wire::encode_u64(1));
}

Result<Applier> load_applier(Space space, const DedupTable::Limits& limits, Turn& turn) {
  const auto applied = TRY(read_applied(space, turn)).value_or(wire::AppliedRecord());
  auto dedup = TRY(DedupTable::load(space, limits, turn));
  Applier applier(space, applied, std::move(dedup));
  TRY(applier.load_txns(turn));
  return applier;
}

Result<Recovered> recover(Space space, Turn& turn) {
  StoredLog log(space, turn);
  Recovered found;
  const auto hard_state =
      TRY(read_meta(space, "hard_state", turn, [](ByteView bytes) { return wire::decode_hard_state(bytes); }));
  const auto applied = TRY(read_applied(space, turn));
  const auto floor =
      TRY(read_meta(space, "floor", turn, [](ByteView bytes) { return wire::decode_snapshot_meta(bytes); }));
  if (hard_state) found.raft.hard_state = *hard_state;
  if (applied) found.applied = *applied;
  if (floor) found.floor = *floor;
  found.raft.first_index = next(found.floor.index);
  found.raft.before_term = found.raft.last_term = found.floor.term;
  found.raft.before_log_time = found.raft.last_log_time = found.floor.log_time;
  found.raft.last_index = found.floor.index;
  found.raft.applied = found.applied.index;

  TRY(verify_applied(found.applied, found.floor, log));
  const LogIndex begin = std::max(found.applied.index, found.raft.first_index);
  TRY(read_tail(begin, log, found.raft));
  // bootstrap() writes one batch: with a create record there must be a term, an applied record
  // and a log.
  const bool created = TRY(turn.get(env::Table::meta, wire::partition_meta_key(space.partition, "create"))).has_value();
  const bool whole = hard_state && applied && found.raft.last_index != LogIndex(0);
  if (created && !whole)
    return fail(Code::corruption,
                "the replica was initialized, but its Raft log, stored term or applied index is missing");
  if (!hard_state && found.raft.last_index != LogIndex(0))
    return fail(Code::corruption, "the Raft log exists, but the stored term is missing");
  if (hard_state && found.raft.last_term > hard_state->term)
    return fail(Code::corruption, "the last Raft log entry has a higher term than the stored current term");

  found.config_indexes = TRY(read_config_indexes(space, turn));
  if (!found.config_indexes.empty() && found.config_indexes.back() > found.raft.last_index)
    return fail(Code::corruption, "the index of the Raft configuration is past the end of the log");
  found.raft.configs = TRY(read_configs(found.config_indexes, found, log));
  if (created && found.raft.configs.empty())
    return fail(Code::corruption, "the index of the Raft configuration is missing");
  return found;
}

}  // namespace rift::cp
