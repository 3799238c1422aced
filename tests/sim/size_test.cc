// Clusters of up to 64 nodes: what they cost, and that they survive the storms of small ones.
#include <gtest/gtest.h>

#include "chaos/run/sim_store.h"
#include "chaos/storm/runner.h"
#include "tests/kit/seeds.h"
#include "tests/sim/sized_cluster.h"

namespace rift::chaos::storm::size_test {
namespace {

TEST(Size, ARequestCostsTheSameBytesOnFewNodesAndOnMany) {
  sim::SizedCluster small(8, sim::SizedCluster::no_repair);
  sim::SizedCluster large(seed_count() > 1 ? 64 : 24, sim::SizedCluster::no_repair);
  for (const Mode mode : {Mode::cp, Mode::ap}) {
    const double bytes = small.per_request(mode, Verb::put).bytes;
    EXPECT_GT(bytes, 2.0 * sim::SizedCluster::value_bytes) << "two other replicas get the value";
    EXPECT_NEAR(large.per_request(mode, Verb::put).bytes / bytes, 1, 0.1) << to_string(mode);
  }
}

TEST(Size, AJoinMovesLittleMoreThanTheShareOfTheNewNode) {
  EXPECT_NEAR(sim::SizedCluster(11).moved_by_join() * 12, 1, 0.25);
}

TEST(Size, ANodeWithoutAReplicaFindsANewLeaderWithoutFailingARequest) {
  sim::World world(1);
  sim::Cluster cluster(world, {.nodes = 10, .network = {}, .disk = {}});
  MUST(cluster.found());
  MUST(cluster.create_keyspace({.name = "bank", .copies = 3}));
  world.run_for(std::chrono::seconds(2));
  run::SimStore store(cluster, {.retry = false}, Time());
  std::uint64_t clients = 0;
  for (const NodeId leader : cluster.owners("bank")) {
    sim::SimNode& former = cluster.node(cluster.leader_of("bank").value());
    const PartitionId partition = cluster.keyspace("bank")->partitions.front().id;
    former.executor().post([&] { former.admin().transfer(partition, leader, [](const Result<void>&) {}); });
    world.run_for(std::chrono::seconds(1));
    ASSERT_EQ(cluster.leader_of("bank"), leader);
    std::size_t done = 0;
    for (const NodeId node : cluster.ids()) {
      store.submit({.client = ++clients, .node = node, .request = {.keyspace = "bank", .verb = Verb::put, .key = "k"}},
                   [&](const Response& response, Time) { done += response.outcome == Outcome::done ? 1 : 0; });
    }
    world.run_for(std::chrono::seconds(1));
    EXPECT_EQ(done, cluster.ids().size());
  }
}

// Larger clusters judge their clocks only after every few answers to pings.
TEST(Size, AWrongClockIsNoticedWithinASecondAndOnlyOnItsNode) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    sim::World world(seed);
    sim::Cluster cluster(world, {.nodes = static_cast<std::uint32_t>(1 + 7 * seed), .network = {}, .disk = {}});
    MUST(cluster.found());
    world.run_for(world.random().between(Duration(std::chrono::seconds(1)), Duration(std::chrono::seconds(2))));
    const NodeId wrong = cluster.ids()[world.random().below(cluster.ids().size())];
    for (const bool is_wrong : {true, false}) {
      is_wrong ? cluster.node(wrong).executor().step_wall(std::chrono::seconds(5))
               : cluster.node(wrong).set_clock_right();
      world.run_for(std::chrono::seconds(1));
      for (const NodeId id : cluster.ids())
        EXPECT_EQ(cluster.status(id).clock_skew.has_value(), is_wrong && id == wrong) << seed << " " << to_string(id);
    }
  }
}

TEST(Size, StormsAndOutagesHoldOnLargeClusters) {
  const std::uint64_t seeds = seed_count(55);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const auto nodes = static_cast<std::uint32_t>(10 + (seed - 1) % 55);
    for (const std::optional<Extra> extra : {std::optional<Extra>(), std::optional(Extra::outages)}) {
      const RunResult result = run_seed({.seed = seed, .extra = extra, .nodes = nodes});
      EXPECT_TRUE(result.passed()) << "rift sim --seeds " << seed << " --nodes " << nodes
                                   << (extra ? " --with outages" : "") << "\n  " << result.failures.front();
    }
  }
}

}  // namespace
}  // namespace rift::chaos::storm::size_test
