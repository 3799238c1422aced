#include "chaos/lab/sim/raft_group.h"

#include <algorithm>

#include "cp/replica.h"
#include "wire/keys.h"

namespace rift::chaos::lab {
namespace {

// Restricts the core to the entries in its memory.
class NoStoredLog final : public raft::LogReader {
 public:
  Result<std::vector<raft::Entry>> read(LogIndex, LogIndex, std::size_t) override {
    return fail(Code::not_ready, "not in memory");
  }
  Result<std::optional<Term>> term(LogIndex) override { return fail(Code::not_ready, "not in memory"); }
};

Result<raft::Entry> stored_entry(sim::SimDisk& disk, PartitionId partition, LogIndex index) {
  const cp::Space space = TRY(cp::find_space(partition, disk));
  const auto record = TRY(disk.get(env::Table::log, wire::log_key(partition, space.group, index)));
  if (!record) return fail(Code::not_ready, "not on disk");
  return wire::decode_log_record(*record, index);
}

}  // namespace

RaftGroup::RaftGroup(sim::Cluster& cluster, const topology::Keyspace& keyspace)
    : cluster_(cluster),
      keyspace_(keyspace.name),
      partition_(keyspace.partitions.front().id),
      voters_(keyspace.partitions.front().owners) {
  std::sort(voters_.begin(), voters_.end());
}

const raft::Raft* RaftGroup::core(NodeId node) const {
  const raft::Raft* found = nullptr;
  if (!cluster_.node(node).is_up()) return found;
  cluster_.node(node).visit([this, &found](const Replica& replica) {
    const auto* of_cp = found == nullptr ? dynamic_cast<const cp::CpReplica*>(&replica) : nullptr;
    if (of_cp != nullptr && of_cp->standing().partition == partition_) found = &of_cp->raft();
  });
  return found;
}

// Unless a core leads, it wakes only for its election timer.
std::optional<Duration> RaftGroup::timer(NodeId node) const {
  const raft::Raft* its = core(node);
  if (its == nullptr || its->is_leader() || its->next_wake() == Time::max()) return std::nullopt;
  return std::max(its->next_wake() - cluster_.node(node).executor().now().steady, Duration::zero());
}

// In the middle of a round, the memory is ahead of the disk.
std::optional<raft::Entry> RaftGroup::entry(NodeId node, LogIndex index) const {
  if (const raft::Raft* its = core(node)) {
    if (index < its->first_index() || index > its->last_index()) return std::nullopt;
    NoStoredLog nothing;
    if (const auto found = its->entries(index, index, 1, nothing)) return found->front();
  }
  const auto stored = stored_entry(cluster_.node(node).disk(), partition_, index);
  return stored ? std::optional(*stored) : std::nullopt;
}

}  // namespace rift::chaos::lab
