#include "cp/txn/commit_records.h"

#include "base/hash.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

// More than any record. Records are dropped whole, so without this slack each delete would leave
// the next one less room, until no record is left.
constexpr std::uint64_t delete_room_step = 512;

struct KeptCommit {
  LogIndex index{};
  std::uint64_t bytes = 0;
};

std::uint32_t slot_of_commit(std::uint64_t number) {
  return static_cast<std::uint32_t>(number % wire::txn_commits_kept);
}

std::string key_of_slot(std::uint32_t slot, const State& state) {
  return wire::cp_txn_commit_key(state.space().partition, state.space().generation, slot);
}

// A quorum recovery may have given the record up. Then nothing before this entry counts as covered.
Result<KeptCommit> read_commit(std::uint64_t number, const State& state, Turn& turn) {
  const auto decode = [](const Bytes& stored) -> Result<KeptCommit> {
    return KeptCommit{.index = TRY(wire::decode_txn_record(stored)).index, .bytes = stored.size()};
  };
  const auto found = TRY(read_record(turn, env::Table::state_cp, key_of_slot(slot_of_commit(number), state), decode));
  return found.value_or(KeptCommit{.index = state.applied().index});
}

// Erases every slot but those of the commits from `first` on.
void keep_commits_from(std::uint64_t first, const State& state, Turn& turn) {
  const auto erase = [&](std::uint32_t from, std::uint32_t to) {
    if (from < to) turn.erase_range(env::Table::state_cp, key_of_slot(from, state), key_of_slot(to, state));
  };
  const std::uint64_t kept = state.applied().txn_commits - first;
  const std::uint32_t begin = slot_of_commit(first);
  const auto end = static_cast<std::uint32_t>(begin + kept);
  if (end >= wire::txn_commits_kept) return erase(end - wire::txn_commits_kept, begin);
  erase(0, begin);
  erase(end, wire::txn_commits_kept);
}

Result<void> drop_oldest_commit(State& state, Turn& turn) {
  wire::TxnRecords records = state.applied().txn_records;
  const KeptCommit oldest = TRY(read_commit(records.dropped, state, turn));
  turn.erase(env::Table::state_cp, key_of_slot(slot_of_commit(records.dropped), state));
  const bool was_last = ++records.dropped == state.applied().txn_commits;
  records.bytes = was_last ? 0 : records.bytes - std::min(records.bytes, oldest.bytes);
  records.dropped_index = std::max(records.dropped_index, oldest.index);
  state.set_txn_records(records);
  return {};
}

void put_commit(const Bytes& record, State& state, Turn& turn) {
  const std::uint32_t slot = slot_of_commit(state.count_txn_commit());
  turn.put(env::Table::state_cp, key_of_slot(slot, state), record);
  state.mix(xxh3_64(record), slot, 9);
}

}  // namespace

Result<void> add_commit_record(const wire::TxnRecord& record, RecordGrowth growth, State& state, Turn& turn) {
  const Bytes encoded = wire::encode(record);
  if (growth == RecordGrowth::unbounded) {
    put_commit(encoded, state, turn);
    return {};
  }
  TRY(count_commit_records(state, turn));
  const wire::AppliedRecord& applied = state.applied();
  const std::uint64_t in_use = (applied.txn_records.bytes + delete_room_step - 1) / delete_room_step * delete_room_step;
  const std::uint64_t room = growth == RecordGrowth::none ? in_use : wire::txn_commit_bytes_max;
  const auto kept = [&] { return applied.txn_commits - applied.txn_records.dropped; };
  while (kept() == wire::txn_commits_kept || (kept() > 0 && applied.txn_records.bytes + encoded.size() > room))
    TRY(drop_oldest_commit(state, turn));
  if (encoded.size() > room) {
    state.set_txn_records({.dropped = state.count_txn_commit() + 1, .dropped_index = applied.index});
    return {};
  }
  put_commit(encoded, state, turn);
  wire::TxnRecords records = applied.txn_records;
  records.bytes += encoded.size();
  state.set_txn_records(records);
  return {};
}

// Reads from the newest record back, and so little more than it keeps.
Result<void> count_commit_records(State& state, Turn& turn) {
  const std::uint64_t commits = state.applied().txn_commits;
  if (commits == 0 || are_commit_records_counted(state.applied())) return {};
  MARK(turn.recorder(), "cp.commit_records_counted");
  wire::TxnRecords records{.dropped = commits};
  while (records.dropped > 0 && commits - records.dropped < wire::txn_commits_kept) {
    const KeptCommit older = TRY(read_commit(records.dropped - 1, state, turn));
    if (older.bytes > 0 || records.bytes == 0) records.dropped_index = older.index;
    if (older.bytes == 0 || records.bytes + older.bytes > wire::txn_commit_bytes_max) break;
    records.bytes += older.bytes;
    --records.dropped;
  }
  if (records.dropped > 0) keep_commits_from(records.dropped, state, turn);
  if (records.dropped == 0) records.dropped_index = {};
  state.set_txn_records(records);
  return {};
}

void drop_commit_records(State& state, Turn& turn) {
  const wire::AppliedRecord& applied = state.applied();
  if (applied.txn_records.dropped == applied.txn_commits) return;
  keep_commits_from(applied.txn_commits, state, turn);
  state.set_txn_records({.dropped = applied.txn_commits, .dropped_index = applied.index});
}

}  // namespace rift::cp
