#include "topology/loss.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/node_list.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/regions.h"
#include "topology/verify.h"

namespace rift::topology {
namespace {

// The survivor need not be an owner: the nodes have reported who has the data. An evicted node has
// a new disk that holds nothing.
Result<void> check_survivor(const Keyspace& keyspace, const Partition& partition, const Member* survivor) {
  const std::string name = partition_name(keyspace, partition);
  if (keyspace.mode != Mode::cp)
    return fail(Code::invalid, name + " is an ap partition; quorum recovery applies only to cp partitions");
  if (survivor == nullptr || survivor->state == MemberState::lost)
    return fail(Code::invalid, "the node chosen to recover " + name + " is lost or is not a member");
  if (holds(partition.evicted, survivor->node))
    return fail(Code::invalid,
                fmt::format("{} was evicted from the Raft group of {}, so it cannot be used for recovery",
                            to_string(survivor->node), name));
  return {};
}

Result<void> check(const Catalog& catalog, const AcceptedLoss& loss) {
  if (catalog.epoch != loss.epoch) {
    return fail(
        Code::invalid,
        fmt::format(
            "the cluster map has changed from version {} to {} since the recovery was planned; run the command again",
            loss.epoch.value(), catalog.epoch.value()));
  }
  if (loss.lost.empty() && loss.survivors.empty()) return fail(Code::invalid, "no lost nodes were specified");
  for (const NodeId node : loss.lost) {
    if (catalog.member(node) == nullptr)
      return fail(Code::invalid, to_string(node) + " is not a member of this cluster");
  }
  std::size_t found = 0;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    for (const Partition& partition : keyspace.partitions) {
      const auto survivor = loss.survivors.find(partition.id);
      if (survivor == loss.survivors.end()) continue;
      const bool is_lost = holds(loss.lost, survivor->second);
      TRY(check_survivor(keyspace, partition, is_lost ? nullptr : catalog.member(survivor->second)));
      ++found;
    }
  }
  if (found != loss.survivors.size())
    return fail(Code::invalid, "the recovery plan refers to a partition that does not exist");
  const auto& system = catalog.find(system_keyspace_name)->partitions.front().owners;
  // A survivor is a member that stays, and holds the map too.
  if (loss.survivors.empty() &&
      std::all_of(system.begin(), system.end(), [&](NodeId n) { return holds(loss.lost, n); }))
    return fail(Code::invalid,
                "no remaining node would have the cluster map; first add a node with `rift members add`");
  return {};
}

// A member that was leaving stays if a partition goes on from it.
void keep_member(Catalog& catalog, NodeId survivor) {
  Member& member = catalog.members.at(survivor);
  if (member.state == MemberState::active) return;
  member.state = MemberState::active;
  catalog.keyspaces.at(std::string(system_keyspace_name)).partitions.front().owners.push_back(survivor);
}

// A move goes on without the lost members, from its beginning. If all owners are lost, the next
// owners take over with what they have fetched. If all next owners are lost, the move ends.
void remove_lost_next_owners(Partition& partition, const AcceptedLoss& loss) {
  const auto is_lost = [&](NodeId node) { return holds(loss.lost, node); };
  const std::vector<NodeId> holders = holders_of(partition);
  if (partition.next_owners.empty() || std::none_of(holders.begin(), holders.end(), is_lost)) return;
  ++partition.placement;
  std::vector<NodeId>& next = partition.next_owners;
  const bool has_owner = !std::all_of(partition.owners.begin(), partition.owners.end(), is_lost);
  std::erase_if(next, is_lost);
  if (has_owner || next.empty()) return;
  partition.owners = std::exchange(next, {});
  partition.lost.clear();
}

void remove_lost_owners(const Catalog& before, Mode mode, Partition& partition, const AcceptedLoss& loss) {
  const auto is_lost = [&](NodeId node) { return holds(loss.lost, node); };
  const auto survivor = loss.survivors.find(partition.id);
  const bool has_survivor = survivor != loss.survivors.end();
  if (!has_survivor && std::all_of(partition.owners.begin(), partition.owners.end(), is_lost)) return;
  for (const NodeId owner : partition.owners) {
    if (mode == Mode::ap && is_lost(owner))
      partition.lost.push_back({.node = owner, .region = has_regions(before) ? region_of(before, owner) : ""});
  }
  std::erase_if(partition.owners, is_lost);
  if (!has_survivor) return;
  ++partition.refounded;
  partition.survivor = survivor->second;
  // The marks belong to the old group. No old disk is a member of the new one.
  partition.evicted.clear();
  std::erase(partition.owners, partition.survivor);
  partition.owners.insert(partition.owners.begin(), partition.survivor);
}

// Adds owners to cp partitions until they have all their copies, as far as there are active
// members. A keyspace keeps its replication factor, so that a later rebalance restores it.
void add_missing_owners(Catalog& catalog, Keyspace& keyspace) {
  if (keyspace.mode == Mode::ap) return;
  if (keyspace.id == system_keyspace) {
    keyspace.copies = std::min(keyspace.copies, static_cast<std::uint32_t>(active_members(catalog).size()));
    return;
  }
  for (Partition& partition : keyspace.partitions) {
    const auto is_lost = [&](NodeId node) { return catalog.member(node)->state == MemberState::lost; };
    if (std::all_of(partition.owners.begin(), partition.owners.end(), is_lost)) continue;
    // A survivor that was no owner may be one too many.
    while (partition.owners.size() > keyspace.copies) partition.owners.pop_back();
    while (partition.owners.size() < keyspace.copies) {
      const NodeId another = choose_another_owner(catalog, keyspace, partition);
      if (another == NodeId()) break;
      partition.owners.push_back(another);
    }
    put_leader_first(catalog, keyspace.leader_region, partition.owners);
  }
}

// The lost members may have continued with a newer map than the survivor's, unnoticed. Skip so many
// epochs and ids that their map is never newer than the next one, and that no id is used twice.
Result<void> skip_used_numbers(Catalog& catalog) {
  const auto room = [](std::uint32_t next) { return ~std::uint32_t{0} - next > lost_ids_stride; };
  if (!room(catalog.next_partition.value()) || !room(catalog.next_keyspace.value()))
    return fail(Code::invalid, "the cluster has run out of partition or keyspace ids");
  if (catalog.epoch.value() > epoch_max - lost_epochs_stride)
    return fail(Code::invalid, "the cluster map has run out of version numbers");
  catalog.epoch = MapEpoch(catalog.epoch.value() + lost_epochs_stride);
  catalog.next_partition = PartitionId(catalog.next_partition.value() + lost_ids_stride);
  catalog.next_keyspace = KeyspaceId(catalog.next_keyspace.value() + lost_ids_stride);
  // Without eras in the map, era_for_new_groups() derives the skipped ones from the epoch.
  if (names_eras(catalog)) catalog.next_era += lost_eras_stride;
  return {};
}

}  // namespace

