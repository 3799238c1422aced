#include "engine/journal.h"

#include <algorithm>

#include "base/coding.h"

namespace rift::engine {
namespace {

using Kind = env::WriteBatch::Kind;

constexpr std::size_t moved_rows_min = 32;
constexpr std::size_t drained_rows_max = 4096;

// A record is a sequence of changes. Each has two 32-bit numbers, then its key and its value. The
// first number holds the table (4 bits), the kind of change (4) and the size of the key (24). The
// second is the size of the value.
constexpr std::uint32_t key_size_mask = 0xffffff;
constexpr std::size_t change_head_bytes = 8;

void add_to(env::WriteBatch& batch, const env::WriteBatch::Entry& entry, const Bytes& value) {
  switch (entry.kind) {
    case Kind::put:
      return entry.is_tombstone ? batch.put_tombstone(entry.table, entry.key, value)
                                : batch.put(entry.table, entry.key, value);
    case Kind::erase:
      return batch.erase(entry.table, entry.key);
    case Kind::erase_range:
      return batch.erase_range(entry.table, entry.key, value);
  }
}

}  // namespace

Result<void> Journal::replay(ByteView record) {
  bytes_ += record.size();
  is_replayed_ = true;
  while (!record.empty()) {
    KeyReader reader(record);
    const std::uint32_t head = TRY(reader.u32());
    const std::size_t value_bytes = TRY(reader.u32());
    const std::size_t key_bytes = head & key_size_mask;
    const auto kind = static_cast<Change>(head >> 24 & 0xf);
    record = reader.rest();
    if (head >> 28 >= env::table_count || kind > Change::forget_range || key_bytes + value_bytes > record.size())
      return fail(Code::corruption, "a record is malformed");
    change(static_cast<env::Table>(head >> 28), kind, record.substr(0, key_bytes),
           Bytes(record.substr(key_bytes, value_bytes)));
    record.remove_prefix(key_bytes + value_bytes);
  }
  return {};
}

Journal::Change Journal::change_of(const env::WriteBatch::Entry& entry) const {
  if (entry.kind == Kind::erase_range) return Change::forget_range;
  if (drains_ || entry.key.size() + entry.value.size() > thresholds_.waiting_row_bytes_max) return Change::forget;
  if (entry.kind == Kind::erase) return Change::erase;
  return entry.is_tombstone ? Change::tombstone : Change::put;
}

void Journal::change(env::Table table, Change kind, ByteView key, const Bytes& value) {
  WriteBack& rows = tables_[static_cast<std::size_t>(table)];
  if (kind == Change::forget) return rows.forget(key);
  if (kind == Change::forget_range) return rows.forget(key, value);
  rows.set(key, {.value = value.is_whole() ? value : Bytes(value.view()),
                 .is_erased = kind == Change::erase,
                 .is_tombstone = kind == Change::tombstone});
}

std::size_t Journal::waiting_rows() const {
  std::size_t rows = 0;
  for (const WriteBack& table : tables_) rows += table.rows().size();
  return rows;
}

// These take constant time, so every build checks them after every batch.
void Journal::check_invariants() const {
  ASSERT(waiting_rows() * change_head_bytes <= bytes_);  // a stored record holds each waiting row
  ASSERT(rows_to_bypass_ <= thresholds_.bypassed_rows);
  if (!checkpoint_) return;
  ASSERT(checkpoint_->bytes > 0);
  ASSERT(checkpoint_->bytes <= bytes_);
  ASSERT(checkpoint_->table < tables_.size());
}

bool Journal::is_checkpoint_due() const {
  return !is_empty() &&
         (drains_ || is_replayed_ || bytes_ > bytes_max_ || waiting_rows() > thresholds_.waiting_rows_max);
}

const Journal::Plan& Journal::plan(const env::WriteBatch& batch, const Terms& terms) {
  drains_ = terms.drains || bytes_max_ == 0 || rows_to_bypass_ > 0;
  plan_.moved.clear();
  plan_.direct.clear();
  plan_.record.clear();
  plan_.obsolete_before = 0;
  if (!checkpoint_ && is_checkpoint_due()) checkpoint_ = Checkpoint{.began_at = terms.number, .bytes = bytes_};
  // The walk must be faster than the new rows that appear ahead of it.
  if (checkpoint_)
    plan_moves(terms.drains ? drained_rows_max : moved_rows_min + 2 * batch.size(), terms.spare_bytes_max);

  const bool has_records = bytes_ > (plan_.obsolete_before > 0 ? checkpoint_->bytes : 0);
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const auto entry = batch.at(i);
    const Change kind = change_of(entry);
    const bool is_direct = kind == Change::forget || kind == Change::forget_range;
    if (is_direct) add_to(plan_.direct, entry, batch.value_at(i));
    // Even if no row of this key waits now, a replay may bring back one that was moved.
    if (is_direct && !has_records && plan_.record.empty()) continue;
    const ByteView value = kind == Change::forget ? ByteView() : entry.value;
    ASSERT(entry.key.size() <= key_size_mask);
    const std::uint64_t head =
        static_cast<std::uint64_t>(entry.table) << 28 | static_cast<std::uint64_t>(kind) << 24 | entry.key.size();
    put_u64(plan_.record, head << 32 | value.size());
    plan_.record.append(entry.key).append(value);
  }
  ASSERT(plan_.moved.bytes() <= terms.spare_bytes_max);
  ASSERT(plan_.obsolete_before <= terms.number);  // the new record stays
  ASSERT(plan_.direct.size() == batch.size() || !plan_.record.empty());
  return plan_;
}

