#include "ap/storage/records.h"

#include "base/hash.h"
#include "base/limits.h"
#include "causal/merge.h"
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
  const auto bytes = TRY(turn.get(env::Table::state_ap, slot.disk_key));
  if (!bytes) return slot;
  return decode(turn, std::move(slot), wire::decode_envelope(*bytes));
}

Result<Records::Page> Records::page(Turn& turn, const env::Range& range, std::size_t keys_max) const {
  Page page{.rows = TRY(turn.scan(env::Table::state_ap, range, keys_max, records_page_bytes_max)), .end = range.last};
  std::size_t bytes = 0;
  for (const env::KeyValue& row : page.rows) bytes += row.key.size() + row.value.size();
  if (page.rows.size() >= keys_max || bytes > records_page_bytes_max) page.end = page.rows.back().key + '\0';
  return page;
}

Result<Slot> Records::read(Turn& turn, const env::KeyValue& row) {
  const auto key = wire::parse_ap_data_key(row.key);
  Slot slot{.disk_key = row.key, .key_bytes = key ? key->size() : 0, .held = std::nullopt};
  if (!key) return decode(turn, std::move(slot), tl::unexpected(key.error()));
  return decode(turn, std::move(slot), wire::decode_envelope(row.value));
}

Result<Slot> Records::decode(Turn& turn, Slot slot, Result<causal::Envelope> envelope) {
  if (envelope) {
    slot.held = std::move(*envelope);
    return slot;
  }
  if (!on_damage_(envelope.error(), turn)) return tl::unexpected(envelope.error());
  turn.erase(env::Table::state_ap, slot.disk_key);
  sums_.lose(turn, slot.disk_key);
  return slot;
}

// On a full disk, the store frees the space of a value that a tombstone replaces.
void Records::store(Turn& turn, Slot& slot, const causal::Envelope& envelope) {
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
