#include "ap/hints/hint_delivery.h"

#include <algorithm>

#include "ap/repair/pull.h"
#include "base/assert.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

std::uint64_t bytes_of(const std::vector<env::KeyValue>& page) {
  std::uint64_t sum = 0;
  for (const env::KeyValue& pair : page) sum += pair.key.size() + pair.value.size();
  return sum;
}

}  // namespace

void HintDelivery::observe(Turn& turn) {
  std::erase_if(deliveries_, [this](const auto& delivery) { return !core_.placement.owns(delivery.first); });
  for (const NodeId owner : *core_.placement.owners()) {
    if (owner == core_.self()) continue;
    OwnerDelivery& delivery = deliveries_[owner];
    const bool was = std::exchange(delivery.reachable, core_.placement.reaches(owner));
    if (was == delivery.reachable) continue;
    delivery.backoff = Duration::zero();
    delivery.rows.due = delivery.bulk.due = Time();
    abandon(delivery, Time::max());
    if (!delivery.reachable || !book_.has_hints(owner)) continue;
    delivery.due = turn.now().steady + turn.random().between(Duration::zero(), core_.options.timers.delivery_jitter);
  }
}

Time HintDelivery::next(Time now) {
  Time first = Time::max();
  for (auto& [target, delivery] : deliveries_) {
    if (!delivery.reachable) continue;
    if (delivery.due == Time::max() && book_.has_hints(target))
      delivery.due = now + core_.options.timers.delivery_delay;
    first = std::min(first, delivery.due);
  }
  return first;
}

Result<void> HintDelivery::tick(Turn& turn) {
  for (auto& [target, delivery] : deliveries_) {
    if (!delivery.reachable || delivery.due > turn.now().steady) continue;
    if (!delivery.batch.empty()) {
      // A message was lost, the target cannot keep up, or replies take longer than the timer.
      MARK(turn.recorder(), "ap.delivery_stalled");
      delivery.backoff = std::min(std::max(delivery.backoff * 2, core_.options.timers.delivery_delay),
                                  core_.options.timers.delivery_backoff_max);
      delivery.due = turn.now().steady + core_.options.timers.delivery_stall + delivery.backoff;
      ask_again(target, delivery, turn);
      continue;
    }
    TRY(proceed(target, delivery, turn));
  }
  return {};
}

void HintDelivery::abandon(OwnerDelivery& delivery, Time again) {
  delivery.batch.clear();
  delivery.open = 0;
  delivery.in_flight_bytes = 0;
  delivery.page_bytes = 0;
  delivery.call_id = 0;
  delivery.question_id.reset();
  delivery.due = again;
}

bool HintDelivery::may_go_on(OwnerDelivery& delivery, std::uint64_t bytes, Turn& turn) {
  const Time now = turn.now().steady;
  if (delivery.repair_bytes > 0) {  // holds up only the bulk pass
    const Time paid = core_.options.repair->charge(now, std::exchange(delivery.repair_bytes, 0),
                                                   std::exchange(delivery.page_queued, {}));
    delivery.bulk.due = std::max(delivery.bulk.due, paid);
  }
  const Time next = core_.options.handoff->charge(now, bytes);
  if (next <= now) return true;
  MARK(turn.recorder(), "ap.handoff_throttled");
  delivery.due = next;
  return false;
}

// Alternates between the two passes, so that neither waits for the end of the other.
bool HintDelivery::choose_pass(NodeId target, OwnerDelivery& delivery, Time now) {
  const Time rows_due = book_.rows(target) > 0 ? delivery.rows.due : Time::max();
  const Time bulk_due = book_.bulk_hint(target) ? delivery.bulk.due : Time::max();
  delivery.due = std::min(rows_due, bulk_due);
  if (delivery.due > now) return false;
  delivery.due = Time::max();
  delivery.is_bulk_page = rows_due > now || (bulk_due <= now && !delivery.is_bulk_page);
  return true;
}

// Starts the next page, or becomes idle if nothing is pending.
Result<void> HintDelivery::proceed(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  for (std::size_t page = 0; page < pages_per_turn_max; ++page) {
    abandon(delivery, Time::max());
    if (book_.rows(target) == 0) delivery.rows.cursor.clear();
    if (!choose_pass(target, delivery, turn.now().steady)) return {};
    const bool more =
        delivery.is_bulk_page ? TRY(take_bulk(target, delivery, turn)) : TRY(take_rows(target, delivery, turn));
    if (!delivery.batch.empty()) return start_batch(target, delivery, turn);
    if (more) {
      delivery.pass().cursor = delivery.page_end;
    } else {
      TRY(finish_pass(target, delivery, turn));
    }
    if (!may_go_on(delivery, delivery.page_bytes, turn)) return {};
  }
  delivery.due = turn.now().steady + Duration(1);
  return {};
}

