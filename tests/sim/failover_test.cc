// Whole nodes lose their leader, or only seem to. All times are virtual.
#include <gtest/gtest.h>

#include "chaos/run/sim_store.h"

namespace rift::chaos::sim::failover_test {
namespace {

using namespace std::chrono_literals;

struct Bank {
  explicit Bank(std::uint64_t seed, const topology::KeyspaceSpec& spec = {.name = "bank", .copies = 5},
                const Cluster::Options& options = Cluster::Options())
      : world(seed), cluster(world, options) {
    MUST(cluster.found());
    MUST(cluster.create_keyspace(spec));
    world.run_for(spec.leader_region.empty() ? 3s : 25s);
    leader = cluster.leader_of("bank").value();
    others = cluster.ids();
    std::erase(others, leader);
  }

  // Sends one copy through each other node.
  void put() {
    for (const NodeId node : others) {
      store.submit({.client = ++clients, .node = node, .request = {.keyspace = "bank", .verb = Verb::put, .key = "k"}},
                   [this](const Response& response, Time) { ++outcomes[response.outcome]; });
    }
  }
  void crash(SimDisk::Crash kind = SimDisk::Crash::kill) { cluster.node(leader).crash(kind); }
  bool is_replaced() { return cluster.leader_of("bank").value_or(leader) != leader; }
  std::uint64_t marks(const std::string& name) {
    const auto& all = world.recorder().marks();
    return all.contains(name) ? all.at(name) : 0;
  }
  std::uint64_t terms() {
    std::uint64_t sum = 0;
    for (const ReplicaStatus& replica : cluster.status(others.front()).replicas) sum += replica.term.value();
    return sum;
  }

  World world;
  Cluster cluster;
  run::SimStore store{cluster, {.retry = false}, Time()};
  NodeId leader;
  std::vector<NodeId> others;
  std::uint32_t clients = 0;
  std::map<Outcome, std::size_t> outcomes;
};

// With three copies, two of the nodes have no replica.
TEST(Failover, AKilledLeaderIsReplacedAtOnceAndNoLaterRequestFails) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    Bank bank(seed, {.name = "bank", .copies = seed % 2 == 0 ? 3U : 5U});
    for (int i = 0; i < 10; ++i) {
      bank.put();
      bank.world.run_for(2ms);
    }
    bank.crash();
    bank.world.run_for(3ms);
    std::size_t done = 0;
    for (const NodeId node : bank.others) {
      bank.store.submit({.client = 0, .node = node, .request = {.keyspace = "bank", .verb = Verb::put, .key = "new"}},
                        [&](const Response& response, Time) { done += response.outcome == Outcome::done ? 1 : 0; });
    }
    bank.world.run_for(150ms);
    EXPECT_EQ(done, bank.others.size());
  }
}

TEST(Failover, LateMessagesDoNotReviveTheLeader) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Bank bank(seed);
    for (const NodeId node : bank.others) bank.cluster.network().set_quality(bank.leader, node, {.delay = 150ms});
    bank.world.run_for(200ms);
    bank.cluster.network().reset_qualities();  // the refusals overtake the heartbeats
    bank.crash();
    bank.world.run_for(20ms);
    EXPECT_EQ(bank.marks("raft.leader_gone"), 0U) << seed;
    bank.world.run_for(280ms);
    EXPECT_TRUE(bank.is_replaced()) << seed;
  }
}

TEST(Failover, ARestartThatNoProbeSeesIsNoticedToo) {
  Bank bank(1);
  bank.crash();
  MUST(bank.cluster.restart(bank.leader));
  bank.world.run_for(200ms);
  EXPECT_TRUE(bank.is_replaced());
}

TEST(Failover, ADeadMachineAndADeathBehindACutTakeATimeout) {
  for (const auto kind : {SimDisk::Crash::power_loss, SimDisk::Crash::kill}) {
    Bank bank(1);
    if (kind == SimDisk::Crash::kill) bank.cluster.split({{bank.leader}, bank.others});
    bank.crash(kind);
    bank.world.run_for(400ms);
    EXPECT_FALSE(bank.is_replaced());
    EXPECT_TRUE(bank.cluster.wait([&] { return bank.is_replaced(); }, 3s));
  }
}

TEST(Failover, WithoutAQuorumHeldRequestsAreNotDone) {
  Bank bank(1);
  bank.crash();
  for (; bank.others.size() > 2; bank.others.pop_back())
    bank.cluster.node(bank.others.back()).crash(SimDisk::Crash::kill);
  bank.put();
  bank.world.run_for(300ms);
  EXPECT_EQ(bank.outcomes[Outcome::not_done], 2U);
  bank.put();
  bank.world.run_for(20ms);
  EXPECT_EQ(bank.outcomes[Outcome::not_done], 4U);
}

TEST(Failover, ANodeThatStopsRefusesWhatItHolds) {
  Bank bank(1);
  bank.crash(SimDisk::Crash::power_loss);
  bank.put();
  bank.world.run_for(20ms);
  ASSERT_TRUE(bank.outcomes.empty());
  SimNode& node = bank.cluster.node(bank.others.front());
  node.executor().post([&] { node.stop_cleanly([] {}); });
  bank.world.run_for(20ms);
  EXPECT_EQ(bank.outcomes[Outcome::not_done], 1U);
}

