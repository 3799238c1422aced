// The part of records.h for the cluster map. Nodes also send each other these bytes, so a new field
// needs a new protocol version (node/peers/peers.h).
#include "base/limits.h"
#include "topology/users.h"
#include "topology/verify.h"
#include "wire/client_fields.h"
#include "wire/records.h"
#include "wire/stored.h"

namespace rift::wire {
namespace proto {

// The catalog with its maps as lists.
struct StoredCatalog {
  ClusterId cluster;
  MapEpoch epoch;
  std::vector<topology::Member> members;
  std::vector<topology::Keyspace> keyspaces;
  KeyspaceId next_keyspace;
  PartitionId next_partition;
  bool allow_teaching = false;
  std::uint32_t next_era = 0;
  std::vector<topology::User> users{};
};

constexpr std::size_t keyspaces_max = 65536;

void fields(auto& io, Is<topology::Member> auto& m) {
  io.required(1, m.node);
  io.bytes(2, m.client_address);
  io.bytes(3, m.peer_address);
  io.message(4, m.disk);
  io.enumeration(5, m.state);
  io.scalar(6, m.first_partition);
  io.bytes(7, m.region);
}

void fields(auto& io, Is<topology::LostOwner> auto& m) {
  io.scalar(1, m.node);
  io.bytes(2, m.region);
}

void fields(auto& io, Is<topology::Partition> auto& m) {
  io.required(1, m.id);
  io.packed(2, m.owners);
  io.packed(3, m.founders);
  io.packed(4, m.evicted);
  io.scalar(5, m.refounded);
  io.scalar(6, m.survivor);
  io.scalar(7, m.era);
  io.packed(8, m.next_owners);
  io.scalar(9, m.placement);
  io.scalar(10, m.full_copies);
  io.scalar(11, m.is_move_queued);
  io.messages(12, m.lost, limits::members_max);
  io.scalar(13, m.resynced_copies);
}

void fields(auto& io, Is<topology::RegionShare> auto& m) {
  io.bytes(1, m.region);
  io.scalar(2, m.copies);
}

void fields(auto& io, Is<topology::Keyspace> auto& m) {
  io.scalar(1, m.id);
  io.required(2, m.name);
  io.enumeration(3, m.mode);
  io.required(4, m.copies);
  io.enumeration(5, m.read);
  io.enumeration(6, m.write);
  io.enumeration(7, m.durability);
  io.messages(8, m.partitions, limits::partitions_per_keyspace_max);
  io.scalar(9, m.atomic);
  io.scalar(10, m.sloppy);
  io.scalar(11, m.wall_clock);
  io.enumeration(12, m.merge);
  io.scalar(13, m.grace);
  io.maybe(14, m.redis_db);
  io.scalar(15, m.is_restoring);
  io.bytes(16, m.leader_region);
  io.messages(17, m.region_copies, limits::members_max);
}

void fields(auto& io, Is<topology::Grant> auto& m) {
  io.required(1, m.keyspace);
  io.enumeration(2, m.role);
}

void fields(auto& io, Is<topology::User> auto& m) {
  io.required(1, m.name);
  io.bytes(2, m.token_hash);
  io.messages(3, m.grants, topology::grants_max);
}

void fields(auto& io, Is<StoredCatalog> auto& m) {
  io.message(1, m.cluster);
  io.scalar(2, m.epoch);
  io.messages(3, m.members, limits::members_max);
  io.messages(4, m.keyspaces, keyspaces_max);
  io.scalar(5, m.next_keyspace);
  io.scalar(6, m.next_partition);
  io.scalar(7, m.allow_teaching);
  io.scalar(8, m.next_era);
  io.messages(9, m.users, topology::users_max);
}

}  // namespace proto

Bytes encode(const topology::Catalog& catalog) {
  proto::StoredCatalog stored{.cluster = catalog.cluster,
                              .epoch = catalog.epoch,
                              .members = {},
                              .keyspaces = {},
                              .next_keyspace = catalog.next_keyspace,
                              .next_partition = catalog.next_partition,
                              .allow_teaching = catalog.allow_teaching,
                              .next_era = catalog.next_era};
  for (const auto& [node, member] : catalog.members) stored.members.push_back(member);
  for (const auto& [name, keyspace] : catalog.keyspaces) stored.keyspaces.push_back(keyspace);
  for (const auto& [name, user] : catalog.users) stored.users.push_back(user);
  return proto::store(stored);
}

Result<topology::Catalog> decode_catalog(ByteView bytes) {
  auto stored = TRY(proto::load<proto::StoredCatalog>(bytes, nullptr, "catalog"));
  topology::Catalog catalog;
  catalog.cluster = stored.cluster;
  catalog.epoch = stored.epoch;
  catalog.next_keyspace = stored.next_keyspace;
  catalog.next_partition = stored.next_partition;
  catalog.allow_teaching = stored.allow_teaching;
  catalog.next_era = stored.next_era;
  for (auto& member : stored.members) {
    const NodeId node = member.node;
    if (!catalog.members.emplace(node, std::move(member)).second)
      return fail(Code::corruption, "cluster map: duplicate member id");
  }
  for (auto& keyspace : stored.keyspaces) {
    for (auto& partition : keyspace.partitions) {
      // An older record without founders: its owners never changed.
      if (partition.founders.empty()) partition.founders = partition.owners;
    }
    const std::string name = keyspace.name;
    if (!catalog.keyspaces.emplace(name, std::move(keyspace)).second)
      return fail(Code::corruption, "cluster map: duplicate keyspace name");
  }
  for (const auto& user : stored.users) {
    if (!catalog.users.emplace(user.name, user).second)
      return fail(Code::corruption, "cluster map: duplicate user name");
  }
  if (const auto sound = topology::verify(catalog); !sound)
    return fail(Code::corruption, "cluster map: " + sound.error().detail);
  return catalog;
}

}  // namespace rift::wire