void HintDelivery::begin_pass(Pass& pass, Time now) {
  pass.begun = now;
  pass.is_refused = false;
}

Result<bool> HintDelivery::take_rows(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  if (delivery.rows.cursor.empty()) begin_pass(delivery.rows, turn.now().steady);
  delivery.is_of_whole_copy = false;
  const auto page = TRY(book_.page(turn, target, delivery.rows.cursor));
  if (page.empty()) return false;
  delivery.page_end = page.back().key + '\0';
  delivery.page_bytes = bytes_of(page);
  for (const auto& [disk_key, value] : page) {
    auto key = TRY(wire::parse_hint_key(disk_key));
    const auto row = TRY(wire::decode_hint(value));
    const auto slot = TRY(core_.records.load(turn, key.user_key));
    if (!slot.held) {
      book_.erase(turn, target, key.user_key);  // gone, or unreadable: Mender hints it again
      continue;
    }
    const bool takes_space = slot.held->kind == causal::Kind::value;
    if (takes_space && delivery.rows.is_refused) continue;
    delivery.batch.push_back(Item{.key = Bytes(std::move(key.user_key)),
                                  .row = row,
                                  .stamp = slot.held->stamp,
                                  .digest = digest_of(*slot.held),
                                  .takes_space = takes_space});
  }
  return true;
}

Result<bool> HintDelivery::take_bulk(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  const auto bulk_hint = *book_.bulk_hint(target);
  delivery.is_of_whole_copy = bulk_hint.since == causal::Hlc();
  // A bulk hint that is added during the pass needs another pass; finish_pass() sees that.
  if (delivery.bulk.cursor.empty()) {
    begin_pass(delivery.bulk, turn.now().steady);
    delivery.bulk.cursor = core_.records.range().first;
    delivery.offer_queue = delivery.copy_queue = QueueTime();
    delivery.bulk_generation = book_.begin_pass(target);
  }
  const env::Range range{.first = delivery.bulk.cursor, .last = core_.records.range().last};
  const std::size_t keys_per_round_trip = keys_per_page(core_, turn.now().steady) * pages_per_round_trip(core_, target);
  const std::size_t keys_max =
      delivery.is_of_whole_copy ? std::min(keys_per_round_trip, batch_keys_max) : batch_keys_max;
  const auto page = TRY(turn.scan(env::Table::state_ap, range, keys_max, limits::scan_page_bytes_max));
  if (page.empty()) return false;
  delivery.page_end = page.back().key + '\0';
  delivery.page_bytes = bytes_of(page);
  // No level waits for a former owner, so even its offers can take their time.
  if (delivery.is_of_whole_copy && !core_.placement.owner())
    delivery.repair_bytes += delivery.page_bytes + page.size() * look_cost_bytes;
  for (const env::KeyValue& row : page) {
    const Slot slot = TRY(core_.records.read(turn, row));
    if (!slot.held) continue;
    const causal::Envelope& envelope = *slot.held;
    const bool takes_space = envelope.kind == causal::Kind::value;
    if (envelope.stamp.hlc <= bulk_hint.since || (takes_space && delivery.bulk.is_refused)) continue;
    delivery.batch.push_back(Item{.key = Bytes(slot.key()),
                                  .row = std::nullopt,
                                  .stamp = envelope.stamp,
                                  .digest = digest_of(envelope),
                                  .takes_space = takes_space});
  }
  return true;
}

// Refused items stay pending. The pause after them is at least as long as the pass, so a target
// that stays full costs at most half of the time.
Result<void> HintDelivery::finish_pass(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  const Time now = turn.now().steady;
  const Timers& timers = core_.options.timers;
  Pass& pass = delivery.pass();
  // Newer writes have renewed the rows behind the cursor, which need another pass. If a pass
  // finds no row from the start on, the count was wrong.
  if (!delivery.is_bulk_page && pass.cursor.empty()) book_.reset_counts(target);
  pass.cursor.clear();
  if (pass.is_refused) {
    MARK(turn.recorder(), "ap.owner_refuses_values");
    pass.pause = std::min(std::max(pass.pause * 2, timers.delivery_stall), timers.delivery_backoff_max);
    pass.due = now + std::max(pass.pause, now - pass.begun);
    return {};
  }
  pass.pause = Duration::zero();
  if (!delivery.is_bulk_page) {
    pass.due = now + timers.delivery_delay;
    return {};
  }
  if (!TRY(book_.clear_bulk_hint(turn, target, delivery.bulk_generation))) return {};
  LOG_INFO(turn.log(), "ap.dirty_cleared", "partition={} target={}", core_.options.partition.value(),
           to_string(target));
  return {};
}

