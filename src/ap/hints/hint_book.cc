#include "ap/hints/hint_book.h"

#include <algorithm>
#include <utility>

#include "wire/keys.h"

namespace rift::ap {
namespace {

constexpr std::uint64_t row_overhead_bytes = 48;  // the fixed part of a row's key, and its value

std::uint64_t row_bytes(ByteView key) { return key.size() + row_overhead_bytes; }

}  // namespace

void HintBook::Entry::count(ByteView key, causal::Hlc first) {
  oldest = rows == 0 ? first : std::min(oldest, first);
  ++rows;
  bytes += row_bytes(key);
}

std::string HintBook::row_key(NodeId target, ByteView key) const {
  return wire::hint_key(target, core_.options.partition, key);
}

Result<void> HintBook::open(Turn& turn) {
  for (const NodeId owner : *core_.placement.owners()) {
    if (owner != core_.self()) TRY(open_target(turn, owner));
  }
  may_have_unhinted_ = !core_.placement.owner();
  is_owner_ = core_.placement.owner();
  // After a move, records without hints may be those of a former owner.
  if (TRY(forget_non_owners(turn)) || core_.placement.number() > 0) offer_records(turn);
  return drop_unhinted_records(turn);
}

void HintBook::forget(Turn& turn, NodeId target) {
  MARK(turn.recorder(), "ap.hints_to_no_owner");
  LOG_INFO(turn.log(), "ap.hints_forgotten",
           "partition={} target={}: hints discarded, because their target node is no longer a replica",
           core_.options.partition.value(), to_string(target));
  const auto range = wire::hint_range(target, core_.options.partition);
  turn.erase_range(env::Table::hint, range.first, range.last);
  turn.erase(env::Table::hint, wire::bulk_hint_key(target, core_.options.partition));
}

void HintBook::observe(Turn& turn) {
  const std::size_t before = entries_.size();
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const auto current = entry++;
    if (core_.placement.owns(current->first)) continue;
    forget(turn, current->first);
    entries_.erase(current);
  }
  const bool was_owner = std::exchange(is_owner_, core_.placement.owner());
  if (is_owner_) may_have_unhinted_ = false;
  if (entries_.size() < before || was_owner) offer_records(turn);
}

// A fallback replica may have kept some records only for an owner that has been removed. The other
// owners have received them, but may have lost them since, with a disk that was replaced. So all
// records are offered once more before they are deleted. A former owner does the same.
void HintBook::offer_records(Turn& turn) {
  if (core_.placement.owner()) return;
  const auto first = turn.scan(env::Table::state_ap, core_.records.range(), 1, 1);
  if (first && first->empty()) return;
  for (const NodeId owner : *core_.placement.owners()) {
    const auto rows = wire::hint_range(owner, core_.options.partition);
    turn.erase_range(env::Table::hint, rows.first, rows.last);
    entries_[owner].clear();
    add_bulk_hint(turn, owner, causal::Hlc());
  }
}

// Deletes hints for nodes that lost their ownership while this node was down. Returns whether there
// were any.
Result<bool> HintBook::forget_non_owners(Turn& turn) {
  bool found = false;
  for (const NodeId target : TRY(core_.options.hint_targets->of(turn, core_.options.partition))) {
    if (core_.placement.owns(target)) continue;
    forget(turn, target);
    found = true;
  }
  return found;
}

