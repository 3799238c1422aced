#include "topology/changes.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/limits.h"
#include "base/node_list.h"
#include "topology/address.h"
#include "topology/move.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::topology {
namespace {

using Nodes = std::vector<NodeId>;

Nodes::const_iterator find(const Nodes& nodes, NodeId node) { return std::find(nodes.begin(), nodes.end(), node); }
void erase(Nodes& nodes, NodeId node) { std::erase(nodes, node); }

Catalog with_next_epoch(const Catalog& catalog) {
  Catalog result = catalog;
  result.epoch = MapEpoch(catalog.epoch.value() + 1);
  return result;
}

// Every active member owns `_system`. The first `copies` owners are its voters, the others are
// learners. So the order of the owners decides who votes.
Keyspace& system_of(Catalog& catalog) { return catalog.keyspaces.at(std::string(system_keyspace_name)); }

Result<void> check_new_member(const Member& member) {
  if (member.node == NodeId()) return fail(Code::invalid, "node id 0 is invalid; ids start at 1");
  TRY(check_addresses(member));
  if (!member.region.empty()) TRY(check_region_name(member.region));
  if (member.disk.is_zero())
    return fail(Code::invalid, to_string(member.node) + " has not reported the id of its data directory");
  return {};
}

Result<void> check_other_nodes(const Catalog& catalog, const Member& member) {
  for (const auto& [node, other] : catalog.members) {
    if (node == member.node) continue;
    if (other.disk == member.disk)
      return fail(
          Code::invalid,
          fmt::format(
              "this node's data directory has the same id as that of {}; use an empty one, not a copied data directory",
              to_string(node)));
    if (other.peer_address == member.peer_address)
      return fail(Code::invalid, fmt::format("{} already has the address {}", to_string(node), other.peer_address));
  }
  return {};
}

Result<const Member*> find_member(const Catalog& catalog, NodeId node) {
  if (const Member* member = catalog.member(node)) return member;
  return fail(Code::invalid, to_string(node) + " is not a member of this cluster");
}

// Adds the members with the least load as owners, or drops the last owners. After an accepted loss
// all owners in the map may be lost, while other nodes have the data. Other members replace them.
Result<void> set_copies(Catalog& catalog, Keyspace& keyspace, std::uint32_t copies) {
  const std::uint32_t placed = TRY(copies_to_place(catalog, keyspace, copies));
  for (Partition& partition : keyspace.partitions) {
    while (partition.owners.size() < placed)
      partition.owners.push_back(choose_another_owner(catalog, keyspace, partition));
    while (partition.owners.size() > placed) partition.owners.pop_back();
    for (NodeId& owner : partition.owners) {
      if (!is_active(catalog, owner)) owner = choose_another_owner(catalog, keyspace, partition);
    }
  }
  keyspace.copies = copies;
  return {};
}

// Replaces the leaver by another owner at the same position. The first owner is the preferred
// leader, so these stay spread.
Result<void> find_substitutes(Catalog& catalog, Keyspace& keyspace, NodeId leaver) {
  for (Partition& partition : keyspace.partitions) {
    Nodes owners = final_owners(partition);
    const auto at = std::find(owners.begin(), owners.end(), leaver);
    if (at == owners.end()) continue;
    const NodeId substitute = choose_another_owner(catalog, keyspace, partition);
    if (substitute == NodeId() && !keyspace.region_copies.empty()) {
      return fail(Code::invalid,
                  fmt::format("without {0} there are too few nodes in {1} for the replicas of {2}; add a "
                              "node there, or first run: rift keyspace alter {2} --replication-factor {3}",
                              to_string(leaver), region_of(catalog, leaver), keyspace.name,
                              advise_region_copies(catalog, keyspace.region_copies)));
    }
    if (substitute == NodeId()) {
      return fail(Code::invalid,
                  fmt::format("without {} there are too few nodes for replication factor {} of {}; lower it first: "
                              "rift keyspace alter {} --replication-factor {}",
                              to_string(leaver), keyspace.copies, keyspace.name, keyspace.name, owners.size() - 1));
    }
    *at = substitute;
    put_leader_first(catalog, keyspace.leader_region, owners);
    move_to(keyspace, partition, std::move(owners));
  }
  return {};
}

// Evicts the node's present replicas: their groups remove them before a new replica of the same
// node may join. This marks every cp group, because a group's log may still name a node that the
// map does not list as an owner.
void evict(Catalog& catalog, NodeId node) {
  for (auto& [name, keyspace] : catalog.keyspaces) {
    if (keyspace.mode == Mode::ap) continue;
    for (Partition& partition : keyspace.partitions) {
      if (!holds(partition.evicted, node)) partition.evicted.push_back(node);
    }
  }
}

void restart_moves_of(Catalog& catalog, NodeId node) {
  for (auto& [name, keyspace] : catalog.keyspaces) {
    for (Partition& partition : keyspace.partitions) {
      if (holds(holders_of(partition), node)) restart_move(partition);
    }
  }
}

// Fails if a cp partition has no other owner than this node: the group could neither remove the old
// replica nor admit the new one. The map does not tell which nodes have the data, so the advice
// must not be to drop the keyspace. `rift members replace` asks the nodes.
Result<void> check_other_owners(const Catalog& catalog, NodeId node) {
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    if (keyspace.mode == Mode::ap) continue;
    for (const Partition& partition : keyspace.partitions) {
      if (partition.owners != Nodes{node}) continue;
      return fail(
          Code::invalid,
          fmt::format(
              "the cluster map lists {1} as the only replica of {0}. First add a second replica, "
              "which fetches the data from any node that still has it: rift keyspace alter {2} --replication-factor 2",
              partition_name(keyspace, partition), to_string(node), name));
    }
  }
  return {};
}