Result<void> HintDelivery::start_batch(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  delivery.call_id = core_.new_call_id(1 + delivery.batch.size());
  delivery.open = delivery.batch.size();
  delivery.page_begun = turn.now().steady;
  delivery.next_wanted = 0;
  delivery.in_flight_bytes = 0;
  delivery.due = turn.now().steady + core_.options.timers.delivery_stall;
  // The owners have nearly all that a former owner holds.
  const bool offers = core_.placement.owner() || (delivery.is_bulk_page && core_.placement.number() > 0);
  for (Item& item : delivery.batch) item.state = offers ? State::offered : State::wanted;
  if (!offers) return send_wanted(target, delivery, turn);
  offer(target, delivery.call_id, delivery.batch, turn);
  return {};
}

void HintDelivery::offer(NodeId target, std::uint64_t call_id, std::span<const Item> items, Turn& turn) {
  wire::HintOffer message{.token = call_id, .items = {}};
  message.is_parting = !core_.placement.owner() && core_.placement.number() > 0;
  message.items.reserve(items.size());
  bool unsynced = false;
  for (const Item& item : items) {
    message.items.push_back({.key = item.key, .stamp = item.stamp, .digest = item.digest});
    unsynced = unsynced || !core_.synced(item.key);
  }
  const Bytes bytes = wire::encode_message(message);
  // No other node may see a stamp before a clock ceiling above it is on disk.
  unsynced ? turn.send_when_durable(target, env::Lane::data, bytes) : turn.send(target, env::Lane::data, bytes);
}

// A repeated message has the same call id, so a reply to any of them counts.
void HintDelivery::ask_again(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  const bool awaits_want = delivery.in_flight_bytes == 0;
  if (awaits_want) return offer(target, delivery.call_id, delivery.batch, turn);
  if (!delivery.question_id) delivery.question_id = core_.new_call_id();
  // If this copy waits for the target's disk, the reply to the question waits behind it.
  const auto item = std::find_if(delivery.batch.rbegin(), delivery.batch.rend(),
                                 [](const Item& each) { return each.state == State::sent; });
  ASSERT(item != delivery.batch.rend());
  offer(target, *delivery.question_id, {&*item, 1}, turn);
}

Result<void> HintDelivery::start_again(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  MARK(turn.recorder(), "ap.delivery_lost");
  std::erase_if(delivery.batch,
                [](const Item& item) { return item.state == State::settled || item.state == State::refused; });
  TRY(start_batch(target, delivery, turn));
  return progressed(target, delivery, turn);
}

Result<void> HintDelivery::on_want(NodeId from, const wire::HintWant& want, Turn& turn) {
  const auto found = deliveries_.find(from);
  if (found == deliveries_.end() || found->second.batch.empty()) return {};
  OwnerDelivery& delivery = found->second;
  if (want.token == delivery.question_id) return start_again(from, delivery, turn);
  if (want.token != delivery.call_id) return {};
  for (const std::uint32_t index : want.wanted) {
    if (index >= delivery.batch.size()) {
      ++core_.counters.messages_dropped;
      return {};
    }
  }
  for (const std::uint32_t index : want.wanted) {
    if (delivery.batch[index].state == State::offered) delivery.batch[index].state = State::wanted;
  }
  for (Item& item : delivery.batch) {
    if (item.state == State::offered) TRY(settle(from, delivery, item, turn));
  }
  delivery.next_wanted = 0;
  return progressed(from, delivery, turn);
}

Result<void> HintDelivery::send_wanted(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  for (; delivery.next_wanted < delivery.batch.size(); ++delivery.next_wanted) {
    Item& item = delivery.batch[delivery.next_wanted];
    if (item.state != State::wanted) continue;
    if (item.takes_space && delivery.pass().is_refused) {
      item.state = State::refused;
      --delivery.open;
      continue;
    }
    if (delivery.in_flight_bytes >= delivery.window.bytes()) return {};
    TRY(send_copy(target, delivery, delivery.next_wanted, turn));
  }
  return {};
}

