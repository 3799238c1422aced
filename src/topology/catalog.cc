#include "topology/catalog.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/limits.h"
#include "topology/address.h"
#include "topology/loss.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"
#include "topology/verify.h"

namespace rift::topology {
namespace {

std::uint32_t default_partitions(Mode mode) { return mode == Mode::cp ? 1 : 16; }
Level default_level(const KeyspaceSpec& spec) {
  return spec.mode == Mode::cp || spec.atomic ? Level::majority : Level::one;
}

Result<std::uint32_t> copies_of(const Catalog& catalog, const KeyspaceSpec& spec) {
  const auto members = static_cast<std::uint32_t>(active_members(catalog).size());
  if (spec.region_copies.empty()) return spec.copies != 0 ? spec.copies : std::min(3U, members);
  TRY(check_region_copies(spec.region_copies));
  TRY(check_regions_can_hold(catalog, spec.region_copies));
  if (spec.copies != 0 && spec.copies != total_of(spec.region_copies))
    return fail(Code::invalid, "the replication factor differs from the sum of the replicas per region");
  return total_of(spec.region_copies);
}

Result<void> check_spec(const Catalog& catalog, const KeyspaceSpec& spec, std::uint32_t copies,
                        std::uint32_t partitions) {
  if (!is_name(spec.name)) {
    return fail(
        Code::invalid,
        fmt::format("a keyspace name must have 1 to {} letters, digits, '-', '_' or '.', and must not start with '_'",
                    limits::keyspace_name_bytes_max));
  }
  if (spec.era_min > era_max / 2)
    return fail(Code::invalid, "the starting revision of the keyspace (era_min) is out of range");
  if (catalog.find(spec.name) != nullptr)
    return fail(Code::already_exists, "keyspace " + spec.name + " already exists");
  if (const auto nodes = active_members(catalog).size(); copies > nodes) {
    return fail(Code::invalid,
                fmt::format("replication factor {} needs {} nodes, but the cluster has {}", copies, copies, nodes));
  }
  if (partitions > limits::partitions_per_keyspace_max) {
    return fail(Code::too_large,
                fmt::format("a keyspace can have at most {} partitions", limits::partitions_per_keyspace_max));
  }
  return {};
}

Result<void> check_atomic(const Keyspace& keyspace) {
  if (!keyspace.atomic) return {};
  if (keyspace.mode != Mode::ap)
    return fail(
        Code::invalid,
        keyspace.name + " is a cp keyspace, which is already linearizable; the atomic option is only for ap keyspaces");
  if (keyspace.durability != Durability::fsync) {
    return fail(Code::invalid, keyspace.name +
                                   " is linearizable (--atomic), so its durability must be fsync: acknowledged writes "
                                   "must survive a power loss");
  }
  if (keyspace.read != Level::majority || keyspace.write != Level::majority)
    return fail(
        Code::invalid,
        keyspace.name + " is linearizable (--atomic), so its read and write consistency levels must be MAJORITY");
  if (keyspace.sloppy || keyspace.wall_clock || keyspace.grace)
    return fail(Code::invalid,
                keyspace.name +
                    " is linearizable (--atomic), so it cannot use sloppy quorums, `--clock wall` or `--purge grace`");
  return {};
}

Result<void> check_merge(const Keyspace& keyspace) {
  if (keyspace.merge == Merge::lww) return {};
  if (keyspace.mode != Mode::ap)
    return fail(Code::invalid,
                keyspace.name + " is a cp keyspace: its writes are totally ordered, so there is nothing to merge");
  if (keyspace.atomic)
    return fail(
        Code::invalid,
        keyspace.name + " is linearizable (--atomic): its writes are totally ordered, so there is nothing to merge");
  if (keyspace.wall_clock || keyspace.grace)
    return fail(Code::invalid, keyspace.name + ": `--clock wall` and `--purge grace` require `--merge lww`");
  return {};
}

Result<void> check_teaching(const Catalog& catalog, const Keyspace& keyspace) {
  if (!is_teaching(keyspace)) return {};
  const std::string_view what = keyspace.sloppy       ? "a sloppy quorum"
                                : keyspace.wall_clock ? "ordering writes by wall clock"
                                : keyspace.grace      ? "purging tombstones after a grace period"
                                                      : "durability none";
  if (keyspace.mode != Mode::ap)
    return fail(Code::invalid, fmt::format("{} is a cp keyspace; {} is an unsafe teaching option for ap keyspaces only",
                                           keyspace.name, what));
  if (catalog.allow_teaching) return {};
  return fail(
      Code::invalid,
      fmt::format("{} can lose acknowledged writes and is meant for teaching only; it requires a cluster bootstrapped "
                  "with --allow-teaching",
                  what));
}

Result<void> check_redis_db(const Catalog& catalog, const Keyspace& keyspace) {
  if (!keyspace.redis_db) return {};
  if (*keyspace.redis_db > redis_db_max)
    return fail(Code::invalid, fmt::format("the Redis database number must be from 0 to {}", redis_db_max));
  for (const auto& [name, other] : catalog.keyspaces) {
    if (name == keyspace.name || other.redis_db != keyspace.redis_db) continue;
    return fail(Code::invalid, fmt::format("{0} is already mapped to Redis database {1}; choose another number, or "
                                           "free it: rift keyspace alter {0} --redis-db none",
                                           name, *keyspace.redis_db));
  }
  return {};
}

// An era above those of all dropped groups. next_era does not show the first drop, nor those by
// an earlier release, but gaps in the partition ids do. When `_system` is recovered from a
// survivor, the lost members may have dropped and created further keyspaces by themselves. Each
// such recovery has raised the epoch by lost_epochs_stride. Skip lost_eras_stride eras for each.
std::uint32_t era_for_new_groups(const Catalog& catalog, bool has_older_members) {
  if (has_older_members && !names_eras(catalog)) return 0;
  std::size_t partitions = 0;
  for (const auto& [name, keyspace] : catalog.keyspaces) partitions += keyspace.partitions.size();
  const bool has_dropped = partitions + 1 < catalog.next_partition.value();
  const auto losses = static_cast<std::uint32_t>(catalog.epoch.value() / lost_epochs_stride);
  return std::max({catalog.next_era, std::uint32_t{has_dropped ? 1U : 0U}, losses * lost_eras_stride});
}

}  // namespace

bool names_eras(const Catalog& catalog) {
  const auto has_era = [](const Partition& partition) { return partition.era > 0; };
  return catalog.next_era > 0 || std::any_of(catalog.keyspaces.begin(), catalog.keyspaces.end(), [&](const auto& it) {
           return std::any_of(it.second.partitions.begin(), it.second.partitions.end(), has_era);
         });
}

bool names_merges_or_moves(const Catalog& catalog) {
  const auto has_moved = [](const Partition& partition) { return partition.placement > 0; };
  return std::any_of(catalog.keyspaces.begin(), catalog.keyspaces.end(), [&](const auto& it) {
    const Keyspace& keyspace = it.second;
    return keyspace.merge != Merge::lww || keyspace.grace || keyspace.redis_db ||
           std::any_of(keyspace.partitions.begin(), keyspace.partitions.end(), has_moved);
  });
}

const Keyspace* Catalog::find(std::string_view name) const {
  const auto it = keyspaces.find(std::string(name));
  return it == keyspaces.end() ? nullptr : &it->second;
}

const Member* Catalog::member(NodeId node) const {
  const auto it = members.find(node);
  return it == members.end() ? nullptr : &it->second;
}

const Partition* Catalog::partition(PartitionId id) const {
  for (const auto& [name, keyspace] : keyspaces) {
    for (const Partition& partition : keyspace.partitions) {
      if (partition.id == id) return &partition;
    }
  }
  return nullptr;
}

Result<Catalog> found(ClusterId cluster, std::vector<Member> members, bool allow_teaching) {
  if (members.empty()) return fail(Code::invalid, "bootstrapping a cluster requires at least one node");
  if (members.size() > limits::members_max)
    return fail(Code::too_large, fmt::format("a cluster can have at most {} nodes", limits::members_max));
  Catalog catalog;
  catalog.cluster = cluster;
  catalog.epoch = MapEpoch(1);
  catalog.allow_teaching = allow_teaching;
  Partition partition;
  partition.id = system_partition;
  for (Member& member : members) {
    if (member.node == NodeId()) return fail(Code::invalid, "node id 0 is invalid; ids start at 1");
    // A node that is alone needs no address.
    const bool needs_none = members.size() == 1 && member.client_address.empty() && member.peer_address.empty();
    if (!needs_none) TRY(check_addresses(member));
    if (!member.region.empty()) TRY(check_region_name(member.region));
    const NodeId node = member.node;
    member.state = MemberState::active;
    member.first_partition = PartitionId();
    if (!catalog.members.emplace(node, std::move(member)).second) {
      return fail(Code::invalid, "two of the initial nodes have the id " + to_string(node));
    }
  }
  for (const auto& [node, member] : catalog.members) {
    if (member.region.empty() && names_regions(catalog))
      return fail(Code::invalid,
                  to_string(node) + " has no region, but other nodes do; set node.region on all of them, or on none");
    partition.owners.push_back(node);
  }
  Keyspace system;
  system.id = system_keyspace;
  system.name = system_keyspace_name;
  system.copies = std::min(static_cast<std::uint32_t>(catalog.members.size()), system_voters_max);
  system.partitions.push_back(std::move(partition));
  Keyspace& made = catalog.keyspaces.emplace(system.name, std::move(system)).first->second;
  spread_system_voters(catalog);
  made.partitions.front().founders = group_spec(made, made.partitions.front()).voters;
  return catalog;
}

Result<Catalog> create_keyspace(const Catalog& catalog, const KeyspaceSpec& spec) {
  const std::uint32_t copies = TRY(copies_of(catalog, spec));
  const std::uint32_t partitions = spec.partitions != 0 ? spec.partitions : default_partitions(spec.mode);
  TRY(check_spec(catalog, spec, copies, partitions));

  Catalog result = catalog;
  result.epoch = MapEpoch(catalog.epoch.value() + 1);
  Keyspace keyspace{.id = result.next_keyspace,
                    .name = spec.name,
                    .mode = spec.mode,
                    .copies = copies,
                    .read = spec.read != Level::unspecified ? spec.read : default_level(spec),
                    .write = spec.write != Level::unspecified ? spec.write : default_level(spec),
                    .durability = spec.durability,
                    .atomic = spec.atomic,
                    .sloppy = spec.sloppy,
                    .wall_clock = spec.wall_clock,
                    .partitions = {},
                    .merge = spec.merge,
                    .grace = spec.grace,
                    .redis_db = spec.redis_db,
                    .is_restoring = spec.is_restoring,
                    .leader_region = spec.leader_region,
                    .region_copies = spec.region_copies};
  TRY(check_leader_has_share(keyspace));
  TRY(check_leader_region(catalog, keyspace));
  TRY(check_promises(catalog, keyspace));
  result.next_keyspace = KeyspaceId(keyspace.id.value() + 1);
  Keyspace& made = result.keyspaces.emplace(keyspace.name, std::move(keyspace)).first->second;
  for (std::uint32_t p = 0; p < partitions; ++p) {
    Partition partition;
    partition.id = result.next_partition;
    partition.owners = choose_owners(result, made, partition.id);
    partition.founders = partition.owners;
    if (made.mode == Mode::cp)
      partition.era = std::max(spec.era_min, era_for_new_groups(catalog, spec.has_older_members));
    result.next_partition = PartitionId(partition.id.value() + 1);
    made.partitions.push_back(std::move(partition));
  }
  return result;
}

bool is_name(std::string_view name) {
  if (name.empty() || name.size() > limits::keyspace_name_bytes_max || name.front() == '_') return false;
  return std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
           c == '.';
  });
}