// Removes the node from the owners of `_system`. If it was a voter, the first learner moves up into
// its place.
Result<void> leave_system(Catalog& catalog, NodeId node) {
  Keyspace& system = system_of(catalog);
  Partition& partition = system.partitions.front();
  if (partition.owners.size() < 2) return fail(Code::invalid, "the last member of a cluster cannot be removed");
  erase(partition.owners, node);
  system.copies = std::min(system.copies, static_cast<std::uint32_t>(partition.owners.size()));
  spread_system_voters(catalog);
  return {};
}

// The node votes while `_system` has fewer voters than it may have.
void enter_system(Catalog& catalog, NodeId node) {
  Keyspace& system = system_of(catalog);
  Nodes& owners = system.partitions.front().owners;
  const bool votes = system.copies < system_voters_max;
  owners.insert(owners.begin() + static_cast<std::ptrdiff_t>(votes ? system.copies : owners.size()), node);
  if (votes) ++system.copies;
  spread_system_voters(catalog);
}

void stop_moves(Catalog& catalog, Keyspace& keyspace) {
  abort_moves(catalog, keyspace);
  for (const Partition& partition : keyspace.partitions) {
    for (const NodeId owner : partition.owners) {
      Member& member = catalog.members.at(owner);
      if (member.state != MemberState::leaving) continue;
      member.state = MemberState::active;
      enter_system(catalog, owner);
    }
  }
}

// Nobody could fetch the data of a partition whose owners are all lost.
Result<void> check_has_data(const Catalog& catalog, const Keyspace& keyspace) {
  for (const Partition& partition : keyspace.partitions) {
    if (keyspace.mode == Mode::cp || catalog.member(partition.owners.front())->state != MemberState::lost) continue;
    return fail(Code::invalid, fmt::format("all replicas of {} are lost, so it cannot move; drop {}",
                                           partition_name(keyspace, partition), keyspace.name));
  }
  return {};
}

