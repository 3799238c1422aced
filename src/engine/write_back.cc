#include "engine/write_back.h"

#include "base/hash.h"
#include "base/probing.h"

namespace rift::engine {
namespace {

std::uint64_t index_hash(ByteView key) { return xxh3_64(key) | std::uint64_t{1} << 63; }

}  // namespace

std::size_t WriteBack::position(std::uint64_t hash, ByteView key) const {
  return probe_slots(index_, hash, [&](const Slot& slot) { return slot.row->first == key; });
}

const WriteBack::Row* WriteBack::find(ByteView key) const {
  const Slot& slot = index_[position(index_hash(key), key)];
  return slot.hash == 0 ? nullptr : &slot.row->second;
}

void WriteBack::set(ByteView key, Row row) {
  if (2 * rows_.size() >= index_.size()) double_slots(index_);
  const std::uint64_t hash = index_hash(key);
  Slot& slot = index_[position(hash, key)];
  if (slot.hash == 0) slot = {.hash = hash, .row = rows_.emplace(key, Row()).first};
  slot.row->second = std::move(row);
}

void WriteBack::forget(ByteView key) {
  const std::size_t at = position(index_hash(key), key);
  if (index_[at].hash == 0) return;
  rows_.erase(index_[at].row);
  free_slot(index_, at);
}

void WriteBack::forget(ByteView first, ByteView past_last) {
  for (auto row = rows_.lower_bound(first); row != rows_.end() && row->first < past_last;) forget((row++)->first);
}

}  // namespace rift::engine