// Sends the key's current state, whatever version was offered.
Result<void> HintDelivery::send_copy(NodeId target, OwnerDelivery& delivery, std::size_t index, Turn& turn) {
  Item& item = delivery.batch[index];
  auto slot = TRY(core_.records.load(turn, item.key));
  if (!slot.held) return settle(target, delivery, item, turn);  // purged since, or damaged
  item.state = State::sent;
  item.stamp = slot.held->stamp;
  item.bytes = item.key.size() + slot.held->payload.size();
  item.sent_at = turn.now().steady;
  delivery.in_flight_bytes += item.bytes;
  delivery.page_bytes += item.bytes;
  if (delivery.is_of_whole_copy) delivery.repair_bytes += item.bytes + copy_cost_bytes;
  const Bytes message =
      wire::encode_message(wire::Store{.token = delivery.call_id + 1 + index,
                                       .reason = item.row ? wire::StoreReason::hint : wire::StoreReason::sync,
                                       .key = item.key,
                                       .envelope = std::move(*slot.held)});
  core_.synced(item.key) ? turn.send(target, env::Lane::data, message)
                         : turn.send_when_durable(target, env::Lane::data, message);
  return {};
}

Result<void> HintDelivery::on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn) {
  const auto found = deliveries_.find(from);
  if (found == deliveries_.end() || found->second.batch.empty()) return {};
  OwnerDelivery& delivery = found->second;
  const std::uint64_t index = ack.token - delivery.call_id - 1;
  if (index >= delivery.batch.size()) return {};
  Item& item = delivery.batch[index];
  if (item.state != State::sent) return {};
  // An item is settled only by proof that the target holds this version, or a newer one that was
  // merged with it; the target's ledger records what that merge lost. A refusal says nothing
  // about what the target holds: it did not look at the copy.
  const bool is_refused = ack.result == wire::StoreResult::refused || ack.result == wire::StoreResult::clock_skew;
  if (!is_refused && ack.winner < item.stamp) return {};
  const bool is_full = delivery.in_flight_bytes >= delivery.window.bytes();
  delivery.window.arrived(item.bytes, turn.now().steady - item.sent_at,
                          is_full ? SendWindow::Use::full : SendWindow::Use::partial);
  delivery.in_flight_bytes -= item.bytes;
  if (is_refused) {
    delivery.pass().is_refused = true;
    item.state = State::refused;
    --delivery.open;
  } else {
    TRY(settle(from, delivery, item, turn));
  }
  return progressed(from, delivery, turn);
}

Result<void> HintDelivery::settle(NodeId target, OwnerDelivery& delivery, Item& item, Turn& turn) {
  item.state = State::settled;
  --delivery.open;
  if (item.row) TRY(book_.settle(turn, target, item.key, *item.row));
  // A former owner has one bulk hint for everything. `rift members remove` watches its progress.
  if (!item.row && !core_.placement.owner()) ++core_.counters.hints_delivered;
  return {};
}

Result<void> HintDelivery::progressed(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  delivery.backoff = Duration::zero();
  delivery.question_id.reset();
  delivery.due = turn.now().steady + core_.options.timers.delivery_stall;
  if (delivery.open > 0) TRY(send_wanted(target, delivery, turn));
  if (delivery.open > 0) return {};
  delivery.pass().cursor = delivery.page_end;
  const bool had_copies = std::ranges::any_of(delivery.batch, [](const Item& item) { return item.bytes > 0; });
  QueueTime& queue = had_copies ? delivery.copy_queue : delivery.offer_queue;
  if (delivery.is_of_whole_copy) delivery.page_queued = queue.of_page(turn.now().steady - delivery.page_begun);
  const std::uint64_t page_bytes = delivery.page_bytes;
  abandon(delivery, Time::max());
  return may_go_on(delivery, page_bytes, turn) ? proceed(target, delivery, turn) : Result<void>();
}

void HintDelivery::check_invariants() const {
  for (const auto& [target, delivery] : deliveries_) {
    ASSERT(target != core_.self());
    ASSERT(delivery.batch.size() <= batch_keys_max);
    ASSERT(delivery.batch.empty() || delivery.reachable);
    ASSERT(delivery.batch.empty() || delivery.due != Time::max());
    std::size_t open = 0;
    std::size_t sent_bytes = 0;
    for (const Item& item : delivery.batch) {
      ASSERT(item.row.has_value() != delivery.is_bulk_page);
      if (item.state != State::settled && item.state != State::refused) ++open;
      if (item.state == State::sent) sent_bytes += item.bytes;
    }
    ASSERT(delivery.open == open);
    ASSERT(delivery.in_flight_bytes == sent_bytes);
  }
}

}  // namespace rift::ap
