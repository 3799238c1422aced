#include "cp/txn/txn_table.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/limits.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {

Result<void> TxnTable::load(Turn& turn) {
  env::Range rest = wire::cp_txn_range(space_.partition, space_.generation);
  while (true) {
    auto page = TRY(turn.scan(env::Table::state_cp, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (page.empty()) return {};
    for (env::KeyValue& row : page) {
      const std::uint32_t slot = TRY(wire::parse_cp_txn_key(row.key));
      if (slot >= wire::txn_open_max) return fail(Code::corruption, "corrupt storage key of a transaction");
      const auto decode = [&](const Bytes& stored) -> Result<void> {
        const Bytes whole = TRY(whole_record(row.key, stored, turn));
        wire::SplitRecord parts = TRY(parts_of(stored));
        return remember(slot, whole, std::move(parts.refs), turn.now().steady);
      };
      TRY(decode_record(turn, env::Table::state_cp, row.key, row.value, decode));
    }
    rest.first = page.back().key + '\0';
  }
}

Result<void> TxnTable::remember(std::uint32_t slot, const Bytes& whole, std::vector<wire::ValueRef> refs, Time now) {
  OpenTxn txn{.record = TRY(wire::decode_txn_record(whole)), .slot = slot, .bytes = whole.size(), .seen_at = now};
  txn.refs = std::move(refs);
  const wire::TxnId id = txn.record.id;
  if (open_.contains(id)) return fail(Code::corruption, "a transaction is stored twice");
  if (txn.is_intent()) locks_.add(access_of(txn.record.part), {.id = id, .index = txn.record.index});
  while (slots_ <= slot) free_slots_.insert(slots_++);
  free_slots_.erase(slot);
  bytes_ += txn.bytes;
  open_.emplace(id, std::move(txn));
  return {};
}

const OpenTxn* TxnTable::find(const wire::TxnId& id) const {
  const auto found = open_.find(id);
  return found != open_.end() ? &found->second : nullptr;
}

const OpenTxn* TxnTable::intent(const wire::TxnId& id) const {
  const OpenTxn* txn = find(id);
  return txn != nullptr && txn->is_intent() ? txn : nullptr;
}

const Operands* TxnTable::bulk_committed_by(ByteView message) const {
  const auto decoded = wire::decode_txn_message(message);
  const OpenTxn* txn = decoded && decoded->branch == wire::TxnBranch::then_steps ? intent(decoded->id) : nullptr;
  return txn != nullptr && txn->record.part.is_bulk ? &txn->record.part : nullptr;
}

const OpenTxn* TxnTable::blocker(const Access& access) const {
  const auto holder = locks_.conflict(access);
  return holder ? &open_.at(holder->id) : nullptr;
}

// Keeps slices of the encoded record, because those of `record` would keep a whole log entry.
std::uint64_t TxnTable::add(wire::TxnRecord record, LargeValues& large, Turn& turn) {
  const std::uint32_t slot = free_slots_.empty() ? slots_ : *free_slots_.begin();
  const Bytes whole = wire::encode(record);
  wire::SplitRecord split{.whole_bytes = whole.size()};
  const std::vector<Bytes*> values = values_in(record);
  for (std::uint32_t i = 0; i < values.size(); ++i) {
    if (!large.is_large(*values[i])) continue;
    split.refs.emplace_back(large.store(*values[i], turn)).position = i;
    *values[i] = Bytes();
  }
  if (!split.refs.empty()) split.rest = wire::encode(record);
  const auto remembered = remember(slot, whole, split.refs, turn.now().steady);
  ASSERT(remembered.has_value());
  turn.put(env::Table::state_cp, wire::cp_txn_key(space_.partition, space_.generation, slot),
           split.refs.empty() ? whole : wire::encode(split));
  return xxh3_64(whole);
}

wire::TxnRecord TxnTable::take(wire::TxnId id, LargeValues& large, Turn& turn) {
  auto taken = open_.extract(id);
  ASSERT(!taken.empty());
  OpenTxn& txn = taken.mapped();
  if (txn.is_intent()) {
    locks_.remove(access_of(txn.record.part), id);
    ++releases_;
  }
  const std::vector<Bytes*> values = values_in(txn.record);
  for (const wire::ValueRef& ref : txn.refs) large.release(ref, *values[ref.position]);
  free_slots_.insert(txn.slot);
  bytes_ -= txn.bytes;
  turn.erase(env::Table::state_cp, wire::cp_txn_key(space_.partition, space_.generation, txn.slot));
  return std::move(txn.record);
}

}  // namespace rift::cp
