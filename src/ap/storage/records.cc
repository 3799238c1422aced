#include "ap/storage/records.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/limits.h"
#include "causal/merge.h"
#include "replica/decode_record.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::ap {
namespace {

// The year 2500. No honest clock makes a later stamp. If a peer's were accepted, neither the key
// nor this node's clock would have room for later versions.
constexpr causal::Hlc hlc_max = causal::Hlc::from_wall(WallTime(std::chrono::milliseconds(16'725'225'600'000)));
constexpr std::size_t records_page_bytes_max = 256 * limits::kibi;

}  // namespace

Result<Slot> Records::load(Turn& turn, ByteView key) {
  Slot slot{.disk_key = wire::ap_data_key(partition_, generation_, key), .key_bytes = key.size(), .held = std::nullopt};
  auto bytes = turn.get(env::Table::state_ap, slot.disk_key);
  if (!bytes) bytes = TRY(turn.reread(env::Table::state_ap, slot.disk_key));
  if (*bytes) return decode(turn, std::move(slot), std::move(**bytes));
  slot.is_in_gap = damage_.has_gap_at(slot.disk_key);
  return slot;
}

Result<Records::Page> Records::page(Turn& turn, const env::Range& range, std::size_t keys_max) const {
  Page page{.rows = TRY(turn.scan(env::Table::state_ap, range, keys_max, records_page_bytes_max)), .end = range.last};
  std::size_t bytes = 0;
  for (const env::KeyValue& row : page.rows) bytes += row.key.size() + row.value.size();
  if (page.rows.size() >= keys_max || bytes > records_page_bytes_max) page.end = page.rows.back().key + '\0';
  return page;
}

Result<Slot> Records::read(Turn& turn, const env::KeyValue& row) {
  const ByteView key = TRY(wire::parse_ap_data_key(row.key));
  return decode(turn, {.disk_key = row.key, .key_bytes = key.size(), .held = std::nullopt}, row.value);
}

Result<Slot> Records::decode(Turn& turn, Slot slot, Bytes bytes) {
  auto envelope = wire::decode_envelope(bytes);
  if (!envelope && damage_.take_reread(slot.key(), turn.now().steady))
    envelope = decode_record(turn, env::Table::state_ap, slot.disk_key, bytes, wire::decode_envelope);
  if (!envelope && envelope.error().code != Code::corruption) return Failed(envelope.error());
  Damage::Record* known = damage_.find(slot.key());
  if (envelope) {
    slot.held = std::move(*envelope);
    if (known == nullptr || known->is_readable) return slot;
    known->is_readable = true;
    known->is_last_copy = false;
    sums_.lose(turn, slot.disk_key);  // a recount may have left it out
    return slot;
  }
  slot.is_unreadable = true;
  if (known != nullptr ? known->is_readable : damage_.marks().size() < Damage::marks_max)
    damage_.mark(turn, slot.key(), on_damage_(slot.key(), envelope.error(), turn));
  return slot;
}

Result<void> Records::set_aside(Turn& turn, Slot& slot) {
  ASSERT(slot.is_unreadable);
  if (auto bytes = TRY(turn.reread(env::Table::state_ap, slot.disk_key)))
    turn.put(env::Table::meta, damage_.aside_range().first.append(slot.key()), std::move(*bytes));
  turn.erase(env::Table::state_ap, slot.disk_key);
  sums_.lose(turn, slot.disk_key);
  damage_.unmark(turn, slot.key());
  slot.is_unreadable = false;
  return {};
}

// On a full disk, the store frees the space of a value that a tombstone replaces.
void Records::store(Turn& turn, Slot& slot, const causal::Envelope& envelope) {
  ASSERT(!slot.is_unreadable);
  slot.is_in_gap = false;
  Bytes record = wire::encode(envelope);
  envelope.kind == causal::Kind::tombstone ? turn.put_tombstone(env::Table::state_ap, slot.disk_key, std::move(record))
                                           : turn.put(env::Table::state_ap, slot.disk_key, std::move(record));
  sums_.change(turn, slot.key(), slot.held ? &*slot.held : nullptr, &envelope);
  if (envelope.stamp != slot.stamp()) recent_.add(xxh3_64(slot.key()), envelope.stamp.hlc);
  slot.held = envelope;
}

void Records::erase(Turn& turn, Slot& slot) {
  if (!slot.held) return;
  turn.erase(env::Table::state_ap, slot.disk_key);
  sums_.change(turn, slot.key(), &*slot.held, nullptr);
  slot.held.reset();
}

void Records::erase_all(Turn& turn) {
  const env::Range all = range();
  turn.erase_range(env::Table::state_ap, all.first, all.last);
  sums_.clear(turn);
}

Merged Records::merge(Turn& turn, Slot& slot, const causal::Envelope& envelope) {
  Merged merged;
  if (slot.held && !causal::wins(envelope.stamp, slot.held->stamp)) {
    if (!causal::covers(*slot.held, envelope.stamp)) merged.lost = envelope;
    return merged;
  }
  if (slot.held && !causal::covers(envelope, slot.held->stamp)) merged.lost = slot.held;
  store(turn, slot, envelope);
  merged.stored = true;
  return merged;
}

env::Range Records::range() const { return wire::ap_data_range(partition_, generation_); }

bool is_valid_key(ByteView key) { return !key.empty() && key.size() <= limits::key_bytes_max; }

bool plausible(const causal::Stamp& stamp) {
  return stamp.hlc <= hlc_max && stamp.dot.node != NodeId() && stamp.dot.sequence != 0;
}

bool plausible(const causal::Envelope& envelope) {
  return plausible(envelope.stamp) && envelope.payload.size() <= limits::value_bytes_max &&
         envelope.context.size() <= limits::context_entries_max && envelope.expiry >= WallTime() &&
         envelope.horizon <= envelope.stamp.hlc;
}

bool has_room_above(const causal::Stamp& stamp) { return stamp.hlc < hlc_max; }

Version version_of(const causal::Stamp& stamp) {
  Version version;
  version.hlc = stamp.hlc.bits();
  version.dot_node = stamp.dot.node;
  version.dot_incarnation = stamp.dot.incarnation;
  version.dot_sequence = stamp.dot.sequence;
  return version;
}

causal::Stamp stamp_of(const Version& version) {
  return {.hlc = causal::Hlc(version.hlc),
          .dot = {.node = version.dot_node, .incarnation = version.dot_incarnation, .sequence = version.dot_sequence}};
}

}  // namespace rift::ap
