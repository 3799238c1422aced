// Nodes whose replicas get their state from others: after a long absence, and after their store has
// lost durable records.
#include <gtest/gtest.h>

#include "cp/storage/space.h"
#include "node/data_loss.h"
#include "tests/unit/node/node_world.h"
#include "wire/keys.h"

namespace rift::node {
namespace {

struct Resync : ::testing::Test {
  Resync() : world(3) {
    for (const std::uint32_t n : {1U, 2U, 3U}) world.seat(n).cp.compaction.entries_max = 8;
    for (const std::uint32_t n : {1U, 2U, 3U}) world.kill(n);
    for (const std::uint32_t n : {1U, 2U, 3U}) MUST(world.start(n));
    world.found(world.first_catalog(3));
    change_map("bank");
    EXPECT_TRUE(world.pass_until([&] { return knows("bank", 3); }));
    world.await_leaders();
  }
  bool knows(const std::string& name, std::uint32_t n) {
    bool known = false;
    world.node(n).catalog([&](const Result<topology::Catalog>& told) { known = told && told->find(name) != nullptr; });
    return known;
  }
  void change_map(const std::string& name) {
    bool done = false;
    world.node().create_keyspace({.name = name, .mode = Mode::cp, .partitions = 1},
                                 [&](const Result<topology::Catalog>& result) { done = result.has_value(); });
    ASSERT_TRUE(world.pass_until([&] { return done; })) << name;
  }
  void drop(const std::string& name) {
    bool done = false;
    world.node().drop_keyspace(name, [&](const Result<topology::Catalog>& result) { done = result.has_value(); });
    ASSERT_TRUE(world.pass_until([&] { return done; })) << name;
  }
  Generation generation(std::uint32_t n, PartitionId partition) {
    return MUST(cp::find_space(partition, world.seat(n).store)).generation;
  }
  ReplicaRole role(std::uint32_t n, PartitionId partition) {
    for (const ReplicaStatus& replica : world.status(n).replicas) {
      if (replica.partition == partition) return replica.role;
    }
    return ReplicaRole::none;
  }