Result<Catalog> accept_loss(const Catalog& catalog, const AcceptedLoss& loss) {
  TRY(check(catalog, loss));
  Catalog result = catalog;
  for (const NodeId node : loss.lost) result.members.at(node).state = MemberState::lost;
  for (const auto& [partition, survivor] : loss.survivors) keep_member(result, survivor);
  for (auto& [name, keyspace] : result.keyspaces) {
    for (Partition& partition : keyspace.partitions) {
      remove_lost_next_owners(partition, loss);
      remove_lost_owners(catalog, keyspace.mode, partition, loss);
    }
  }
  for (auto& [name, keyspace] : result.keyspaces) add_missing_owners(result, keyspace);
  if (result == catalog) return catalog;
  spread_system_voters(result);
  result.epoch = MapEpoch(catalog.epoch.value() + 1);
  if (loss.survivors.contains(system_partition)) TRY(skip_used_numbers(result));
  return result;
}

std::vector<LostOwner> lost_owners_of(const Keyspace& keyspace, const Partition& partition) {
  const std::size_t full = full_copies_of(keyspace, partition);
  if (keyspace.mode == Mode::cp || full <= partition.owners.size()) return {};
  std::vector<LostOwner> lost(full - partition.owners.size());
  const auto listed = static_cast<std::ptrdiff_t>(std::min(lost.size(), partition.lost.size()));
  std::copy(partition.lost.end() - listed, partition.lost.end(), lost.end() - listed);
  return lost;
}

std::size_t count_lost_in(std::span<const LostOwner> lost, std::string_view region) {
  return static_cast<std::size_t>(std::ranges::count_if(
      lost, [&](const LostOwner& owner) { return region.empty() || owner.region.empty() || owner.region == region; }));
}

// A coordinator with the older map only asks more owners. But a move must fetch again: it needs
// fewer sources from now on, and those may have lacked writes when it fetched from them.
Catalog end_losses(const Catalog& catalog, const std::vector<Resynced>& reports) {
  Catalog result = catalog;
  for (auto& [name, keyspace] : result.keyspaces) {
    for (Partition& partition : keyspace.partitions) {
      const auto copies = static_cast<std::uint32_t>(partition.owners.size());
      if (std::ranges::count(reports, Resynced{partition.id, partition.placement, copies}) == 0) continue;
      if (full_copies_of(keyspace, partition) <= copies) continue;
      partition.lost.clear();
      partition.resynced_copies = copies;
      restart_move(partition);
      result.epoch = MapEpoch(catalog.epoch.value() + 1);
    }
  }
  return result;
}

bool names_lost_owners(const Catalog& catalog) {
  const auto names_any = [](const Partition& it) { return !it.lost.empty() || it.resynced_copies != 0; };
  return std::ranges::any_of(
      catalog.keyspaces, [&](const auto& named) { return std::ranges::any_of(named.second.partitions, names_any); });
}

void omit_lost_owners(Catalog& catalog) {
  for (auto& [name, keyspace] : catalog.keyspaces) {
    for (Partition& partition : keyspace.partitions) partition.lost.clear();
  }
}

}  // namespace rift::topology