bool names_users_or_restores(const Catalog& catalog) {
  const auto is_restoring = [](const auto& named) { return named.second.is_restoring; };
  return !catalog.users.empty() || std::any_of(catalog.keyspaces.begin(), catalog.keyspaces.end(), is_restoring);
}

bool is_teaching(const Keyspace& keyspace) {
  return keyspace.sloppy || keyspace.wall_clock || keyspace.grace || keyspace.durability == Durability::none;
}

bool may_be_fallback(const Catalog& catalog, const Keyspace& keyspace, NodeId node) {
  const Member* member = catalog.member(node);
  return keyspace.mode == Mode::ap && !keyspace.atomic && member != nullptr && member->state != MemberState::lost;
}

Result<void> check_promises(const Catalog& catalog, const Keyspace& keyspace) {
  TRY(check_redis_db(catalog, keyspace));
  if (keyspace.read == Level::any || keyspace.write == Level::any)
    return fail(Code::invalid, "consistency level ANY cannot be a keyspace default; set it on individual writes");
  TRY(check_atomic(keyspace));
  TRY(check_regional_level(keyspace, keyspace.read));
  TRY(check_regional_level(keyspace, keyspace.write));
  TRY(check_merge(keyspace));
  return check_teaching(catalog, keyspace);
}