void Journal::plan_moves(std::size_t rows_max, std::uint64_t bytes_max) {
  ByteView from = checkpoint_->key;
  for (std::size_t table = checkpoint_->table; table < tables_.size(); ++table, from = {}) {
    const WriteBack::Rows& rows = tables_[table].rows();
    for (auto next = rows.lower_bound(from); next != rows.end(); ++next) {
      const auto& [key, row] = *next;
      if (plan_.moved.size() == rows_max || plan_.moved.bytes() + key.size() + row.value.size() > bytes_max) return;
      add_to(plan_.moved,
             {.table = static_cast<env::Table>(table),
              .kind = row.is_erased ? Kind::erase : Kind::put,
              .key = key,
              .value = row.value,
              .is_tombstone = row.is_tombstone},
             row.value);
    }
  }
  plan_.obsolete_before = checkpoint_->began_at;
}

void Journal::end_checkpoint() {
  const bool was_in_vain = rows_moved_ >= thresholds_.waiting_rows_max && 2 * rows_moved_ > rows_taken_;
  if (was_in_vain && !drains_ && !is_replayed_) rows_to_bypass_ = thresholds_.bypassed_rows;
  rows_moved_ = rows_taken_ = 0;
  bytes_ -= checkpoint_->bytes;
  checkpoint_.reset();
  is_replayed_ = false;
}

void Journal::commit(const env::WriteBatch& batch) {
  ASSERT(plan_.direct.size() <= batch.size());
  ASSERT(checkpoint_ || (plan_.moved.empty() && plan_.obsolete_before == 0));
  for (std::size_t i = 0; i < plan_.moved.size(); ++i) {
    const auto entry = plan_.moved.at(i);
    checkpoint_->table = static_cast<std::size_t>(entry.table);
    checkpoint_->key = entry.key;
    tables_[checkpoint_->table].forget(entry.key);
  }
  rows_moved_ += plan_.moved.size();
  if (plan_.obsolete_before > 0) end_checkpoint();
  rows_taken_ += batch.size() - plan_.direct.size();
  rows_to_bypass_ -= std::min(rows_to_bypass_, batch.size());
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const auto entry = batch.at(i);
    change(entry.table, change_of(entry), entry.key, batch.value_at(i));
  }
  bytes_ += plan_.record.size();
  plan_.direct.clear();  // releases the large values
  check_invariants();
}

}  // namespace rift::engine
