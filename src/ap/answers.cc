#include "ap/answers.h"

#include "ap/storage/states.h"

namespace rift::ap {
namespace {

// Whether this is the delete of a state that its coordinator could not read. An empty state alone
// does not prove that: its coordinator may never have had the record.
bool deletes_damage(const causal::Envelope& copy) { return copy.is_state && copy.horizon == copy.stamp.hlc; }

}  // namespace

void Answers::answer(NodeId to, bool wait_for_disk, const wire::ApMessage& message, Turn& turn) {
  Bytes bytes = wire::encode_message(message);
  wait_for_disk ? turn.send_when_durable(to, env::Lane::data, std::move(bytes))
                : turn.send(to, env::Lane::data, std::move(bytes));
}

std::optional<wire::StoreResult> Answers::obstacle(const wire::Store& store, const Slot& slot, Turn& turn) {
  const auto hlc = store.envelope.stamp.hlc;
  const bool foreground = store.reason == wire::StoreReason::write || store.reason == wire::StoreReason::stand_in;
  // A stamp from beyond the drift bound must not move this node's clock. If it comes directly from
  // a client's write, refuse it before it can poison the key. If another owner has already stored
  // it, accept it, or the owners would differ for ever. A keyspace ordered by bare wall clocks, a
  // teaching variant, does without this guard.
  if (!core_.options.stamper->observe(hlc, core_.placement.time(turn.now()))) {
    if (foreground && !core_.placement.keyspace().wall_clock) {
      ++core_.counters.clock_skew_refused;
      return wire::StoreResult::clock_skew;
    }
    ++core_.counters.beyond_drift;
  }
  // The delete of a damaged state names no entry, so a merge would keep all that this copy reads.
  const bool has_entries = slot.held && slot.held->kind == causal::Kind::value;
  if (deletes_damage(store.envelope) && has_entries && !includes(slot.held, store.envelope.stamp))
    return wire::StoreResult::refused;
  const bool takes_space = store.envelope.kind == causal::Kind::value;
  const bool is_pressed = takes_space && turn.pressure() != env::Pressure::none;
  if (is_pressed || !core_.has_room_for(slot, store.envelope, turn)) return wire::StoreResult::refused;
  return std::nullopt;
}

// Any other copy may be older than the unreadable record, or only a part of its state. It is
// refused, so its sender keeps it.
bool Answers::overwrites_damage(const wire::Store& store) const {
  const Damage::Record* record = core_.records.damage().find(store.key);
  const causal::Stamp& stamp = store.envelope.stamp;
  return record != nullptr && store.reason == wire::StoreReason::write && core_.placement.owns(stamp.dot.node) &&
         stamp.hlc > std::max(record->found_at, core_.horizon.known());
}

Result<bool> Answers::on_store(const wire::Store& store, Turn& turn) {
  if (!is_valid_key(store.key) || !fits(store.envelope, core_.placement.keyspace().merge)) {
    ++core_.counters.messages_dropped;
    return false;
  }
  wire::StoreAck ack{.token = store.token, .result = wire::StoreResult::stored, .winner = {}};
  ack.placement = core_.placement.number();
  auto slot = TRY(core_.records.load(turn, store.key));
  const bool overwrites = slot.is_unreadable && overwrites_damage(store);
  if (const auto refused = overwrites ? obstacle(store, Slot(), turn) : obstacle(store, slot, turn)) {
    ack.result = *refused;
    ack.winner = slot.stamp();
    // Even a refusal names the stored stamp. No other node may see that before a clock ceiling at
    // or above it is on disk.
    acks_.push_back(ack);
    acks_wait_ = acks_wait_ || !core_.synced(store.key);
    return false;
  }
  const auto old_entries = deletes_damage(store.envelope) ? Core::OldEntries::discard : Core::OldEntries::keep;
  if (overwrites) TRY(core_.clear_for_write(turn, slot, old_entries));
  const bool stored = TRY(core_.take(turn, store.key, slot, store.envelope));
  if (stored) {
    ++core_.counters.copies_stored;
  } else if (slot.stamp() < store.envelope.stamp && store.reason == wire::StoreReason::write) {
    ack.result = wire::StoreResult::clock_skew;       // below the horizon, so not stored
  } else if (slot.stamp() <= store.envelope.stamp) {  // less: it was purged
    ack.result = wire::StoreResult::had_it;
  } else {
    ack.result = wire::StoreResult::superseded;
    ++core_.counters.copies_superseded;
  }
  ack.winner = std::max(slot.stamp(), store.envelope.stamp);
  const bool frees_a_hint = store.reason == wire::StoreReason::hint || store.reason == wire::StoreReason::sync;
  // A copy that was already here may wait too: the batch that holds it may not be on disk yet.
  acks_wait_ = acks_wait_ || (!core_.synced(store.key) && (frees_a_hint || core_.placement.durable()));
  acks_.push_back(ack);
  return stored;
}

void Answers::send_acks(NodeId to, Turn& turn) {
  if (acks_.empty()) return;
  answer(to, std::exchange(acks_wait_, false),
         acks_.size() == 1 ? wire::ApMessage(acks_.front()) : wire::StoreAcks{.acks = acks_}, turn);
  acks_.clear();
}

Result<void> Answers::on_versions(NodeId from, const wire::Versions& versions, Turn& turn) {
  if (!is_valid_key(versions.key)) {
    ++core_.counters.messages_dropped;
    return {};
  }
  const auto slot = TRY(core_.records.load(turn, versions.key));
  const wire::VersionsReply reply{.token = versions.token,
                                  .found = slot.held.has_value(),
                                  .stamp = slot.stamp(),
                                  .tombstone = slot.held && slot.held->kind == causal::Kind::tombstone,
                                  .catching_up = core_.catching_up() || slot.is_damaged(),
                                  .placement = core_.placement.number(),
                                  .digest = slot.held ? digest_of(*slot.held) : 0,
                                  .purged_to = slot.held || slot.is_damaged() ? causal::Hlc() : core_.horizon.settled(),
                                  .has_region_data = core_.has_region_data() && !slot.is_damaged()};
  answer(from, !core_.synced(versions.key), reply, turn);
  return {};
}

Result<void> Answers::on_fetch(NodeId from, const wire::Fetch& fetch, Turn& turn) {
  if (!is_valid_key(fetch.key)) {
    ++core_.counters.messages_dropped;
    return {};
  }
  auto slot = TRY(core_.records.load(turn, fetch.key));
  const wire::FetchReply reply{.token = fetch.token,
                               .found = slot.held.has_value(),
                               .envelope = slot.held ? std::move(*slot.held) : causal::Envelope(),
                               .catching_up = core_.catching_up() || slot.is_damaged()};
  answer(from, !core_.synced(fetch.key), reply, turn);
  return {};
}

bool Answers::lacks(const Slot& slot, const wire::HintOffer::Item& item, const wire::HintOffer& offer) const {
  if (!slot.held) return !core_.is_purged(slot, item.stamp);
  if (slot.held->is_state) return digest_of(*slot.held) != item.digest;
  // The offered version may be below the horizon. The winner may be newer than that, so the sender
  // may never have met it.
  const bool would_be_lost =
      offer.is_parting && !core_.placement.keyspace().atomic && !causal::covers(*slot.held, item.stamp);
  return slot.stamp() < item.stamp || would_be_lost;
}

Result<void> Answers::on_offer(NodeId from, const wire::HintOffer& offer, Turn& turn) {
  wire::HintWant want{.token = offer.token, .wanted = {}};
  bool wait_for_disk = false;
  if (offer.items.size() > wire::hint_offer_keys_max) {
    ++core_.counters.messages_dropped;
    return {};
  }
  for (std::uint32_t i = 0; i < offer.items.size(); ++i) {
    const auto& item = offer.items[i];
    if (!is_valid_key(item.key) || !plausible(item.stamp)) {
      ++core_.counters.messages_dropped;
      return {};
    }
    const auto slot = TRY(core_.records.load(turn, item.key));
    if (lacks(slot, item, offer)) {
      want.wanted.push_back(i);
    } else {
      wait_for_disk = wait_for_disk || !core_.synced(item.key);
    }
  }
  // The sender removes its hints for all items that are not wanted, so those must be durable
  // here.
  answer(from, wait_for_disk, want, turn);
  return {};
}

}  // namespace rift::ap