  NodeWorld world;
};

// The snapshot puts the map under another generation of the state, and the node must read it there
// from then on.
TEST_F(Resync, ANodeThatWasAwayTakesTheMapFromASnapshotAndHearsOfLaterOnes) {
  world.kill(3);
  for (int i = 0; i < 20; ++i) {
    change_map("other");
    drop("other");
  }
  change_map("last");
  MUST(world.start(3));
  ASSERT_TRUE(world.pass_until([&] { return knows("last", 3); }));
  ASSERT_TRUE(world.pass_until([&] { return generation(3, topology::system_partition) == Generation(2); }));
  change_map("later");
  EXPECT_TRUE(world.pass_until([&] { return knows("later", 3); }));
  // After a restart, the node finds the map of the new generation on its own disk.
  world.kill(3);
  MUST(world.start(3));
  ASSERT_TRUE(world.pass_until([&] { return world.node(3).ready(); }));
  EXPECT_TRUE(knows("later", 3));
}

// Each group on the node is silent until it has a new state, and then takes part again.
TEST_F(Resync, AStoreThatHasLostDataIsRestoredGroupByGroup) {
  Request write = kit::put("k", "v");
  write.keyspace = "bank";
  ASSERT_TRUE(world.pass_until([&] { return world.call(write).outcome == Outcome::done; }));
  world.pass(std::chrono::seconds(1));
  world.kill(3);
  world.seat(3).store.poke(env::Table::meta, data_loss_key(), Bytes("1"));
  MUST(world.start(3));
  ASSERT_TRUE(world.pass_until([&] { return world.node(3).ready() && knows("bank", 3); }));
  topology::Catalog map;
  world.node(3).catalog([&](Result<topology::Catalog> told) { map = MUST(std::move(told)); });
  const PartitionId bank = NodeWorld::partition_of(map, "bank");
  for (const PartitionId partition : {topology::system_partition, bank}) {
    ASSERT_TRUE(world.pass_until([&] {
      return role(3, partition) == ReplicaRole::follower || role(3, partition) == ReplicaRole::leader;
    })) << partition.value()
        << " " << to_string(role(3, partition));
    EXPECT_EQ(generation(3, partition), Generation(2));
  }
  Request request = kit::with_level(kit::get("k"), Level::one);
  request.keyspace = "bank";
  EXPECT_EQ(world.call(request, 3).value, Bytes("v"));
}

// A replica that was created as a learner may have become a voter and made promises. It must be
// marked as recovering too.
TEST_F(Resync, AStoreThatHasForgottenDoubtsItsLearnersToo) {
  const PartitionId learnt{77};
  world.kill(3);
  world.seat(3).store.poke(env::Table::meta, wire::partition_meta_key(learnt, "learner"), Bytes("1"));
  world.seat(3).store.poke(env::Table::meta, data_loss_key(), Bytes("1"));
  env::WriteBatch batch;
  EXPECT_TRUE(MUST(take_data_loss(world.seat(3).store, batch)));
  bool marked = false;
  for (std::size_t i = 0; i < batch.size(); ++i)
    marked = marked || batch.at(i).key == wire::partition_meta_key(learnt, "repair");
  EXPECT_TRUE(marked);
}

// Two of three nodes have lost durable records, long ago. That must not affect a group that is
// created later.
TEST_F(Resync, AReplicaCreatedAfterTheResyncIsSound) {
  for (const std::uint32_t n : {2U, 3U}) {
    world.kill(n);
    world.seat(n).store.poke(env::Table::meta, data_loss_key(), Bytes("1"));
    MUST(world.start(n));
    ASSERT_TRUE(world.pass_until([&] {
      const std::string_view now = to_string(role(n, topology::system_partition));
      return now == "follower" || now == "leader";
    }));
  }
  change_map("later");
  ASSERT_TRUE(world.pass_until([&] { return knows("later", 1) && knows("later", 2) && knows("later", 3); }));
  topology::Catalog map;
  world.node().catalog([&](Result<topology::Catalog> told) { map = MUST(std::move(told)); });
  const PartitionId later = NodeWorld::partition_of(map, "later");
  Request write = kit::with_budget(kit::put("k", "v"), std::chrono::seconds(5));
  write.keyspace = "later";
  EXPECT_TRUE(world.pass_until([&] { return world.call(write).outcome == Outcome::done; }));
  for (const std::uint32_t n : {2U, 3U}) {
    EXPECT_EQ(generation(n, later), Generation(1)) << "it was not refilled";
    EXPECT_NE(role(n, later), ReplicaRole::repair);
  }
}

// The bootstrap of the replica is in the lost part of the store. The node may have voted in this
// group, so the new replica must start as recovering.
TEST_F(Resync, WhatWasBornInTheForgottenPartIsBornInDoubt) {
  topology::Catalog map;
  world.node(3).catalog([&](Result<topology::Catalog> told) { map = MUST(std::move(told)); });
  const PartitionId bank = NodeWorld::partition_of(map, "bank");
  world.pass(std::chrono::seconds(1));
  world.kill(3);
  kit::MapStore& store = world.seat(3).store;
  env::WriteBatch lost;
  for (const env::Table table : {env::Table::meta, env::Table::log, env::Table::state_cp}) {
    const auto range = wire::partition_range(bank);
    lost.erase_range(table, range.first, range.last);
  }
  lost.put(env::Table::meta, data_loss_key(), wire::encode_u64(1));
  MUST(store.apply(lost));
  MUST(world.start(3));
  ASSERT_TRUE(world.pass_until([&] { return role(3, bank) != ReplicaRole::none; }));
  EXPECT_EQ(role(3, bank), ReplicaRole::repair);
  EXPECT_TRUE(
      world.pass_until([&] { return role(3, bank) == ReplicaRole::follower || role(3, bank) == ReplicaRole::leader; }));
}

// Nothing tells which writes an ap replica has lost. Until the resync has ended it must not count
// for quorums.
TEST_F(Resync, T39AnApReplicaThatHasLostDataCountsForNothingUntilItIsResynced) {
  bool done = false;
  world.node().create_keyspace({.name = "carts", .mode = Mode::ap, .partitions = 1},
                               [&](const Result<topology::Catalog>& result) { done = result.has_value(); });
  ASSERT_TRUE(world.pass_until([&] { return done && knows("carts", 3); }));
  Request write = kit::with_level(kit::put("k", "v"), Level::all);
  write.keyspace = "carts";
  ASSERT_TRUE(world.pass_until([&] { return world.call(write).outcome == Outcome::done; }));
  topology::Catalog map;
  world.node().catalog([&](Result<topology::Catalog> told) { map = MUST(std::move(told)); });
  const PartitionId carts = NodeWorld::partition_of(map, "carts");
  world.kill(3);
  const auto range = wire::ap_data_range(carts, Generation(1));
  env::WriteBatch lost;
  lost.erase_range(env::Table::state_ap, range.first, range.last);
  lost.put(env::Table::meta, data_loss_key(), Bytes("1"));
  MUST(world.seat(3).store.apply(lost));
  world.cut(1, 3);
  world.cut(2, 3);
  MUST(world.start(3));
  ASSERT_TRUE(world.pass_until([&] { return role(3, carts) == ReplicaRole::catching_up; }));
  const auto read = [&](Level level, std::uint32_t n) {
    Request request = kit::with_budget(kit::with_level(kit::get("k"), level), std::chrono::seconds(1));
    request.keyspace = "carts";
    return world.call(request, n);
  };
  EXPECT_NE(read(Level::majority, 3).outcome, Outcome::done);
  const Response alone = read(Level::one, 3);
  EXPECT_EQ(alone.outcome, Outcome::done);
  EXPECT_TRUE(alone.receipt.degraded) << "it answers what it has, and says so";
  // The replica is still catching up after another restart.
  world.kill(3);
  MUST(world.start(3));
  ASSERT_TRUE(world.pass_until([&] { return role(3, carts) == ReplicaRole::catching_up; }));
  world.heal();
  ASSERT_TRUE(world.pass_until([&] { return role(3, carts) == ReplicaRole::owner; }));
  EXPECT_EQ(read(Level::all, 1).value, Bytes("v")) << "it counts again";
  const Response here = read(Level::one, 3);
  EXPECT_EQ(here.value, Bytes("v"));
  EXPECT_EQ(here.receipt.served_by, NodeId(3));
  EXPECT_FALSE(here.receipt.degraded);
  world.kill(3);
  MUST(world.start(3));
  EXPECT_TRUE(world.pass_until([&] { return role(3, carts) != ReplicaRole::none; }));
  EXPECT_EQ(role(3, carts), ReplicaRole::owner) << "once";
}

}  // namespace
}  // namespace rift::node
