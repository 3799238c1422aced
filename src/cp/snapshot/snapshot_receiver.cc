#include "cp/snapshot/snapshot_receiver.h"

#include <algorithm>

#include "wire/keys.h"

namespace rift::cp {
namespace {

Result<bool> is_empty(const env::Range& range, Turn& turn) {
  return TRY(turn.scan(env::Table::state_cp, range, 1, 1)).empty();
}

// Counts some bytes even for an empty record or chunk, so that the number of waiting chunks is
// limited too.
std::size_t bytes_of(const wire::SnapshotChunk& chunk) {
  std::size_t bytes = sizeof(chunk);
  for (const wire::StateRecord& record : chunk.records)
    bytes += sizeof(record) + record.key.size() + record.value.size();
  return bytes;
}

env::Range range_before(Space space) {
  return env::Range{.first = wire::partition_range(space.partition).first,
                    .last = wire::state_range(space.partition, space.generation).first};
}

env::Range after(Space space) {
  return env::Range{.first = wire::state_range(space.partition, space.generation).last,
                    .last = wire::partition_range(space.partition).last};
}

}  // namespace

Result<bool> has_other_generations(Space space, Turn& turn) {
  return !TRY(is_empty(range_before(space), turn)) || !TRY(is_empty(after(space), turn));
}

void erase_other_generations(Space space, Turn& turn) {
  for (const env::Range& range : {range_before(space), after(space)})
    turn.erase_range(env::Table::state_cp, range.first, range.last);
}

Result<void> SnapshotReceiver::begin(NodeId from, const wire::SnapshotOffer& offer, Space target,
                                     std::shared_ptr<const void> slot, Turn& turn) {
  slot_ = std::move(slot);
  from_ = from;
  offer_ = offer;
  target_ = target;
  heard_ = turn.now().steady;
  return restart(turn);
}

Result<void> SnapshotReceiver::restart(Turn& turn) {
  next_ = 1;
  sum_ = 0;
  received_bytes_ = 0;
  unsynced_bytes_ = 0;
  pulled_number_ = 0;
  drop_early();
  const auto range = wire::state_range(target_.partition, target_.generation);
  if (!TRY(is_empty(range, turn))) turn.erase_range(env::Table::state_cp, range.first, range.last);
  return {};
}

Result<SnapshotReceiver::Took> SnapshotReceiver::take(NodeId from, const wire::SnapshotChunk& chunk, Turn& turn) {
  if (!is_current(from, chunk.id) || chunk.number < next_) return Took::nothing;
  heard_ = turn.now().steady;
  if (chunk.number > next_) {
    keep(chunk);
    return Took::nothing;
  }
  Took took = TRY(write(chunk, turn));
  while (took == Took::records && !early_.empty() && early_.begin()->first == next_) {
    const auto waiting = early_.extract(early_.begin());
    early_bytes_ -= bytes_of(waiting.mapped());
    took = TRY(write(waiting.mapped(), turn));
  }
  return took;
}

// Drops a chunk for which there is no room: the sender will send it again.
void SnapshotReceiver::keep(const wire::SnapshotChunk& chunk) {
  const std::size_t bytes = bytes_of(chunk);
  if (early_bytes_ + bytes > limits_.ahead_bytes_max() + limits::entry_bytes_max) return;
  if (early_.emplace(chunk.number, chunk).second) early_bytes_ += bytes;
}

void SnapshotReceiver::drop_early() {
  early_.clear();
  early_bytes_ = 0;
}

Result<SnapshotReceiver::Took> SnapshotReceiver::write(const wire::SnapshotChunk& chunk, Turn& turn) {
  const std::string prefix = wire::state_range(target_.partition, target_.generation).first;
  std::string key;
  for (const wire::StateRecord& record : chunk.records) {
    key = prefix;
    key.append(record.key);
    sum_ = add_to_sum(sum_, record);
    unsynced_bytes_ += key.size() + record.value.size();
    received_bytes_ += key.size() + record.value.size();
    turn.put(env::Table::state_cp, key, record.value.is_whole() ? record.value : Bytes(record.value.view()));
  }
  if (sum_ != chunk.sum) return Took::damaged;
  ++next_;
  return chunk.last ? Took::complete : Took::records;
}

wire::SnapshotPull SnapshotReceiver::pull(Time now) {
  const bool again = pulled_number_ == next_ && now - pulled_at_ >= limits_.repeat;
  pulled_at_ = now;
  pulled_number_ = next_;
  return wire::SnapshotPull{.id = offer_.id, .number = next_, .again = again, .durable = false};
}

bool SnapshotReceiver::take_sync_due() {
  if (unsynced_bytes_ < limits_.unsynced_bytes_max) return false;
  unsynced_bytes_ = 0;
  return true;
}

void SnapshotReceiver::end() {
  slot_.reset();
  drop_early();
}

Time SnapshotReceiver::next_wake() const {
  return is_receiving() ? std::min(pulled_at_ + limits_.repeat, heard_ + over_after * limits_.patience) : Time::max();
}

}  // namespace rift::cp
