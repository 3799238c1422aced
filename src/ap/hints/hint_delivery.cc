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

SendWindow::Use use_of(bool is_full) { return is_full ? SendWindow::Use::full : SendWindow::Use::partial; }

// About the size of the message.
std::size_t offer_bytes_of(const auto& items) {
  constexpr std::size_t item_bytes = 40;
  std::size_t sum = 0;
  for (const auto& item : items) sum += item.key.size() + item_bytes;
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
    first = std::min({first, delivery.due, delivery.growth.due});
  }
  return first;
}

Result<void> HintDelivery::tick(Turn& turn) {
  for (auto& [target, delivery] : deliveries_) {
    if (delivery.growth.due <= turn.now().steady) TRY(grow_batch(target, delivery, turn));
    if (!delivery.reachable || delivery.due > turn.now().steady) continue;
    if (!delivery.batch.empty() && delivery.open == 0) {  // its keys were gone when it began
      TRY(progressed(target, delivery, turn));
      continue;
    }
    if (!delivery.batch.empty()) {
      // A message was lost, the target cannot keep up, or replies take longer than the timer.
      MARK(turn.recorder(), "ap.delivery_stalled");
      delivery.backoff = std::min(std::max(delivery.backoff * 2, core_.options.timers.delivery_delay),
                                  core_.options.timers.delivery_backoff_max);
      delivery.due = turn.now().steady + core_.options.timers.delivery_stall + delivery.backoff;
      delivery.growth = {};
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
  delivery.growth = {};
  delivery.call_id = 0;
  delivery.question_id.reset();
  delivery.due = again;
}

Time HintDelivery::charge(OwnerDelivery& delivery, Turn& turn) {
  const Time now = turn.now().steady;
  const Cost cost = std::exchange(delivery.cost, {});
  if (cost.repair_bytes > 0) {  // holds up only the bulk pass
    const Time paid = core_.options.repair->charge(now, cost.repair_bytes, cost.queued);
    delivery.bulk.due = std::max(delivery.bulk.due, paid);
  }
  return core_.options.handoff->charge(now, cost.bytes);
}

bool HintDelivery::may_go_on(OwnerDelivery& delivery, Turn& turn) {
  const Time next = charge(delivery, turn);
  if (next <= turn.now().steady) return true;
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
    if (delivery.pass().cursor.empty()) begin_pass(target, delivery, turn.now().steady);
    delivery.page_end = delivery.pass().cursor;
    const bool more = TRY(take_page(target, delivery, turn));
    const auto further_pages = static_cast<std::size_t>(2 * core_.placement.round_trip(target) / page_spacing);
    if (!delivery.batch.empty())
      return start_batch(target, delivery, std::min(further_pages, batch_pages_max - 1), turn);
    if (more) {
      delivery.pass().cursor = delivery.page_end;
    } else {
      TRY(finish_pass(target, delivery, turn));
    }
    if (!may_go_on(delivery, turn)) return {};
  }
  delivery.due = turn.now().steady + Duration(1);
  return {};
}

// A bulk hint that is added during the pass needs another pass; finish_pass() sees that.
void HintDelivery::begin_pass(NodeId target, OwnerDelivery& delivery, Time now) {
  delivery.pass().begun = now;
  delivery.pass().is_refused = false;
  if (!delivery.is_bulk_page) return;
  delivery.bulk.cursor = core_.records.range().first;
  delivery.offer_queue = delivery.copy_queue = QueueTime();
  delivery.bulk_generation = book_.begin_pass(target);
}

Result<bool> HintDelivery::take_page(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  return delivery.is_bulk_page ? take_bulk(target, delivery, turn) : take_rows(target, delivery, turn);
}

Result<bool> HintDelivery::take_rows(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  delivery.is_of_whole_copy = false;
  const auto page = TRY(book_.page(turn, target, delivery.page_end));
  if (page.empty()) return false;
  delivery.page_end = page.back().key + '\0';
  delivery.cost.bytes += bytes_of(page);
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
  const env::Range range{.first = delivery.page_end, .last = core_.records.range().last};
  const std::size_t keys_per_round_trip = keys_per_page(core_, turn.now().steady) * pages_per_round_trip(core_, target);
  const std::size_t keys_max = delivery.is_of_whole_copy ? std::min(keys_per_round_trip, page_keys_max) : page_keys_max;
  const auto page = TRY(turn.scan(env::Table::state_ap, range, keys_max, limits::scan_page_bytes_max));
  if (page.empty()) return false;
  delivery.page_end = page.back().key + '\0';
  delivery.cost.bytes += bytes_of(page);
  // No level waits for a former owner, so even its offers can take their time.
  if (delivery.is_of_whole_copy && !core_.placement.owner())
    delivery.cost.repair_bytes += bytes_of(page) + page.size() * look_cost_bytes;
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

Result<void> HintDelivery::start_batch(NodeId target, OwnerDelivery& delivery, std::size_t pages_left, Turn& turn) {
  const Time now = turn.now().steady;
  delivery.call_id = core_.new_call_id(1 + delivery.batch.size() + pages_left * page_keys_max);
  delivery.open = 0;
  delivery.next_wanted = 0;
  delivery.in_flight_bytes = 0;
  delivery.due = now + core_.options.timers.delivery_stall;
  delivery.growth = pages_left > 0 ? Growth{.due = now + page_spacing, .pages_left = pages_left} : Growth{};
  return announce(target, delivery, 0, turn);
}

// Further offers need room in the window, as copies do. They are also charged for their keys, which
// bounds the items that a node holds for all its partitions and targets.
Result<void> HintDelivery::grow_batch(NodeId target, OwnerDelivery& delivery, Turn& turn) {
  const Time now = turn.now().steady;
  const Time allowed = delivery.fills_window() ? now + page_spacing : charge(delivery, turn);
  delivery.growth.due = std::max(allowed, delivery.pass().due);
  if (delivery.growth.due > now) return {};
  const std::size_t first = delivery.batch.size();
  const bool more = TRY(take_page(target, delivery, turn));
  MARK(turn.recorder(), "ap.batch_grows");
  delivery.cost.bytes += (delivery.batch.size() - first) * look_cost_bytes;
  const bool goes_on = more && --delivery.growth.pages_left > 0;
  delivery.growth.due = goes_on ? now + page_spacing : Time::max();
  TRY(announce(target, delivery, first, turn));
  const std::span<Item> page = page_at(delivery, first);
  if (!page.empty() && page.front().state == State::offered) delivery.growth.offered_bytes += offer_bytes_of(page);
  return {};
}

Result<void> HintDelivery::announce(NodeId target, OwnerDelivery& delivery, std::size_t first, Turn& turn) {
  if (first == delivery.batch.size()) return {};
  delivery.open += delivery.batch.size() - first;
  delivery.page_begun = turn.now().steady;
  // The owners have nearly all that a former owner holds.
  const bool offers = core_.placement.owner() || (delivery.is_bulk_page && core_.placement.number() > 0);
  for (std::size_t index = first; index < delivery.batch.size(); ++index) {
    delivery.batch[index].state = offers ? State::offered : State::wanted;
    delivery.batch[index].sent_at = turn.now().steady;
    delivery.batch[index].page = index - (index - first) % page_keys_max;
  }
  if (!offers) return send_wanted(target, delivery, turn);
  for (; first < delivery.batch.size(); first += page_keys_max)
    offer(target, delivery.call_id + first, page_at(delivery, first), turn);
  return {};
}

// Returns the items of the offer that begins with `first`. Empty if none does.
std::span<HintDelivery::Item> HintDelivery::page_at(OwnerDelivery& delivery, std::size_t first) {
  std::size_t end = first;
  while (end < delivery.batch.size() && delivery.batch[end].page == first) ++end;
  return end > first ? std::span(delivery.batch).subspan(first, end - first) : std::span<Item>();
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
  if (delivery.in_flight_bytes == 0) {
    for (std::size_t first = 0; first < delivery.batch.size(); first += page_at(delivery, first).size()) {
      const bool is_unanswered = delivery.batch[first].state == State::offered;
      if (is_unanswered) offer(target, delivery.call_id + first, page_at(delivery, first), turn);
    }
    return;
  }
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
  TRY(start_batch(target, delivery, 0, turn));
  return progressed(target, delivery, turn);
}

Result<void> HintDelivery::on_want(NodeId from, const wire::HintWant& want, Turn& turn) {
  const auto found = deliveries_.find(from);
  if (found == deliveries_.end() || found->second.batch.empty()) return {};
  OwnerDelivery& delivery = found->second;
  if (want.token == delivery.question_id) return start_again(from, delivery, turn);
  const std::uint64_t first = want.token - delivery.call_id;
  const std::span<Item> page = page_at(delivery, first);
  if (page.empty()) return {};
  if (std::ranges::any_of(want.wanted, [&](std::uint32_t index) { return index >= page.size(); })) {
    ++core_.counters.messages_dropped;
    return {};
  }
  if (first > 0 && page.front().state == State::offered && delivery.growth.offered_bytes > 0) {
    const std::size_t bytes = offer_bytes_of(page);
    delivery.window.arrived(bytes, turn.now().steady - page.front().sent_at, use_of(delivery.fills_window()));
    delivery.growth.offered_bytes -= bytes;
  }
  for (const std::uint32_t index : want.wanted) {
    if (page[index].state == State::offered) page[index].state = State::wanted;
  }
  for (Item& item : page) {
    if (item.state == State::offered) TRY(settle(from, delivery, item, turn));
  }
  delivery.next_wanted = std::min<std::size_t>(delivery.next_wanted, first);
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
    if (delivery.in_flight_bytes > 0 && delivery.fills_window()) return {};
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
  delivery.cost.bytes += item.bytes;
  if (delivery.is_of_whole_copy) delivery.cost.repair_bytes += item.bytes + copy_cost_bytes;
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
  delivery.window.arrived(item.bytes, turn.now().steady - item.sent_at, use_of(delivery.fills_window()));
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
  // While the target refuses values, the pass repeats, and the keys that it has are no progress.
  const bool is_progress = item.bytes > 0 || delivery.bulk.pause == Duration::zero();
  if (!item.row && !core_.placement.owner() && is_progress) ++core_.counters.hints_delivered;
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
  if (delivery.is_of_whole_copy) delivery.cost.queued = queue.of_page(turn.now().steady - delivery.page_begun);
  abandon(delivery, Time::max());
  return may_go_on(delivery, turn) ? proceed(target, delivery, turn) : Result<void>();
}

// Records are stored in the order of their keys' hashes, so the cursor shows the share.
void HintDelivery::report(ReplicaCounters& counters) const {
  for (const auto& [target, delivery] : deliveries_) {
    if (!book_.bulk_hint(target) || !delivery.reachable) continue;
    const auto is_passed = [&, &cursor = delivery.bulk.cursor](std::uint64_t percent) {
      return core_.records.sums().begin_of(percent * Sums::leaf_count / 100) <= cursor;
    };
    std::uint64_t percent = 0;
    while (percent < 99 && is_passed(percent + 1)) ++percent;
    counters.set_resync_percent(target, percent);
  }
}

void HintDelivery::check_invariants() const {
  for (const auto& [target, delivery] : deliveries_) {
    ASSERT(target != core_.self());
    ASSERT(delivery.batch.size() <= batch_pages_max * page_keys_max);
    ASSERT(!delivery.batch.empty() || delivery.growth.due == Time::max());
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