// Returns the new number of copies; 0: the change names none.
Result<std::uint32_t> alter_shares(const Catalog& catalog, Keyspace& keyspace, const KeyspaceAlteration& change) {
  if (!change.region_copies.empty()) {
    if (change.copies != 0 || change.drops_region_copies)
      return fail(Code::invalid, "give either replicas per region, or a replication factor for any region");
    TRY(check_region_copies(change.region_copies));
    TRY(check_regions_can_hold(catalog, change.region_copies));
    keyspace.region_copies = change.region_copies;
    return total_of(change.region_copies);
  }
  if (change.drops_region_copies) keyspace.region_copies.clear();
  if (keyspace.region_copies.empty() || change.copies == 0) return change.copies;
  return fail(Code::invalid, fmt::format("{} has replicas per region ({}). Give a number for each region, or add "
                                         "--any-region to allow its data in all of them",
                                         keyspace.name, to_string(keyspace.region_copies)));
}

// A node would take its replicas and hints along into its new region. It may not enter a region
// with replicas either, because that could not be undone.
Result<void> check_keeps_shares(const Catalog& catalog, NodeId node, const std::string& region) {
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    const auto is_held = [&](const Partition& partition) { return holds(holders_of(partition), node); };
    const bool has_data = may_store(catalog, keyspace, node) || std::ranges::any_of(keyspace.partitions, is_held);
    const bool is_unrelated = !has_data && !region.empty() && copies_in(keyspace.region_copies, region) == 0;
    if (keyspace.region_copies.empty() || is_unrelated) continue;
    return fail(Code::invalid,
                fmt::format("{0} has replicas per region ({1}), so {2} must stay in {3}. Remove the node "
                            "and add it again, or first run: rift keyspace alter {0} --any-region",
                            name, to_string(keyspace.region_copies), to_string(node), region_of(catalog, node)));
  }
  return {};
}

Result<void> alter_owners(Catalog& catalog, Keyspace& keyspace, const KeyspaceAlteration& change) {
  using Moves = KeyspaceAlteration::Moves;
  if (change.moves == Moves::abort) {
    if (change.copies != 0 || !change.region_copies.empty() || change.drops_region_copies)
      return fail(Code::invalid, "abort the partition moves first, then change the replication factor");
    if (keyspace.mode == Mode::cp)
      return fail(Code::invalid, keyspace.name + " is a cp keyspace: Raft membership changes cannot be aborted");
    stop_moves(catalog, keyspace);
    return {};
  }
  const bool has_new_home = change.leader_region && keyspace.mode == Mode::cp && has_regions(catalog);
  const bool rebalances = change.moves == Moves::rebalance || has_new_home;
  const std::uint32_t copies = TRY(alter_shares(catalog, keyspace, change));
  TRY(check_leader_has_share(keyspace));
  if (!rebalances && copies == 0) return {};
  if (!rebalances && keyspace.mode == Mode::cp && !has_regions(catalog)) return set_copies(catalog, keyspace, copies);
  TRY(check_has_data(catalog, keyspace));
  return place_copies(catalog, keyspace, copies != 0 ? copies : keyspace.copies,
                      rebalances ? Spread::even : Spread::as_it_is);
}

}  // namespace

Result<Catalog> alter_keyspace(const Catalog& catalog, const KeyspaceAlteration& change) {
  if (catalog.find(change.name) == nullptr)
    return fail(Code::unknown_keyspace, "there is no keyspace '" + change.name + "'");
  if (change.name == system_keyspace_name)
    return fail(Code::invalid,
                "_system cannot be altered: it has a replica on every node and always uses MAJORITY; choose its voters "
                "with `rift members promote`");
  Catalog result = with_next_epoch(catalog);
  Keyspace& keyspace = result.keyspaces.at(change.name);
  if (change.first_partition != PartitionId() && change.first_partition != keyspace.partitions.front().id)
    return fail(Code::condition_failed, change.name + " was dropped and created again while this command was running");
  if (change.read) keyspace.read = *change.read;
  if (change.write) keyspace.write = *change.write;
  if (change.redis_db || change.drops_redis_db) keyspace.redis_db = change.redis_db;
  if (change.ends_restore) keyspace.is_restoring = false;
  if (change.leader_region) {
    keyspace.leader_region = *change.leader_region;
    TRY(check_leader_region(result, keyspace));
  }
  TRY(check_promises(result, keyspace));
  TRY(alter_owners(result, keyspace, change));
  if (!change.may_change_members && result.members != catalog.members)
    return fail(Code::denied,
                "this change would cancel the removal of a member; only a user with the admin role for all keyspaces "
                "('*') can do that");
  if (result.keyspaces == catalog.keyspaces) return catalog;
  return result;
}