Result<Catalog> drop_keyspace(const Catalog& catalog, std::string_view name) {
  if (name == system_keyspace_name) return fail(Code::invalid, "_system holds the cluster map and cannot be dropped");
  if (catalog.find(name) == nullptr)
    return fail(Code::unknown_keyspace, "there is no keyspace '" + std::string(name) + "'");
  Catalog result = catalog;
  result.epoch = MapEpoch(catalog.epoch.value() + 1);
  const auto dropped = result.keyspaces.find(std::string(name));
  if (dropped->second.mode == Mode::cp) {
    for (const Partition& partition : dropped->second.partitions) {
      const std::uint32_t next_era = partition.era + partition.refounded + 1;
      if (next_era > 1) result.next_era = std::max(result.next_era, next_era);
    }
  }
  result.keyspaces.erase(dropped);
  return result;
}

bool is_founder(const Catalog& catalog, const Partition& partition, NodeId node) {
  const Member* member = catalog.member(node);
  if (member == nullptr || partition.id < member->first_partition || partition.refounded > 0) return false;
  return std::find(partition.founders.begin(), partition.founders.end(), node) != partition.founders.end();
}

GroupSpec group_spec(const Keyspace& keyspace, const Partition& partition) {
  GroupSpec spec{.voters = {}, .learners = {}, .gone = partition.evicted};
  for (std::size_t i = 0; i < partition.owners.size(); ++i) {
    const NodeId owner = partition.owners[i];
    if (std::find(partition.evicted.begin(), partition.evicted.end(), owner) != partition.evicted.end()) continue;
    (i < keyspace.copies ? spec.voters : spec.learners).push_back(owner);
  }
  return spec;
}

std::string partition_name(const Keyspace& keyspace, const Partition& partition) {
  return fmt::format("{}/{}", keyspace.name, partition.id.value() - keyspace.partitions.front().id.value());
}

}  // namespace rift::topology
