// Which maps from other nodes are refused.
#include "topology/verify.h"

#include <gtest/gtest.h>

namespace rift::topology {
namespace {

Catalog sound() {
  std::vector<Member> members;
  for (std::uint32_t n = 1; n <= 3; ++n)
    members.push_back({.node = NodeId(n), .client_address = "c", .peer_address = "p", .disk = {.high = 7, .low = n}});
  const Catalog catalog = MUST(found(ClusterId{.high = 1, .low = 2}, members));
  return MUST(create_keyspace(catalog, {.name = "bank", .mode = Mode::cp, .copies = 3, .partitions = 2}));
}

template <class Change>
std::string told(Change change) {
  Catalog catalog = sound();
  change(catalog);
  const auto result = verify(catalog);
  return result ? "sound" : result.error().detail;
}

Keyspace& bank_keyspace(Catalog& catalog) { return catalog.keyspaces.at("bank"); }
Partition& first_partition(Catalog& catalog) { return bank_keyspace(catalog).partitions[0]; }
Keyspace& system_keyspace(Catalog& catalog) { return catalog.keyspaces.at("_system"); }

TEST(Verify, TakesWhatIsSound) {
  EXPECT_EQ(told([](Catalog&) {}), "sound");
  EXPECT_EQ(told([](Catalog& map) { map.epoch = MapEpoch(1'000'000'000); }), "sound");
  // Founders and evicted nodes need not be members any more.
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).founders.emplace_back(9); }), "sound");
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).evicted.emplace_back(9); }), "sound");
}

TEST(Verify, RefusesAnAtomicKeyspaceThatIsNone) {
  const auto atomic = [](Catalog& map) {
    bank_keyspace(map).mode = Mode::ap;
    bank_keyspace(map).atomic = true;
  };
  EXPECT_EQ(told(atomic), "sound");
  for (const auto& change :
       {+[](Keyspace& k) { k.mode = Mode::cp; }, +[](Keyspace& k) { k.durability = Durability::wal; },
        +[](Keyspace& k) { k.read = Level::one; }, +[](Keyspace& k) { k.write = Level::one; }}) {
    EXPECT_NE(told([&](Catalog& map) {
                atomic(map);
                change(bank_keyspace(map));
              }),
              "sound");
  }
}

TEST(Verify, RefusesAnEpochThatEndsAllChange) {
  EXPECT_EQ(told([](Catalog& map) { map.epoch = MapEpoch(~std::uint64_t{0}); }),
            "the cluster map version is out of range");
  EXPECT_EQ(told([](Catalog& map) { map.epoch = MapEpoch(); }), "the cluster map version is out of range");
}

TEST(Verify, RefusesAMapWithoutSystemOrWithAnotherOne) {
  EXPECT_EQ(told([](Catalog& map) { map.keyspaces.erase("_system"); }), "the _system keyspace is missing");
  const std::string other = "_system must be a cp keyspace with the single partition 1";
  EXPECT_EQ(told([](Catalog& map) { system_keyspace(map).partitions[0].id = PartitionId(3); }), other);
  EXPECT_EQ(told([](Catalog& map) { system_keyspace(map).partitions.clear(); }), other);
  EXPECT_EQ(told([](Catalog& map) { system_keyspace(map).mode = Mode::ap; }), other);
  EXPECT_EQ(told([](Catalog& map) { system_keyspace(map).id = KeyspaceId(1); }), other);
}

TEST(Verify, RefusesPartitionsThatNobodyCanServe) {
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).owners.clear(); }), "a partition has no replicas");
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).owners.emplace_back(9); }),
            "a replica is on a node that is not a member");
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).owners.emplace_back(1); }),
            "a partition lists a replica twice");
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).founders.emplace_back(1); }),
            "a partition lists an initial voter twice");
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).founders.emplace_back(0); }),
            "an initial voter has node id 0");
  EXPECT_EQ(told([](Catalog& map) {
              first_partition(map).evicted = {NodeId(1), NodeId(1)};
            }),
            "a partition lists an evicted node twice");
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).evicted = {NodeId()}; }), "an evicted node has id 0");
  EXPECT_EQ(told([](Catalog& map) { bank_keyspace(map).partitions.clear(); }), "a keyspace has no partitions");
  EXPECT_EQ(told([](Catalog& map) { bank_keyspace(map).copies = 0; }), "a keyspace has replication factor 0");
}

TEST(Verify, RefusesIdsThatCannotBe) {
  const std::string never = "the cluster map uses a partition id that was never allocated";
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).id = map.next_partition; }), never);
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).id = PartitionId(); }), never);
  EXPECT_EQ(told([](Catalog& map) { first_partition(map).id = PartitionId(3); }), "two partitions have the same id");
  EXPECT_EQ(told([](Catalog& map) { bank_keyspace(map).id = map.next_keyspace; }),
            "the cluster map uses a keyspace id that was never allocated");
  EXPECT_EQ(told([](Catalog& map) { bank_keyspace(map).name = "x"; }), "a keyspace has an empty or inconsistent name");
  EXPECT_EQ(told([](Catalog& map) { map.members.at(NodeId(1)).node = NodeId(2); }), "a member has an invalid node id");
  EXPECT_EQ(told([](Catalog& map) { map.members.clear(); }), "the number of members is out of range");
}

}  // namespace
}  // namespace rift::topology