Result<Catalog> add_member(const Catalog& catalog, Member member) {
  TRY(check_new_member(member));
  const NodeId node = member.node;
  if (const Member* known = catalog.member(node)) {
    if (known->disk == member.disk && known->state == MemberState::active) {
      Catalog moved = TRY(move_member(catalog, member));
      if (moved.epoch != catalog.epoch) return moved;
      return fail(Code::already_exists, to_string(node) + " is already a member");
    }
    return fail(
        Code::invalid,
        known->state == MemberState::leaving
            ? fmt::format("{} is leaving; finish `rift members remove {}` first", to_string(node), to_string(node))
        : known->state == MemberState::lost
            ? fmt::format("{0} was declared lost; finish `rift members remove {0}` first", to_string(node))
            : fmt::format("{} is already a member, with a different data directory; if its old data is lost, run `rift "
                          "members replace {}` while it runs with an empty one",
                          to_string(node), to_string(node)));
  }
  TRY(check_other_nodes(catalog, member));
  if (member.region.empty() && has_regions(catalog))
    return fail(Code::invalid, fmt::format("this cluster has regions, but {} has none; start it with node.region set, "
                                           "or repeat `rift join` with --region",
                                           to_string(node)));
  if (catalog.members.size() >= limits::members_max)
    return fail(Code::too_large, fmt::format("a cluster can have at most {} nodes", limits::members_max));
  Catalog result = with_next_epoch(catalog);
  member.state = MemberState::active;
  // The disk is empty, so it cannot bootstrap groups that exist already.
  member.first_partition = result.next_partition;
  result.members.emplace(node, std::move(member));
  enter_system(result, node);
  return result;
}

Result<Catalog> remove_member(const Catalog& catalog, NodeId node) {
  const Member* member = TRY(find_member(catalog, node));
  if (member->state != MemberState::active) return catalog;
  Catalog result = with_next_epoch(catalog);
  result.members.at(node).state = MemberState::leaving;
  for (auto& [name, keyspace] : result.keyspaces) {
    if (keyspace.id != system_keyspace) TRY(find_substitutes(result, keyspace, node));
  }
  TRY(leave_system(result, node));
  return result;
}

Result<Catalog> forget_member(const Catalog& catalog, NodeId node) {
  const Member* member = TRY(find_member(catalog, node));
  if (member->state == MemberState::active)
    return fail(Code::invalid, to_string(node) + " is still an active member; run `rift members remove` first");
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    for (const Partition& partition : keyspace.partitions) {
      if (!holds(partition.owners, node)) continue;
      if (!partition.next_owners.empty()) {
        return fail(Code::invalid, fmt::format("{} is still moving away from {}", partition_name(keyspace, partition),
                                               to_string(node)));
      }
      return fail(Code::invalid, fmt::format("{} held the last replica of {}; drop that keyspace first",
                                             to_string(node), partition_name(keyspace, partition)));
    }
  }
  Catalog result = with_next_epoch(catalog);
  result.members.erase(node);
  evict(result, node);
  if (!has_regions(catalog)) spread_system_voters(result);  // it may have been the last without one
  return result;
}

