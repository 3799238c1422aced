#include "topology/verify.h"

#include <algorithm>
#include <set>

#include "base/limits.h"
#include "topology/moves.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::topology {
namespace {

bool is_set(const std::vector<NodeId>& nodes) { return std::set(nodes.begin(), nodes.end()).size() == nodes.size(); }

bool names_node_zero(const std::vector<NodeId>& nodes) {
  return std::find(nodes.begin(), nodes.end(), NodeId()) != nodes.end();
}

Result<void> verify_members(const Catalog& catalog) {
  if (catalog.members.empty() || catalog.members.size() > limits::members_max)
    return fail(Code::invalid, "the number of members is out of range");
  for (const auto& [node, member] : catalog.members) {
    if (node == NodeId() || member.node != node) return fail(Code::invalid, "a member has an invalid node id");
    if (!member.region.empty()) TRY(check_region_name(member.region));
  }
  return {};
}

Result<void> verify_partition(const Partition& partition, const Catalog& catalog) {
  if (partition.id == PartitionId() || partition.id >= catalog.next_partition)
    return fail(Code::invalid, "the cluster map uses a partition id that was never allocated");
  if (partition.era > era_max) return fail(Code::invalid, "a partition's recovery generation (era) is out of range");
  if (partition.owners.empty()) return fail(Code::invalid, "a partition has no replicas");
  if (!is_set(partition.owners)) return fail(Code::invalid, "a partition lists a replica twice");
  if (!is_set(partition.founders)) return fail(Code::invalid, "a partition lists an initial voter twice");
  if (!is_set(partition.evicted)) return fail(Code::invalid, "a partition lists an evicted node twice");
  if (names_node_zero(partition.founders)) return fail(Code::invalid, "an initial voter has node id 0");
  if (names_node_zero(partition.evicted)) return fail(Code::invalid, "an evicted node has id 0");
  if (!is_set(partition.next_owners)) return fail(Code::invalid, "a partition move lists a target replica twice");
  if (std::max<std::size_t>({partition.full_copies, partition.resynced_copies, partition.lost.size()}) >
      limits::members_max)
    return fail(Code::invalid, "a partition's replica count exceeds the maximum cluster size");
  for (const NodeId owner : holders_of(partition)) {
    if (!catalog.members.contains(owner)) return fail(Code::invalid, "a replica is on a node that is not a member");
  }
  return {};
}

Result<void> verify_shares(const Keyspace& keyspace) {
  if (keyspace.region_copies.empty()) return {};
  TRY(check_region_copies(keyspace.region_copies));
  if (total_of(keyspace.region_copies) == keyspace.copies) return {};
  return fail(Code::invalid, "a keyspace's replicas per region do not add up to its replication factor");
}

Result<void> verify_system(const Catalog& catalog) {
  const Keyspace* system = catalog.find(system_keyspace_name);
  if (system == nullptr) return fail(Code::invalid, "the _system keyspace is missing");
  const bool is_one = system->id == system_keyspace && system->mode == Mode::cp && system->partitions.size() == 1 &&
                      system->partitions.front().id == system_partition;
  if (!is_one) return fail(Code::invalid, "_system must be a cp keyspace with the single partition 1");
  return {};
}

}  // namespace

Result<void> verify(const Catalog& catalog) {
  if (catalog.epoch == MapEpoch() || catalog.epoch.value() > epoch_max)
    return fail(Code::invalid, "the cluster map version is out of range");
  if (catalog.next_era > era_max) return fail(Code::invalid, "the next recovery generation (era) is out of range");
  TRY(verify_members(catalog));
  TRY(verify_system(catalog));
  std::set<PartitionId> partitions;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    if (keyspace.name != name || name.empty())
      return fail(Code::invalid, "a keyspace has an empty or inconsistent name");
    if (keyspace.id >= catalog.next_keyspace)
      return fail(Code::invalid, "the cluster map uses a keyspace id that was never allocated");
    if (keyspace.copies == 0) return fail(Code::invalid, "a keyspace has replication factor 0");
    if (keyspace.partitions.empty()) return fail(Code::invalid, "a keyspace has no partitions");
    TRY(check_promises(catalog, keyspace));
    if (!keyspace.leader_region.empty()) TRY(check_region_name(keyspace.leader_region));
    TRY(verify_shares(keyspace));
    for (const Partition& partition : keyspace.partitions) {
      if (!partitions.insert(partition.id).second) return fail(Code::invalid, "two partitions have the same id");
      TRY(verify_partition(partition, catalog));
      if (!partition.next_owners.empty() && (keyspace.mode == Mode::cp || partition.placement == 0))
        return fail(Code::invalid, "a partition has target replicas, but no move in progress");
    }
  }
  return {};
}

}  // namespace rift::topology
