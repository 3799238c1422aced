#include "rpc/catalog.h"

#include <fmt/format.h>

#include "riftkv/v1/admin.pb.h"

namespace rift::rpc {

namespace v1 = riftkv::v1;

Result<Level> to_level(v1::Level level) {
  if (!v1::Level_IsValid(level))
    return fail(Code::invalid, fmt::format("unknown consistency level {}", static_cast<int>(level)));
  return static_cast<Level>(level);
}

Result<Mode> to_mode(v1::Mode mode) {
  if (mode == v1::MODE_CP) return Mode::cp;
  if (mode == v1::MODE_AP) return Mode::ap;
  return fail(Code::invalid, "the keyspace mode must be cp or ap");
}

Result<topology::Durability> to_durability(v1::Durability durability) {
  if (durability == v1::DURABILITY_UNSPECIFIED || durability == v1::DURABILITY_FSYNC)
    return topology::Durability::fsync;
  if (durability == v1::DURABILITY_WAL) return topology::Durability::wal;
  if (durability == v1::DURABILITY_NONE) return topology::Durability::none;
  return fail(Code::invalid, fmt::format("unknown durability {}", static_cast<int>(durability)));
}

Result<topology::Merge> to_merge(v1::Merge merge) {
  if (v1::Merge_IsValid(merge)) return static_cast<topology::Merge>(merge);
  return fail(Code::invalid, fmt::format("unknown merge policy {}", static_cast<int>(merge)));
}

void fill(const topology::RegionShare& share, v1::RegionShare& message) {
  message.set_region(share.region);
  message.set_copies(share.copies);
}

Uuid to_uuid(const v1::Uuid& message) { return {message.high(), message.low()}; }

namespace {

std::vector<NodeId> to_nodes(const google::protobuf::RepeatedField<std::uint32_t>& message) {
  std::vector<NodeId> nodes;
  for (const std::uint32_t node : message) nodes.emplace_back(node);
  return nodes;
}

Result<topology::Keyspace> to_keyspace(const v1::Keyspace& message) {
  topology::Keyspace keyspace;
  keyspace.id = KeyspaceId(message.id());
  keyspace.name = message.name();
  keyspace.mode = TRY(to_mode(message.mode()));
  keyspace.copies = message.copies();
  const auto either = [](v1::Level first, v1::Level other) { return first != v1::LEVEL_UNSPECIFIED ? first : other; };
  keyspace.read = TRY(to_level(either(message.regional_read(), message.read())));
  keyspace.write = TRY(to_level(either(message.regional_write(), message.write())));
  keyspace.leader_region = message.leader_region();
  for (const auto& share : message.region_copies()) keyspace.region_copies.push_back({share.region(), share.copies()});
  keyspace.durability = TRY(to_durability(message.durability()));
  keyspace.atomic = message.atomic();
  keyspace.sloppy = message.sloppy();
  keyspace.wall_clock = message.wall_clock();
  keyspace.merge = TRY(to_merge(message.merge()));
  keyspace.grace = message.grace();
  keyspace.is_restoring = message.restoring();
  if (message.has_redis_db()) keyspace.redis_db = message.redis_db();
  if (message.partitions().empty()) return fail(Code::invalid, "keyspace " + message.name() + " has no partition");
  for (const v1::Partition& p : message.partitions()) {
    topology::Partition partition;
    partition.id = PartitionId(p.id());
    partition.owners = to_nodes(p.owners());
    if (partition.owners.empty()) return fail(Code::invalid, "a partition of " + message.name() + " has no replicas");
    // An older map names no founders: its owners never changed.
    partition.founders = p.founders().empty() ? partition.owners : to_nodes(p.founders());
    partition.evicted = to_nodes(p.evicted());
    partition.refounded = p.refounded();
    partition.survivor = NodeId(p.survivor());
    partition.era = p.era();
    partition.next_owners = to_nodes(p.next_owners());
    partition.placement = p.placement();
    partition.full_copies = p.full_copies();
    for (const auto& lost : p.lost()) partition.lost.push_back({NodeId(lost.node()), lost.region()});
    partition.resynced_copies = p.resynced_copies();
    keyspace.partitions.push_back(std::move(partition));
  }
  return keyspace;
}

void fill_keyspace(const topology::Keyspace& keyspace, v1::Keyspace& message) {
  message.set_id(keyspace.id.value());
  message.set_name(keyspace.name);
  message.set_mode(static_cast<v1::Mode>(keyspace.mode));
  message.set_copies(keyspace.copies);
  message.set_read(static_cast<v1::Level>(is_regional(keyspace.read) ? Level::majority : keyspace.read));
  message.set_write(static_cast<v1::Level>(is_regional(keyspace.write) ? Level::majority : keyspace.write));
  if (is_regional(keyspace.read)) message.set_regional_read(static_cast<v1::Level>(keyspace.read));
  if (is_regional(keyspace.write)) message.set_regional_write(static_cast<v1::Level>(keyspace.write));
  message.set_leader_region(keyspace.leader_region);
  for (const topology::RegionShare& share : keyspace.region_copies) fill(share, *message.add_region_copies());
  message.set_durability(static_cast<v1::Durability>(keyspace.durability));
  message.set_atomic(keyspace.atomic);
  message.set_sloppy(keyspace.sloppy);
  message.set_wall_clock(keyspace.wall_clock);
  message.set_merge(static_cast<v1::Merge>(keyspace.merge));
  message.set_grace(keyspace.grace);
  message.set_restoring(keyspace.is_restoring);
  if (keyspace.redis_db) message.set_redis_db(*keyspace.redis_db);
  for (const topology::Partition& partition : keyspace.partitions) {
    v1::Partition& p = *message.add_partitions();
    p.set_id(partition.id.value());
    for (const NodeId owner : partition.owners) p.add_owners(owner.value());
    for (const NodeId founder : partition.founders) p.add_founders(founder.value());
    for (const NodeId node : partition.evicted) p.add_evicted(node.value());
    p.set_refounded(partition.refounded);
    p.set_survivor(partition.survivor.value());
    p.set_era(partition.era);
    for (const NodeId owner : partition.next_owners) p.add_next_owners(owner.value());
    p.set_placement(partition.placement);
    p.set_full_copies(partition.full_copies);
    for (const topology::LostOwner& owner : partition.lost) {
      v1::Partition::LostOwner& lost = *p.add_lost();
      lost.set_node(owner.node.value());
      lost.set_region(owner.region);
    }
    p.set_resynced_copies(partition.resynced_copies);
  }
}

}  // namespace

Result<topology::Member> to_member(const v1::Member& message) {
  if (message.node() == 0) return fail(Code::invalid, "node id 0 is invalid; ids start at 1");
  if (message.state() < v1::MEMBER_STATE_ACTIVE || message.state() > v1::MEMBER_STATE_LOST)
    return fail(Code::invalid, fmt::format("unknown member state {}", static_cast<int>(message.state())));
  return topology::Member{.node = NodeId(message.node()),
                          .client_address = message.client_address(),
                          .peer_address = message.peer_address(),
                          .disk = to_uuid(message.disk()),
                          .state = static_cast<topology::MemberState>(message.state()),
                          .first_partition = PartitionId(message.first_partition()),
                          .region = message.region()};
}

Result<topology::User> to_user(const v1::User& message) {
  topology::User user{.name = message.name(), .token_hash = message.token_hash()};
  for (const v1::Grant& grant : message.grants()) {
    if (grant.role() == v1::ROLE_UNSPECIFIED || !v1::Role_IsValid(grant.role()))
      return fail(Code::invalid, fmt::format("unknown role {}", static_cast<int>(grant.role())));
    user.grants.push_back({.keyspace = grant.keyspace(), .role = static_cast<topology::Role>(grant.role())});
  }
  return user;
}

Result<topology::Catalog> to_catalog(const v1::Catalog& message) {
  topology::Catalog catalog;
  catalog.cluster = to_uuid(message.cluster());
  catalog.epoch = MapEpoch(message.epoch());
  catalog.next_keyspace = KeyspaceId(message.next_keyspace());
  catalog.next_partition = PartitionId(message.next_partition());
  catalog.allow_teaching = message.allow_teaching();
  catalog.next_era = message.next_era();
  for (const v1::Member& m : message.members()) {
    const topology::Member member = TRY(to_member(m));
    if (!catalog.members.emplace(member.node, member).second) {
      return fail(Code::invalid, "duplicate member " + to_string(member.node));
    }
  }
  for (const v1::Keyspace& k : message.keyspaces()) {
    topology::Keyspace keyspace = TRY(to_keyspace(k));
    const std::string name = keyspace.name;
    if (!catalog.keyspaces.emplace(name, std::move(keyspace)).second)
      return fail(Code::invalid, "duplicate keyspace " + name);
  }
  for (const v1::User& user : message.users()) catalog.users[user.name()] = TRY(to_user(user));
  return catalog;
}

void fill(const Uuid& uuid, v1::Uuid& message) {
  message.set_high(uuid.high);
  message.set_low(uuid.low);
}

void fill(const topology::Member& member, v1::Member& message) {
  message.set_node(member.node.value());
  message.set_client_address(member.client_address);
  message.set_peer_address(member.peer_address);
  fill(member.disk, *message.mutable_disk());
  message.set_state(static_cast<v1::MemberState>(member.state));
  message.set_region(member.region);
  message.set_first_partition(member.first_partition.value());
}

void fill(const topology::User& user, v1::User& message) {
  message.set_name(user.name);
  message.set_token_hash(user.token_hash);
  for (const topology::Grant& grant : user.grants) {
    v1::Grant& made = *message.add_grants();
    made.set_keyspace(grant.keyspace);
    made.set_role(static_cast<v1::Role>(grant.role));
  }
}

void fill(const topology::Catalog& catalog, v1::Catalog& message) {
  fill(catalog.cluster, *message.mutable_cluster());
  message.set_epoch(catalog.epoch.value());
  message.set_next_keyspace(catalog.next_keyspace.value());
  message.set_next_partition(catalog.next_partition.value());
  message.set_allow_teaching(catalog.allow_teaching);
  message.set_next_era(catalog.next_era);
  for (const auto& [node, member] : catalog.members) fill(member, *message.add_members());
  for (const auto& [name, keyspace] : catalog.keyspaces) fill_keyspace(keyspace, *message.add_keyspaces());
  for (const auto& [name, user] : catalog.users) fill(user, *message.add_users());
}

}  // namespace rift::rpc
