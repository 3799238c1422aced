#include "node/loop/record_cache.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/assert.h"
#include "base/hash.h"
#include "wire/keys.h"

namespace rift::node {
namespace {

constexpr std::size_t fetched_bytes_max = std::size_t{4} * 1024 * 1024;  // that one Visitor keeps
constexpr std::size_t segment_bytes_min = 2 * limits::mebi;
constexpr std::size_t prefetched_keys_max = 4096;
// Prefetching looks each key up twice. It stops after this many hits in a row.
constexpr std::uint64_t prefetch_hits_max = 2 * prefetched_keys_max;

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

RecordCache::RecordCache(env::Reader& store, std::size_t bytes_max) : store_(store) {
  const std::size_t count = std::bit_floor(std::max<std::size_t>(bytes_max / segment_bytes_min, 1));
  segments_.assign(count, ClockTable(bytes_max / count));
}

// Equal keys of different tables or generations never have the same hash.
std::uint64_t RecordCache::hash_of(env::Table table, ByteView key) const {
  const auto index = static_cast<std::size_t>(table);
  return (xxh3_64(key) + (generations_[index] * env::table_count + index) * 0x9e3779b97f4a7c15) | std::uint64_t{1}
                                                                                                      << 63;
}

void RecordCache::remember(env::Table table, ByteView key, std::optional<Bytes> value) {
  const std::uint64_t hash = hash_of(table, key);
  segment(hash).remember(hash, key, std::move(value));
}

// Values that are too large for the cache would be read twice if they were prefetched.
void RecordCache::note_miss(const std::optional<Bytes>& value) {
  prefetch_until_ = value && value->size() > cached_value_bytes_max ? 0 : hits_ + prefetch_hits_max;
}

std::vector<env::Fetched> RecordCache::fetch_misses(env::Table table, const env::ListKeys& keys) {
  if (hits_ >= prefetch_until_) return {};
  std::vector<std::string> missing = keys();
  missing.resize(std::min(missing.size(), prefetched_keys_max));
  std::erase_if(missing, [&](const std::string& key) {
    const std::uint64_t hash = hash_of(table, key);
    return !is_cached(table, key) || segment(hash).find(hash, key).hash != 0;
  });
  if (missing.size() < 2) return {};
  return store_.get_many(table, std::move(missing));
}

void RecordCache::prefetch(env::Table table, const env::ListKeys& keys) {
  for (env::Fetched& record : fetch_misses(table, keys)) {
    ++misses_;
    note_miss(record.value);
    remember(table, record.key, std::move(record.value));
  }
}

Result<std::optional<Bytes>> RecordCache::get(env::Table table, ByteView key) {
  if (!is_cached(table, key)) return store_.get(table, key);
  const std::uint64_t hash = hash_of(table, key);
  if (auto& slot = segment(hash).find(hash, key); slot.hash != 0) {
    ++hits_;
    slot.is_used = true;
    return slot.value;
  }
  ++misses_;
  auto value = TRY(store_.get(table, key));
  note_miss(value);
  segment(hash).remember(hash, key, value);
  return value;
}

Result<std::optional<Bytes>> RecordCache::reread(env::Table table, ByteView key) {
  auto value = TRY(store_.reread(table, key));
  if (is_cached(table, key)) remember(table, key, value);
  return value;
}

Result<std::vector<env::KeyValue>> RecordCache::scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                                     std::size_t bytes_max) {
  return store_.scan(table, range, keys_max, bytes_max);
}

Result<std::optional<Bytes>> RecordCache::Visitor::get(env::Table table, ByteView key) {
  if (!is_cached(table, key)) return cache_.store_.get(table, key);
  const std::uint64_t hash = cache_.hash_of(table, key);
  if (auto& slot = cache_.segment(hash).find(hash, key); slot.hash != 0) {
    used_slots_.push_back(&slot);
    return slot.value;
  }
  if (const auto kept = fetched_.find(hash); kept != fetched_.end() && kept->second.key == key)
    return kept->second.value;
  auto value = TRY(cache_.store_.get(table, key));
  keep(table, {.key = std::string(key), .value = value});
  return value;
}

Result<std::optional<Bytes>> RecordCache::Visitor::reread(env::Table table, ByteView key) {
  auto value = TRY(cache_.store_.reread(table, key));
  if (!is_cached(table, key)) return value;
  fetched_.erase(cache_.hash_of(table, key));
  keep(table, {.key = std::string(key), .value = value});
  return value;
}

void RecordCache::Visitor::prefetch(env::Table table, const env::ListKeys& keys) {
  if (fetched_bytes_ >= fetched_bytes_max) return;
  for (env::Fetched& record : cache_.fetch_misses(table, keys)) keep(table, std::move(record));
}

void RecordCache::Visitor::keep(env::Table table, env::Fetched record) {
  ++misses_;
  if (fetched_bytes_ >= fetched_bytes_max) return;
  fetched_bytes_ += record.key.size() + (record.value ? record.value->size() : 0) + record_overhead_bytes;
  const std::uint64_t hash = cache_.hash_of(table, record.key);
  fetched_.emplace(hash, std::move(record));
}

Result<std::vector<env::KeyValue>> RecordCache::Visitor::scan(env::Table table, const env::Range& range,
                                                              std::size_t keys_max, std::size_t bytes_max) {
  return cache_.store_.scan(table, range, keys_max, bytes_max);
}

// Marks the slots of all visitors first, because new records move them.
void RecordCache::learn_from(const std::vector<Visitor*>& visitors) {
  for (const Visitor* visitor : visitors) {
    hits_ += visitor->used_slots_.size();
    misses_ += visitor->misses_;
    for (ClockTable::Slot* slot : visitor->used_slots_) slot->is_used = true;
  }
  for (Visitor* visitor : visitors) {
    for (auto& [hash, record] : visitor->fetched_) {
      note_miss(record.value);
      segment(hash).remember(hash, record.key, std::move(record.value));
    }
  }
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
        if (may_hold_cached(entry.table, entry.key, entry.value)) ++generations_[static_cast<std::size_t>(entry.table)];
        break;
    }
  }
}

void RecordCache::check_invariants() const {
  for (const ClockTable& each : segments_) each.check_invariants();
}

}  // namespace rift::node