// The fifth node has no replica, and is far from the others.
TEST(Failover, APlannedStopFailsNoForwardedApWrite) {
  Bank bank(1);
  MUST(bank.cluster.create_keyspace({.name = "carts", .mode = Mode::ap, .copies = 4, .partitions = 1}));
  const std::vector<NodeId> owners = bank.cluster.catalog()->find("carts")->partitions.front().owners;
  const NodeId far =
      std::ranges::min(bank.cluster.ids(), {}, [&](NodeId id) { return std::ranges::count(owners, id); });
  for (const NodeId owner : owners) bank.cluster.network().set_quality(far, owner, {.delay = 80ms});
  bank.world.run_for(2s);
  SimNode& node = bank.cluster.node(owners.front());
  bank.world.after(200ms, [&] { node.executor().post([&] { node.stop_cleanly([] {}); }); });
  for (int i = 0; i < 100; ++i) {
    bank.store.submit(
        {.client = ++bank.clients, .node = far, .request = {.keyspace = "carts", .verb = Verb::put, .key = "k"}},
        [&](const Response& response, Time) { ++bank.outcomes[response.outcome]; });
    bank.world.run_for(10ms);
  }
  bank.world.run_for(1s);
  EXPECT_FALSE(node.is_up());
  EXPECT_EQ(bank.outcomes[Outcome::done], 100U);
}

TEST(Failover, ResetsAndFlappingLinksCauseNoElection) {
  Cluster::Options options;
  options.network.reconnect_max = 50ms;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Bank bank(seed, {.name = "bank", .copies = 5}, options);
    const std::uint64_t terms = bank.terms();
    for (int i = 0; i < 15; ++i) {
      bank.put();
      bank.cluster.split({{bank.leader}, bank.others});
      bank.world.run_for(i % 3 * 50ms);
      bank.cluster.heal();  // resets the connections
      bank.world.run_for(300ms);
    }
    EXPECT_EQ(bank.marks("raft.leader_gone"), 0U) << seed;
    EXPECT_EQ(bank.terms(), terms) << seed;
  }
}

TEST(Failover, ALeaderThatAQuorumHearsOutlivesFalseHints) {
  Bank bank(1);
  const std::uint64_t terms = bank.terms();
  for (int i = 0; i < 10; ++i) {
    for (const NodeId node : {bank.others[0], bank.others[1]}) bank.cluster.network().feign_death(bank.leader, node);
    bank.world.run_for(400ms);
  }
  EXPECT_GE(bank.marks("raft.leader_gone"), 20U);
  EXPECT_EQ(bank.terms(), terms);
}

TEST(Failover, TheGroupsOfADeadNodeSpread) {
  Bank bank(1, {.name = "bank", .copies = 5, .partitions = 64});
  const auto led_by = [&](NodeId node) {
    return std::ranges::count(bank.cluster.status(node).replicas, ReplicaRole::leader, &ReplicaStatus::role);
  };
  std::map<NodeId, std::ptrdiff_t> before;
  for (const NodeId node : bank.cluster.ids()) before[node] = led_by(node);
  EXPECT_GT(bank.cluster.status(bank.others.front()).counters.at(NodeCounter::sleeping_replicas), 0U)
      << "the hint must wake them";
  bank.crash();
  bank.world.run_for(150ms);
  std::ptrdiff_t taken = 0;
  for (const NodeId node : bank.others) {
    EXPECT_LT(3 * (led_by(node) - before[node]), 2 * before[bank.leader]);
    taken += led_by(node) - before[node];
  }
  EXPECT_EQ(taken, before[bank.leader]);
}

TEST(Failover, LeadershipStaysInItsRegion) {
  Cluster::Options options;
  options.nodes = 6;
  options.network.geography = fault::three_continents(6);
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Bank bank(seed, {.name = "bank", .copies = 5, .leader_region = "us"}, options);
    bank.crash();
    ASSERT_TRUE(bank.cluster.wait([&] { return bank.is_replaced(); }, 3s));
    EXPECT_EQ(options.network.geography.region_of(*bank.cluster.leader_of("bank")), "us") << seed;
  }
}

TEST(Failover, APlannedStopKeepsLeadershipInItsRegion) {
  Cluster::Options options;
  options.nodes = 6;
  options.network.geography = fault::three_continents(6);
  Bank bank(1, {.name = "bank", .copies = 5, .leader_region = "us"}, options);
  for (int stops = 0; stops < 2; ++stops) {  // each node of the region once
    SimNode& node = bank.cluster.node(bank.leader);
    node.executor().post([&] { node.stop_cleanly([] {}); });
    ASSERT_TRUE(bank.cluster.wait([&] { return bank.is_replaced(); }, 3s));
    bank.leader = *bank.cluster.leader_of("bank");
    ASSERT_EQ(options.network.geography.region_of(bank.leader), "us");
    ASSERT_TRUE(bank.cluster.wait([&] { return !node.is_up(); }, 10s));
    MUST(node.start());
    bank.world.run_for(3s);
  }
}

}  // namespace
}  // namespace rift::chaos::sim::failover_test
