// State: the stored state of a cp partition: values with their revisions, the expiry index, the
// change history, and a rolling hash over every change. execute() decides on the changes and makes
// them here. They must depend on the log alone: every replica has to reach the same state and hash.
// Owned by Applier, on the shard's thread. history.cc holds the part that writes and erases the
// history.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "base/limits.h"
#include "cp/apply/deleted_ranges.h"
#include "cp/storage/large_values.h"
#include "cp/txn/txn_table.h"
#include "raft/types.h"
#include "rows/tree.h"

namespace rift::cp {

// What an event takes at most in the history, beside its key and value.
constexpr std::size_t history_event_overhead_bytes = 64;
// A longer record is split, but the events of one revision stay together.
constexpr std::size_t history_record_bytes_soft = 2 * limits::entry_bytes_soft;
static_assert(history_record_bytes_soft < limits::entry_bytes_max);

inline bool is_live(const std::optional<wire::CpValue>& value) { return value && !value->deleted; }

// The record that replaces `old` in `revision`, still without a value. It keeps the create
// revision of a key that exists, and starts a new one otherwise.
wire::CpValue successor(const std::optional<wire::CpValue>& old, Revision revision);
// The record that deletes `old`.
wire::CpValue tombstone(const wire::CpValue& old, Revision revision);
// Frees the memory of the value. State::store() then hashes it as empty.
void forget_value(wire::CpValue& old);

class State {
 public:
  State(Space space, wire::AppliedRecord applied) : space_(space), applied_(applied) {}

  const wire::AppliedRecord& applied() const { return applied_; }
  Space space() const { return space_; }
  Result<std::optional<wire::CpValue>> read(ByteView key, Turn& turn) const { return read_value(space_, key, turn); }
  DeletedRanges& deleted_ranges() { return deleted_ranges_; }
  LargeValues& large_values() { return large_values_; }
  // Compacting the history up to here frees the large values of deleted keys. It covers the deletes
  // that this process has applied, and is not a part of the state.
  Revision newest_deleted_value() const { return newest_deleted_value_; }
  TxnTable& txns() { return txns_; }
  const TxnTable& txns() const { return txns_; }
  std::uint64_t count_txn_commit() { return applied_.txn_commits++; }
  void set_txn_records(const wire::TxnRecords& records) {
    applied_.txn_records = records;
    mix(records.dropped, records.bytes, 10);
  }

  void begin_entry(const raft::Entry& entry);
  // Writes the history of the entry's changes.
  void end_entry(Turn& turn);

  // Takes the next revision. An operation that changes something takes one, and all its changes
  // carry it.
  Revision spend() { return applied_.revision = next(applied_.revision); }
  // Replaces `old`, the result of read() or read_row(), by `now`, which carries the revision of the
  // last spend(). Discards the rows of `old`.
  void store(const Bytes& key, const std::optional<wire::CpValue>& old, const wire::CpValue& now, Event::Kind kind,
             Turn& turn);
  // Replaces the record by one that differs in its expiry, without an event in the history: keeping
  // a lock alive is no change.
  void replace_expiry(const Bytes& key, const wire::CpValue& old, const wire::CpValue& now, Turn& turn);
  // Moves the index row of an expired key that a transaction has locked, so that it holds up no
  // other key. The record stays as it is. So the new row names `expiry`, and may outlive the key.
  void postpone_expiry(ByteView key, Duration expiry, Turn& turn);
  // The log time at which a key written now with this time to live expires; zero: never.
  Duration expiry_after(Duration ttl) const;

  // No key expires earlier; zero: unknown; Duration::max(): no key has a time to live. A cache of
  // this process, not a part of the state.
  Duration earliest_expiry() const { return earliest_expiry_; }
  // Looks the earliest expiry up in the index. It starts where the last search ended, because the
  // store steps over every row that was erased one by one.
  Result<void> find_earliest_expiry(Turn& turn);
  // The index rows that are due at the log time of this entry.
  env::Range due_expiries() const;
  // Records that every key with an index row before `first` has been deleted. `at` is the expiry
  // in that row: many keys may expire at the same time.
  void expired_before(const std::string& first, Duration at, Turn& turn);
  void erase_expiry_row(Duration at, ByteView key, Turn& turn);

  void compact(Revision up_to);  // only moves the compaction floor: sweep() erases
  // Erases a bounded part of the history at or below the compaction floor, and the tombstones of
  // its deletes.
  Result<void> sweep(Turn& turn);
  bool has_swept() const { return has_swept_; }

  // In garbage.cc.
  std::string page_key(ByteView name) const;
  // Writes the changed pages, and returns CpValue::rows.
  Bytes store_rows(rows::Tree& tree, Turn& turn);
  // Erases a bounded number of unused pages.
  Result<void> sweep_garbage(Turn& turn);

  // Adds a change to the rolling hash. Every change of the state must pass here.
  void mix(std::uint64_t a, std::uint64_t b, std::uint64_t c);

 private:
  void discard_rows(const Bytes& head, Turn& turn);
  void discard(const rows::Garbage& garbage, Turn& turn);
  void release_value(const wire::CpValue& old, Event::Kind kind, Turn& turn);
  void write_record(const Bytes& key, const wire::CpValue& now, const std::optional<wire::ValueRef>& ref, Turn& turn);
  void index_expiry(const Bytes& key, Duration old, Duration now, Turn& turn);
  void put_expiry_row(Duration at, ByteView key, Bytes value, Turn& turn);
  void clear_passed_expiries(Turn& turn);
  void write_history(std::size_t begin, std::size_t end, Turn& turn);
  Result<void> sweep_record(const wire::HistoryRecord& record, Turn& turn);
  Result<void> sweep_values(const wire::HistoryRecord& record, std::span<const wire::ValueRef> refs, Turn& turn);

  Space space_;
  wire::AppliedRecord applied_;
  std::vector<wire::HistoryEvent> events_;  // of the current entry
  std::vector<wire::ValueRef> event_refs_;  // their positions are in `events_`
  LargeValues large_values_{space_};
  Revision newest_deleted_value_;
  DeletedRanges deleted_ranges_;
  TxnTable txns_{space_};
  Duration earliest_expiry_{};
  std::string first_expiry_;  // no row of the expiry index is before it; empty: unknown
  std::string cleared_;       // up to here the expiry index was erased as a range
  static constexpr std::uint64_t rows_erased_max = 500;
  // Rows erased one by one since that range. After a start the number is unknown, so assume the
  // maximum.
  std::uint64_t rows_erased_ = rows_erased_max;
  // No more history can be erased until the compaction floor rises. False also means unknown.
  bool has_swept_ = false;
};

}  // namespace rift::cp
