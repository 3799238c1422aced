// Sends and answers the heartbeats of a node's sleeping replicas (replica/sleep.h), and finds those
// whose peers have fallen silent. Used by ShardLoop only.
#pragma once

#include <optional>
#include <vector>

#include "node/loop/outbox.h"
#include "replica/sleep.h"

namespace rift::node {

class Sleepers {
 public:
  void add(PartitionId partition, std::uint64_t generation, Sleep sleep);
  std::optional<Sleep> take(PartitionId partition);  // nothing: the replica is awake
  void forget(PartitionId partition);                // the replica is removed
  bool contains(PartitionId partition) const;
  std::vector<PartitionId> all() const;
  std::size_t size() const { return size_; }

  // Returns false, without effect, unless a sleeper expects exactly this message.
  bool receive(NodeId from, const wire::FramePart& part, Time now, Outbox& outbox);
  // Sends the heartbeats that are due. Returns the sleepers that the caller must wake.
  std::vector<PartitionId> tick(Time now, Outbox& outbox);
  Time due() const { return due_; }  // for tick()

 private:
  struct Slot {
    std::uint64_t generation = 0;
    std::optional<Sleep> sleep{};
  };
  std::size_t position(PartitionId partition) const;
  Slot* find(PartitionId partition);

  // Sorted, and dense because every beat walks them. A replica keeps its slot while it is awake.
  std::vector<PartitionId> partitions_;
  std::vector<Slot> slots_;
  mutable std::size_t last_position_ = 0;  // a hint for position()
  std::size_t size_ = 0;
  Time due_ = Time::max();
};

}  // namespace rift::node
