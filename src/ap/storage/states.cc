#include "ap/storage/states.h"

#include <algorithm>

#include "ap/storage/records.h"
#include "base/coding.h"
#include "base/hash.h"
#include "base/limits.h"
#include "wire/records.h"

namespace rift::ap {
namespace {

using topology::Merge;

constexpr std::size_t seal_bytes = 4;

// A context of another key would remove values that its client has never seen.
std::string seal_of(ByteView body, const ContextOwner& owner) {
  std::string seal;
  put_u32(seal, crc32c(body, crc32c(owner.key, owner.partition.value())));
  return seal;
}

Collection siblings_of(causal::State state, const ContextOwner& owner) {
  Collection siblings;
  for (const causal::State::Entry& entry : state.entries) siblings.values.push_back(entry.value);
  const Bytes body = wire::encode(causal::context_of(std::move(state)));
  siblings.context = seal_of(body, owner).append(body.view());
  return siblings;
}

Collection elements_of(const causal::State& state) {
  Collection set;
  for (const causal::State::Entry& entry : state.entries) set.values.push_back(entry.value);
  std::sort(set.values.begin(), set.values.end(), [](const Bytes& a, const Bytes& b) { return a.view() < b.view(); });
  set.values.erase(std::unique(set.values.begin(), set.values.end()), set.values.end());
  return set;
}

}  // namespace

causal::Envelope envelope_of(const causal::State& state, const causal::Stamp& stamp, Merge policy) {
  const bool is_empty = state.entries.empty() && policy != Merge::counter;
  return {.kind = is_empty ? causal::Kind::tombstone : causal::Kind::value,
          .stamp = stamp,
          .payload = wire::encode(state),
          .is_state = true};
}

Result<MergedState> merge_states(const causal::Envelope& a, const causal::Envelope& b, Merge policy,
                                 causal::Hlc a_settled) {
  causal::State first = TRY(wire::decode_state(a.payload));
  const causal::State second = TRY(wire::decode_state(b.payload));
  // Raises the horizon only if an entry goes: owners with equal content must have equal sums.
  for (const causal::State::Entry& entry : second.entries) {
    if (policy == Merge::counter || entry.write.hlc > a_settled) break;
    if (!causal::has_seen(first, entry.write)) first.horizon = entry.write.hlc;
  }
  causal::State merged = causal::merge(first, second);
  auto dropped = causal::trim(merged, limits::value_bytes_max);
  return MergedState{.envelope = envelope_of(merged, std::max(a.stamp, b.stamp), policy),
                     .dropped = std::move(dropped)};
}

// Returns the same bytes if no entry goes: owners with equal content must have equal sums.
Result<causal::Envelope> without_purged(const causal::Envelope& envelope, causal::Hlc horizon, Merge policy) {
  if (policy == Merge::counter) return envelope;  // never purged
  const causal::State state = TRY(wire::decode_state(envelope.payload));
  if (state.entries.empty() || state.entries.front().write.hlc > horizon) return envelope;
  return envelope_of(causal::merge(state, {.horizon = horizon}), envelope.stamp, policy);
}

bool fits(const causal::Envelope& envelope, Merge policy) {
  if (!plausible(envelope) || envelope.is_state != (policy != Merge::lww)) return false;
  if (!envelope.is_state) return true;
  const auto state = wire::decode_state(envelope.payload);
  return state && causal::newest_of(*state) <= envelope.stamp.hlc && envelope.expiry == WallTime() &&
         (envelope.kind == causal::Kind::tombstone) == (state->entries.empty() && policy != Merge::counter);
}

bool includes(const std::optional<causal::Envelope>& held, const causal::Stamp& seen) {
  if (seen == causal::Stamp()) return true;
  if (!held || held->stamp < seen) return false;
  if (!held->is_state) return true;
  const auto state = wire::decode_state(held->payload);
  return state && causal::has_seen(*state, causal::id_of(seen));
}

Result<void> fill_item(Item& item, const causal::Envelope& envelope, Merge policy, const ContextOwner& owner) {
  item.version = version_of(envelope.stamp);
  item.found = envelope.kind == causal::Kind::value;
  if (!item.found) return {};
  switch (policy) {
    case Merge::lww:
      item.value = envelope.payload;
      break;
    case Merge::siblings:
      item.collection = siblings_of(TRY(wire::decode_state(envelope.payload)), owner);
      item.value = item.collection->values.back();
      break;
    case Merge::set:
      item.collection = elements_of(TRY(wire::decode_state(envelope.payload)));
      break;
    case Merge::counter:
      item.value = std::to_string(causal::total_of(TRY(wire::decode_state(envelope.payload))));
      break;
  }
  return {};
}

Result<causal::State> open_context(const Bytes& context, const ContextOwner& owner) {
  const Bytes body = context.slice(seal_bytes);
  auto state = wire::decode_state(body);
  const bool is_sealed = context.view().starts_with(seal_of(body, owner));
  if (is_sealed && state && state->entries.empty() && state->base == 0) return state;
  return fail(Code::invalid, "the causal context does not come from a read of this key in this keyspace");
}

}  // namespace rift::ap
