// The commands that may change many keys (del_range, expire), and compact.
#include "cp/apply/execute.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

// Limits of one command. The client continues at next_key; the leader proposes another expire.
// Replicas of another release must stop at the same key, so the first three must not change.
constexpr std::size_t deleted_key_bytes_max = 512 * limits::kibi;
constexpr std::size_t examined_keys_max = 4 * limits::batch_ops_max;
constexpr std::size_t examined_bytes_max = 4 * limits::mebi;
constexpr std::size_t page_keys_max = 256;
constexpr std::size_t range_page_bytes_max = limits::mebi;
// The events of one revision go into one history record, which must not exceed a log entry.
static_assert(deleted_key_bytes_max + limits::batch_ops_max * history_event_overhead_bytes < limits::entry_bytes_max);

struct Victim {
  Bytes key;
  wire::CpValue value;
};

struct Found {
  std::vector<Victim> victims;
  Bytes next_key;  // empty: nothing is left
};

env::Range range_of(const wire::Command& command, Space space) {
  env::Range range = wire::cp_data_range(space.partition, space.generation);
  if (!command.key.empty()) range.first = wire::cp_data_key(space.partition, space.generation, command.key);
  if (command.operands && !command.operands->range_end.empty())
    range.last = wire::cp_data_key(space.partition, space.generation, command.operands->range_end);
  return range;
}

// Counts the limits key by key: every replica must stop at the same key, however its store cuts
// the pages. The caller must delete the victims: `runs` already takes them for deleted.
Result<Found> find_victims(env::Range range, DeletedRanges::Finder runs, Turn& turn) {
  Found found;
  std::size_t examined = 0;
  std::uint64_t bytes = 0;
  std::size_t key_bytes = 0;
  while (range.first < range.last) {
    auto page = TRY(turn.scan(env::Table::state_cp, range, page_keys_max, range_page_bytes_max));
    if (page.empty()) break;
    for (auto& record : page) {
      const ByteView key = TRY(wire::parse_cp_data_key(record.key));
      const bool full = found.victims.size() == limits::batch_ops_max || key_bytes > deleted_key_bytes_max - key.size();
      if (full || examined == examined_keys_max || bytes > examined_bytes_max) {
        found.next_key = Bytes(key);
        runs.end_before(record.key);
        return found;
      }
      ++examined;
      auto value = TRY(decode_record(turn, env::Table::state_cp, record.key, record.value, decode_row));
      bytes += TRY(parts_of(record.value)).whole_bytes;
      runs.pass(record.key, value.deleted || !value.lock);
      if (value.deleted || value.lock) continue;
      key_bytes += key.size();
      forget_value(value);
      found.victims.push_back(Victim{.key = Bytes(key), .value = std::move(value)});
    }
    range.first = page.back().key + std::string(1, '\0');
  }
  runs.end_before(range.first);
  return found;
}

}  // namespace

// Locks stay, because a holder would not notice that its lock is gone.
Result<Applied> execute_del_range(const wire::Command& command, State& state, Turn& turn) {
  Found found =
      TRY(find_victims(range_of(command, state.space()), DeletedRanges::Finder(state.deleted_ranges()), turn));
  Results results;
  results.deleted = found.victims.size();
  results.next_key = std::move(found.next_key);
  if (!found.victims.empty()) results.revision = state.spend();
  for (const Victim& victim : found.victims) {
    state.store(victim.key, victim.value, tombstone(victim.value, results.revision), Event::Kind::del, turn);
  }
  Applied result;
  result.version.modify_revision = results.revision;
  result.results = std::move(results);
  return result;
}

// The entry names no keys: what has expired is decided here, when it is applied. Earlier writes and
// keep-alives in the log have already moved their index rows, so an expire entry of a deposed
// leader deletes no key that is still alive.
Result<Applied> execute_expire(State& state, Turn& turn) {
  env::Range range = state.due_expiries();
  Applied result;
  std::size_t rows = 0;
  std::size_t key_bytes = 0;
  while (true) {
    const auto page = TRY(turn.scan(env::Table::state_cp, range, page_keys_max, range_page_bytes_max));
    if (page.empty()) break;
    for (const auto& row : page) {
      const auto due = TRY(wire::parse_cp_expiry_key(row.key));
      if (rows == limits::expired_keys_per_entry_max || key_bytes > deleted_key_bytes_max - due.user_key.size()) {
        state.expired_before(row.key, due.at, turn);
        return result;
      }
      ++rows;
      key_bytes += due.user_key.size();
      const auto old = TRY(read_row(state.space(), due.user_key, turn));
      const Duration postponed(wire::decode_u64(row.value).value_or(0));
      if (postponed != Duration::zero()) {
        state.erase_expiry_row(due.at, due.user_key, turn);
        if (!is_live(old) || old->expiry != postponed) continue;  // the key was written meanwhile
      } else if (!is_live(old) || old->expiry != due.at) {
        return fail(Code::corruption, "corrupt TTL index: an entry does not match the expiry time of its key");
      }
      if (state.txns().has_locks() && state.txns().blocker(access_of(Verb::del, Bytes(due.user_key), {})) != nullptr) {
        MARK(turn.recorder(), "cp.expiry_waits_for_txn");
        state.postpone_expiry(due.user_key, old->expiry, turn);
        continue;
      }
      if (result.version.modify_revision == Revision()) result.version.modify_revision = state.spend();
      state.store(Bytes(due.user_key), old, tombstone(*old, state.applied().revision), Event::Kind::expired, turn);
    }
    range.first = page.back().key + std::string(1, '\0');
  }
  state.expired_before(range.last, state.applied().log_time, turn);
  return result;
}

// Values stay. But watches can no longer start at these revisions, and State::sweep() erases the
// tombstones of their deletes.
Applied execute_compact(const wire::Command& command, State& state) {
  const Revision up_to = command.operands ? command.operands->revision : Revision();
  if (up_to > state.applied().revision)
    return refused(Code::invalid, Outcome::not_done, "cannot compact up to a future revision");
  state.compact(up_to);
  Applied result;
  result.results.emplace().compacted = state.applied().compacted;
  return result;
}

}  // namespace rift::cp