Result<Catalog> promote_member(const Catalog& catalog, NodeId node, NodeId instead_of) {
  const Member* member = TRY(find_member(catalog, node));
  if (member->state != MemberState::active) return fail(Code::invalid, to_string(node) + " is leaving the cluster");
  Catalog result = with_next_epoch(catalog);
  Keyspace& system = system_of(result);
  Nodes& owners = system.partitions.front().owners;
  const auto rank = [&](NodeId n) { return static_cast<std::uint32_t>(find(owners, n) - owners.begin()); };
  if (rank(node) < system.copies) return fail(Code::already_exists, to_string(node) + " is already a voter of _system");
  if (instead_of != NodeId() && rank(instead_of) >= system.copies)
    return fail(Code::invalid, to_string(instead_of) + " is not a voter of _system");
  if (instead_of == NodeId() && system.copies >= system_voters_max) {
    return fail(Code::invalid, fmt::format("_system already has the maximum of {} voters; choose one to demote: rift "
                                           "members promote {} --instead-of NODE",
                                           system.copies, to_string(node)));
  }
  if (instead_of != NodeId()) {
    std::swap(owners[rank(node)], owners[rank(instead_of)]);
  } else {
    std::swap(owners[rank(node)], owners[system.copies]);
    ++system.copies;
  }
  return result;
}

Result<Catalog> replace_member(const Catalog& catalog, const Member& member) {
  TRY(check_new_member(member));
  const Member* known = TRY(find_member(catalog, member.node));
  if (known->state != MemberState::active)
    return fail(Code::invalid, to_string(member.node) + " is leaving the cluster");
  if (known->disk == member.disk)
    return fail(Code::already_exists, to_string(member.node) + " is already registered with this data directory");
  TRY(check_other_nodes(catalog, member));
  TRY(check_other_owners(catalog, member.node));
  if (!member.region.empty() && member.region != known->region) {
    return fail(
        Code::invalid,
        fmt::format("the new {0} has node.region {1}, but the cluster map says {2}; correct the setting, or first "
                    "run `rift members label {0} --region {1}`",
                    to_string(member.node), member.region, known->region.empty() ? "none" : known->region));
  }
  Catalog result = with_next_epoch(catalog);
  Member& renewed = result.members.at(member.node);
  renewed = member;
  renewed.region = known->region;
  renewed.state = MemberState::active;
  renewed.first_partition = result.next_partition;
  evict(result, member.node);
  restart_moves_of(result, member.node);
  return result;
}

Result<Catalog> label_member(const Catalog& catalog, NodeId node, const std::string& region) {
  if (!region.empty()) TRY(check_region_name(region));
  if (TRY(find_member(catalog, node))->region == region) return catalog;
  TRY(check_keeps_shares(catalog, node, region));
  Catalog result = with_next_epoch(catalog);
  result.members.at(node).region = region;
  spread_system_voters(result);
  return result;
}

Result<Catalog> readmit(const Catalog& catalog, const std::vector<Departure>& departures) {
  std::map<PartitionId, Nodes> gone;
  for (const Departure& departure : departures) {
    const Member* member = catalog.member(departure.node);
    if ((member != nullptr ? member->disk : DiskId()) == departure.disk)
      gone[departure.partition].push_back(departure.node);
  }
  Catalog result = with_next_epoch(catalog);
  for (auto& [name, keyspace] : result.keyspaces) {
    for (Partition& partition : keyspace.partitions) {
      if (const auto at = gone.find(partition.id); at != gone.end())
        std::erase_if(partition.evicted, [&](NodeId node) { return holds(at->second, node); });
    }
  }
  return result.keyspaces == catalog.keyspaces ? catalog : result;
}

Result<Catalog> change_members(const Catalog& catalog, const MemberChange& change) {
  switch (change.kind) {
    case MemberChange::Kind::add:
      return add_member(catalog, change.member);
    case MemberChange::Kind::remove:
      return remove_member(catalog, change.node);
    case MemberChange::Kind::forget:
      return forget_member(catalog, change.node);
    case MemberChange::Kind::promote:
      return promote_member(catalog, change.node, change.instead_of);
    case MemberChange::Kind::replace:
      return replace_member(catalog, change.member);
    case MemberChange::Kind::label:
      return label_member(catalog, change.node, change.region);
  }
  return fail(Code::invalid, "unknown membership change type");
}

}  // namespace rift::topology
