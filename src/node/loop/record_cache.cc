#include "node/loop/record_cache.h"

#include <utility>

#include "base/assert.h"
#include "base/hash.h"
#include "wire/keys.h"

namespace rift::node {
namespace {

constexpr std::size_t record_overhead_bytes = 96;  // of its three blocks of memory
// Larger records would displace many small ones.
constexpr std::size_t cached_value_bytes_max = 64 * 1024;
constexpr std::size_t fetched_bytes_max = 4 * 1024 * 1024;  // that one Visitor keeps
// The hand jumps, so that evictions spread over the table: otherwise one end of it would fill up,
// and look-ups there would be slow. The step is odd, so the hand reaches every slot.
constexpr std::size_t hand_step = 0x9e3779b1;

std::uint64_t hash_of(env::Table table, ByteView key) {
  return (xxh3_64(key) + static_cast<std::uint64_t>(table)) | std::uint64_t{1} << 63;
}

bool is_state(env::Table table) { return table == env::Table::state_cp || table == env::Table::state_ap; }

// History, the index of expiries and sums are read in ranges. In the cache they would only displace
// records that are read again.
bool is_cached(env::Table table, ByteView key) {
  if (table == env::Table::state_cp) return !wire::is_cp_history_key(key) && !wire::is_cp_expiry_key(key);
  return table == env::Table::state_ap && !wire::is_ap_merkle_key(key);
}

bool may_hold_cached(env::Table table, ByteView first, ByteView last) {
  return is_state(table) && !(table == env::Table::state_cp && wire::are_cp_expiry_keys(first, last));
}

}  // namespace

Result<std::optional<Bytes>> RecordCache::get(env::Table table, ByteView key) {
  if (!is_cached(table, key)) return store_.get(table, key);
  if (Slot& slot = find(hash_of(table, key), table, key); slot.hash != 0) {
    ++hits_;
    slot.is_used = true;
    return slot.value;
  }
  ++misses_;
  auto value = TRY(store_.get(table, key));
  remember(table, key, value);
  return value;
}

Result<std::vector<env::KeyValue>> RecordCache::scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                                     std::size_t bytes_max) {
  return store_.scan(table, range, keys_max, bytes_max);
}

Result<std::optional<Bytes>> RecordCache::Visitor::get(env::Table table, ByteView key) {
  if (!is_cached(table, key)) return cache_.store_.get(table, key);
  if (const std::size_t at = cache_.position(hash_of(table, key), table, key); cache_.slots_[at].hash != 0) {
    used_slots_.push_back(at);
    return cache_.slots_[at].value;
  }
  ++misses_;
  auto value = TRY(cache_.store_.get(table, key));
  const std::size_t value_bytes = value ? value->size() : 0;
  if (value_bytes <= cached_value_bytes_max && fetched_bytes_ < fetched_bytes_max) {
    fetched_bytes_ += key.size() + value_bytes + record_overhead_bytes;
    fetched_.push_back({.table = table, .key = std::string(key), .value = value});
  }
  return value;
}

Result<std::vector<env::KeyValue>> RecordCache::Visitor::scan(env::Table table, const env::Range& range,
                                                              std::size_t keys_max, std::size_t bytes_max) {
  return cache_.store_.scan(table, range, keys_max, bytes_max);
}

// The records of an earlier visitor may have moved others to new slots. A wrong mark only changes
// which record is evicted.
void RecordCache::learn_from(Visitor& visitor) {
  hits_ += visitor.used_slots_.size();
  misses_ += visitor.misses_;
  for (const std::size_t at : visitor.used_slots_) slots_[at].is_used = true;
  for (Visitor::Fetched& record : visitor.fetched_) remember(record.table, record.key, std::move(record.value));
}

void RecordCache::applied(const env::WriteBatch& batch) {
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const auto entry = batch.at(i);
    if (entry.kind != env::WriteBatch::Kind::erase_range && !is_cached(entry.table, entry.key)) continue;
    switch (entry.kind) {
      case env::WriteBatch::Kind::put:
        remember(entry.table, entry.key, batch.value_at(i));
        break;
      case env::WriteBatch::Kind::erase:
        remember(entry.table, entry.key, std::nullopt);
        break;
      case env::WriteBatch::Kind::erase_range:
        if (!may_hold_cached(entry.table, entry.key, entry.value)) break;
        slots_ = std::vector<Slot>(2);
        records_ = 0;
        bytes_ = 0;
        break;
    }
  }
}

std::size_t RecordCache::Slot::cost() const { return key.size() + (value ? value->size() : 0) + record_overhead_bytes; }

std::size_t RecordCache::position(std::uint64_t hash, env::Table table, ByteView key) const {
  const std::size_t mask = slots_.size() - 1;
  for (std::size_t at = hash & mask;; at = (at + 1) & mask) {
    const Slot& slot = slots_[at];
    if (slot.hash == 0 || (slot.hash == hash && slot.table == table && slot.key == key)) return at;
  }
}

void RecordCache::remember(env::Table table, ByteView key, std::optional<Bytes> value) {
  if (2 * records_ >= slots_.size()) {
    const bool may_grow = bytes_ + 2 * slots_.size() * sizeof(Slot) <= bytes_max_;
    may_grow ? grow() : evict_one();
  }
  const std::uint64_t hash = hash_of(table, key);
  Slot& slot = find(hash, table, key);
  if (value && value->size() > cached_value_bytes_max) {
    if (slot.hash != 0) forget(slot);
    return;
  }
  if (slot.hash == 0) {
    slot = {.hash = hash, .key = std::string(key), .table = table};
    ++records_;
  } else {
    bytes_ -= slot.cost();
    slot.is_used = true;
  }
  // A slice would keep its whole buffer in memory.
  slot.value = value && !value->is_whole() ? Bytes(value->view()) : std::move(value);
  bytes_ += slot.cost();
  while (records_ > 0 && bytes_ + slots_.size() * sizeof(Slot) > bytes_max_) evict_one();
}

// Closes the gap with later records that a probe would no longer reach (Knuth, algorithm 6.4 R).
void RecordCache::forget(Slot& slot) {
  bytes_ -= slot.cost();
  --records_;
  const std::size_t mask = slots_.size() - 1;
  auto gap = static_cast<std::size_t>(&slot - slots_.data());
  for (std::size_t at = (gap + 1) & mask; slots_[at].hash != 0; at = (at + 1) & mask) {
    const bool is_probed_through_gap = ((at - slots_[at].hash) & mask) >= ((at - gap) & mask);
    if (is_probed_through_gap) slots_[std::exchange(gap, at)] = std::move(slots_[at]);
  }
  const Slot freed = std::exchange(slots_[gap], {});  // an assignment would keep the key's memory
}

void RecordCache::evict_one() {
  while (true) {
    hand_ = (hand_ + hand_step) & (slots_.size() - 1);
    Slot& slot = slots_[hand_];
    if (slot.hash != 0 && !std::exchange(slot.is_used, false)) return forget(slot);
  }
}

void RecordCache::grow() {
  for (Slot& slot : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
    if (slot.hash != 0) find(slot.hash, slot.table, slot.key) = std::move(slot);
  }
}

void RecordCache::check_invariants() const {
  ASSERT(2 * records_ <= slots_.size());
  ASSERT(bytes_ >= records_ * record_overhead_bytes);
  ASSERT(records_ > 0 || bytes_ == 0);
  ASSERT(bytes_ <= bytes_max_);
}

}  // namespace rift::node