Result<void> HintBook::open_target(Turn& turn, NodeId target) {
  Entry& entry = entries_[target];
  const auto mark = TRY(turn.get(env::Table::hint, wire::bulk_hint_key(target, core_.options.partition)));
  if (mark) {
    const auto record = TRY(wire::decode_hint(*mark));
    entry.bulk_hint = BulkHint{.since = causal::Hlc(record.first_hlc), .generation = ++generation_};
  }
  env::Range rest = wire::hint_range(target, core_.options.partition);
  while (true) {
    const auto page = TRY(turn.scan(env::Table::hint, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (page.empty()) return {};
    for (const auto& [disk_key, value] : page) {
      const auto row = TRY(wire::parse_hint_key(disk_key));
      entry.count(row.user_key, causal::Hlc(TRY(wire::decode_hint(value)).first_hlc));
      entry.names.add(disk_key);
    }
    rest.first = page.back().key + '\0';
  }
}

Result<void> HintBook::add(Turn& turn, NodeId target, ByteView key, const causal::Stamp& stamp) {
  Entry& entry = entries_[target];
  const Bounds& bounds = core_.options.bounds;
  if (entry.rows > 0 && !core_.placement.reaches(target) &&
      core_.placement.time(turn.now()) - WallTime(entry.oldest.wall()) > bounds.hint_age_max) {
    MARK(turn.recorder(), "ap.hints_past_age");
    replace_rows_by_bulk_hint(turn, target, entry);
  }
  const std::string disk_key = row_key(target, key);
  const auto bytes = TRY(turn.get(env::Table::hint, disk_key));
  const bool is_full = entry.rows >= bounds.hints_max || entry.bytes + row_bytes(key) > bounds.hint_bytes_max;
  if (!bytes && is_full) {
    MARK(turn.recorder(), "ap.hints_past_bound");
    add_bulk_hint(turn, target, causal::Hlc(stamp.hlc.bits() - 1));
    return {};
  }
  wire::HintRecord record{.first_hlc = stamp.hlc.bits(), .last_hlc = stamp.hlc.bits(), .dot = stamp.dot};
  if (bytes) {
    const auto held = TRY(wire::decode_hint(*bytes));
    record.first_hlc = std::min(record.first_hlc, held.first_hlc);
    if (held.last_hlc > record.last_hlc) {
      record.last_hlc = held.last_hlc;
      record.dot = held.dot;
    }
  } else {
    entry.count(key, stamp.hlc);
    entry.names.add(disk_key);
    ++core_.counters.hints_made;
  }
  // A merge may change a state without a newer stamp. settle() must see that, too.
  if (core_.placement.keyspace().merge != topology::Merge::lww) record.dot.sequence = core_.new_call_id();
  turn.put(env::Table::hint, disk_key, wire::encode(record));
  return {};
}

Result<void> HintBook::hint_other_owners(Turn& turn, const Source& source, ByteView key, const causal::Stamp& stamp) {
  const Placement& placement = core_.placement;
  if (placement.owner() && placement.owns(source.node) && stamp.dot.node != core_.self()) return {};
  for (const NodeId owner : *placement.owners()) {
    const bool is_source = owner == source.node && placement.owner();
    const bool has_it = owner == core_.self() || (is_source && !source.may_lose_it);
    if (!has_it) TRY(add(turn, owner, key, stamp));
  }
  return {};
}

bool HintBook::has_bulk_hints() const {
  return std::any_of(entries_.begin(), entries_.end(),
                     [](const auto& entry) { return entry.second.bulk_hint.has_value(); });
}

// An owner has received the key. A fallback replica deletes its record once no owner has a hint
// for it. A bulk hint may stand for any record, so while there is one all records stay.
Result<void> HintBook::drop_if_delivered(Turn& turn, ByteView key) {
  TRY(drop_unhinted_records(turn));
  if (core_.placement.owner() || has_bulk_hints()) return {};
  for (const NodeId owner : *core_.placement.owners()) {
    if (TRY(turn.get(env::Table::hint, row_key(owner, key)))) return {};
  }
  auto slot = TRY(core_.records.load(turn, key));
  core_.records.erase(turn, slot);
  core_.lives_end_at = core_.options.stamper->last_sequence();
  MARK(turn.recorder(), "ap.stood_in");
  return {};
}

Result<void> HintBook::drop_unhinted_records(Turn& turn) {
  if (!may_have_unhinted_ || total() > 0 || !core_.records.damage().empty()) return {};
  may_have_unhinted_ = false;
  if (TRY(turn.scan(env::Table::state_ap, core_.records.range(), 1, 1)).empty()) return {};
  MARK(turn.recorder(), "ap.records_handed_over");
  core_.records.erase_all(turn);
  core_.lives_end_at = core_.options.stamper->last_sequence();
  return {};
}

Result<void> HintBook::settle(Turn& turn, NodeId target, ByteView key, const wire::HintRecord& seen) {
  const auto bytes = TRY(turn.get(env::Table::hint, row_key(target, key)));
  if (!bytes) return {};
  const auto record = TRY(wire::decode_hint(*bytes));
  if (record.last_hlc != seen.last_hlc || record.dot != seen.dot) {
    MARK(turn.recorder(), "ap.hint_renewed_while_delivered");
    return {};
  }
  ++core_.counters.hints_delivered;
  erase(turn, target, key);
  return drop_if_delivered(turn, key);
}

Result<bool> HintBook::has_hint(Turn& turn, NodeId target, ByteView key) const {
  if (bulk_hint(target)) return true;
  return TRY(turn.get(env::Table::hint, row_key(target, key))).has_value();
}

void HintBook::erase(Turn& turn, NodeId target, ByteView key) {
  const std::string disk_key = row_key(target, key);
  turn.erase(env::Table::hint, disk_key);
  Entry& entry = entries_[target];
  entry.names.remove(disk_key);
  if (entry.rows == 0) return;
  --entry.rows;
  entry.bytes -= std::min(entry.bytes, row_bytes(key));
  if (entry.rows == 0) entry.clear();
}

void HintBook::Entry::clear() {
  rows = bytes = 0;
  names.clear();
}

void HintBook::reset_counts(NodeId target) { entries_[target].clear(); }

Result<std::vector<env::KeyValue>> HintBook::page(Turn& turn, NodeId target, const std::string& from) {
  RowNames& names = entries_[target].names;
  std::vector<env::KeyValue> page;
  if (names.are_complete()) {
    for (auto name = names.all().lower_bound(from); name != names.all().end() && page.size() < page_keys_max; ++name) {
      auto value = TRY(turn.get(env::Table::hint, *name));
      if (value) page.push_back({.key = *name, .value = std::move(*value)});
    }
    return page;
  }
  env::Range range = wire::hint_range(target, core_.options.partition);
  if (from.empty()) {
    names.gather();
  } else {
    range.first = from;
  }
  page = TRY(turn.scan(env::Table::hint, range, page_keys_max, page_bytes_max));
  for (const env::KeyValue& row : page) names.add(row.key);
  if (page.empty()) names.gathered();
  return page;
}

// Replaces the rows of a target that has been away for too long by a bulk hint.
void HintBook::replace_rows_by_bulk_hint(Turn& turn, NodeId target, Entry& entry) {
  const auto range = wire::hint_range(target, core_.options.partition);
  turn.erase_range(env::Table::hint, range.first, range.last);
  entry.clear();
  add_bulk_hint(turn, target, causal::Hlc(entry.oldest.bits() - 1));
}

void HintBook::add_bulk_hint(Turn& turn, NodeId target, causal::Hlc since) {
  Entry& entry = entries_[target];
  may_have_unhinted_ = !core_.placement.owner();
  const bool lower = !entry.bulk_hint || since < entry.bulk_hint->since;
  BulkHint& bulk_hint = entry.bulk_hint ? *entry.bulk_hint : entry.bulk_hint.emplace(BulkHint{});
  bulk_hint.renewed = bulk_hint.renewed ? std::min(*bulk_hint.renewed, since) : since;
  bulk_hint.generation = ++generation_;
  if (!lower) return;
  bulk_hint.since = since;
  ++core_.counters.dirty_marks;
  put_bulk_hint(turn, target, since);
  LOG_INFO(turn.log(), "ap.dirty", "partition={} target={} since={}", core_.options.partition.value(),
           to_string(target), since.bits());
}

void HintBook::put_bulk_hint(Turn& turn, NodeId target, causal::Hlc since) {
  const wire::HintRecord record{.first_hlc = since.bits(), .last_hlc = since.bits(), .dot = {}};
  turn.put(env::Table::hint, wire::bulk_hint_key(target, core_.options.partition), wire::encode(record));
}

std::uint64_t HintBook::begin_pass(NodeId target) {
  BulkHint& bulk_hint = *entries_[target].bulk_hint;
  bulk_hint.renewed.reset();
  return bulk_hint.generation;
}

Result<bool> HintBook::clear_bulk_hint(Turn& turn, NodeId target, std::uint64_t generation) {
  Entry& entry = entries_[target];
  if (!entry.bulk_hint) return false;
  entry.passed = generation;
  BulkHint& bulk_hint = *entry.bulk_hint;
  if (bulk_hint.generation != generation) {
    // Only the bulk hints that were added during the pass are left. So each pass has less to
    // deliver, even if writes never stop.
    bulk_hint.since = *bulk_hint.renewed;
    put_bulk_hint(turn, target, bulk_hint.since);
    return false;
  }
  entry.bulk_hint.reset();
  turn.erase(env::Table::hint, wire::bulk_hint_key(target, core_.options.partition));
  TRY(drop_unhinted_records(turn));
  return true;
}

bool HintBook::has_hints(NodeId target) const {
  const auto found = entries_.find(target);
  return found != entries_.end() && (found->second.rows > 0 || found->second.bulk_hint);
}

std::uint64_t HintBook::rows(NodeId target) const {
  const auto found = entries_.find(target);
  return found == entries_.end() ? 0 : found->second.rows;
}

std::optional<HintBook::BulkHint> HintBook::bulk_hint(NodeId target) const {
  const auto found = entries_.find(target);
  return found == entries_.end() ? std::nullopt : found->second.bulk_hint;
}

std::uint64_t HintBook::passed(NodeId target) const {
  const auto found = entries_.find(target);
  return found == entries_.end() ? 0 : found->second.passed;
}

std::vector<PendingHints> HintBook::pending() const {
  std::vector<PendingHints> pending;
  for (const auto& [target, entry] : entries_) {
    if (entry.rows == 0 && !entry.bulk_hint) continue;
    PendingHints hints{.target = target, .keys = entry.rows, .bytes = entry.bytes, .oldest = {}, .dirty_since = {}};
    if (entry.rows > 0) hints.oldest = WallTime(entry.oldest.wall());
    // Use 1, not 0, for "since the beginning": 0 means that there is no bulk hint.
    if (entry.bulk_hint)
      hints.dirty_since = std::max(WallTime(entry.bulk_hint->since.wall()), WallTime() + WallTime::duration(1));
    pending.push_back(hints);
  }
  return pending;
}

std::uint64_t HintBook::total() const {
  std::uint64_t sum = 0;
  for (const auto& [target, entry] : entries_) sum += entry.rows + (entry.bulk_hint ? 1 : 0);
  return sum;
}

void HintBook::check_invariants() const {
  for (const auto& [target, entry] : entries_) {
    ASSERT(target != core_.self());
    ASSERT((entry.rows == 0) == (entry.bytes == 0));
  }
}

}  // namespace rift::ap
