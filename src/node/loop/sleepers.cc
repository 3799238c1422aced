#include "node/loop/sleepers.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace rift::node {
namespace {

constexpr std::size_t near_slots = 8;

Time end_of_patience(const Sleep& sleep) {
  Time end = Time::max();
  for (const Sleep::Exchange& exchange : sleep.exchanges) end = std::min(end, exchange.heard + sleep.patience);
  return end;
}

}  // namespace

// Heartbeats arrive in the order of their partitions, so the next slot is usually near the last.
std::size_t Sleepers::position(PartitionId partition) const {
  for (std::size_t i = last_position_; i < std::min(last_position_ + near_slots, partitions_.size()); ++i) {
    if (partitions_[i] == partition) return last_position_ = i;
  }
  last_position_ = static_cast<std::size_t>(std::ranges::lower_bound(partitions_, partition) - partitions_.begin());
  return last_position_;
}

bool Sleepers::contains(PartitionId partition) const {
  const std::size_t at = position(partition);
  return at < partitions_.size() && partitions_[at] == partition && slots_[at].sleep;
}

Sleepers::Slot* Sleepers::find(PartitionId partition) {
  const std::size_t at = position(partition);
  return at < partitions_.size() && partitions_[at] == partition ? &slots_[at] : nullptr;
}

void Sleepers::add(PartitionId partition, std::uint64_t generation, Sleep sleep) {
  Slot* slot = find(partition);
  if (slot == nullptr) {
    const auto at = static_cast<std::ptrdiff_t>(position(partition));
    partitions_.insert(partitions_.begin() + at, partition);
    slot = &*slots_.emplace(slots_.begin() + at);
  }
  ASSERT(!slot->sleep);
  due_ = std::min({due_, sleep.next_beat, end_of_patience(sleep)});
  *slot = {.generation = generation, .sleep = std::move(sleep)};
  ++size_;
}

std::optional<Sleep> Sleepers::take(PartitionId partition) {
  Slot* slot = find(partition);
  if (slot == nullptr || !slot->sleep) return std::nullopt;
  --size_;
  return std::exchange(slot->sleep, std::nullopt);
}

void Sleepers::forget(PartitionId partition) {
  if (find(partition) == nullptr) return;
  take(partition);
  const auto at = static_cast<std::ptrdiff_t>(position(partition));
  partitions_.erase(partitions_.begin() + at);
  slots_.erase(slots_.begin() + at);
}

std::vector<PartitionId> Sleepers::all() const {
  std::vector<PartitionId> asleep;
  for (std::size_t i = 0; asleep.size() < size_; ++i) {
    if (slots_[i].sleep) asleep.push_back(partitions_[i]);
  }
  return asleep;
}

bool Sleepers::receive(NodeId from, const wire::FramePart& part, Time now, Outbox& outbox) {
  Slot* slot = find(part.partition);
  if (slot == nullptr || !slot->sleep || slot->generation != part.generation) return false;
  for (Sleep::Exchange& exchange : slot->sleep->exchanges) {
    if (exchange.peer != from || exchange.expects != part.message.view()) continue;
    exchange.heard = now;
    if (!slot->sleep->leads()) outbox.add(from, env::Lane::control, part.partition, exchange.sends, slot->generation);
    return true;
  }
  return false;
}

std::vector<PartitionId> Sleepers::tick(Time now, Outbox& outbox) {
  std::vector<PartitionId> unheard;
  if (now < due_) return unheard;
  due_ = Time::max();
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    auto& [generation, sleep] = slots_[i];
    if (!sleep) continue;
    const Time end = end_of_patience(*sleep);
    if (now >= end) {
      unheard.push_back(partitions_[i]);
      continue;
    }
    if (now >= sleep->next_beat) {
      for (const Sleep::Exchange& exchange : sleep->exchanges)
        outbox.add(exchange.peer, env::Lane::control, partitions_[i], exchange.sends, generation);
      sleep->next_beat = Time((now.time_since_epoch() / sleep->interval + 1) * sleep->interval);
    }
    due_ = std::min({due_, sleep->next_beat, end});
  }
  return unheard;
}

}  // namespace rift::node
