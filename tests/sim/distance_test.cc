// Whole nodes in three regions that are 300 ms apart: timers, routing and reads, in virtual time.
#include <gmock/gmock.h>

#include <algorithm>

#include "chaos/run/sim_store.h"
#include "chaos/sim/administrator.h"

namespace rift::chaos::sim::distance_test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class Distance : public testing::Test {
 protected:
  // n1 and n2 are in us, n3 and n4 in eu, n5 and n6 in asia. `bank` is led from us.
  void start() {
    Cluster::Options options;
    options.nodes = 6;
    options.network.geography = fault::three_continents(6);
    for (auto& [ends, time] : options.network.geography.round_trips) time = 300ms;
    make(options);
    MUST(cluster->found());
    MUST(cluster->create_keyspace({.name = "bank", .leader_region = "us"}));
    MUST(cluster->create_keyspace({.name = "carts", .mode = Mode::ap, .copies = 6, .partitions = 1}));
    world.run_for(25s);
  }
  void make(const Cluster::Options& options) {
    cluster = std::make_unique<Cluster>(world, options);
    store = std::make_unique<run::SimStore>(*cluster, run::SimStore::Options{.retry = false}, Time());
  }

  struct Timed : Response {
    Duration took{};
  };
  std::shared_ptr<Timed> send(std::uint32_t node, caller::Operation operation) {
    if (operation.key.empty()) operation.key = "k";
    auto answer = std::make_shared<Timed>();
    store->submit({.client = node, .node = NodeId(node), .request = operation},
                  [answer, begun = world.now()](const Response& response, Time now) {
                    *answer = {response, now - begun};
                  });
    return answer;
  }
  Timed call(std::uint32_t node, const caller::Operation& operation) {
    const auto answer = send(node, operation);
    EXPECT_TRUE(cluster->wait([&] { return answer->took > 0s; }, 10s));
    return *answer;
  }
  std::uint64_t total(Counter counter) {
    std::uint64_t sum = 0;
    bool is_reported = false;
    for (const NodeId node : cluster->ids()) {
      for (const ReplicaStatus& replica : cluster->status(node).replicas) {
        sum += replica[counter];
        is_reported = is_reported || replica.counters.contains(counter);
      }
    }
    EXPECT_TRUE(is_reported) << name_of(counter);
    return sum;
  }
  std::string leader_region() {
    return cluster->network().geography().region_of(cluster->leader_of("bank").value_or(NodeId()));
  }
  void cut_off_asia() { cluster->split({{NodeId(1), NodeId(2), NodeId(3), NodeId(4)}, {NodeId(5), NodeId(6)}}); }

  World world{1};
  std::unique_ptr<Cluster> cluster;
  std::unique_ptr<run::SimStore> store;
};

TEST_F(Distance, CausesNoElectionHintHedgeOrRepeat) {
  start();
  const auto needless = [&] {
    return std::vector{total(Counter::role_changes), total(Counter::hints_made), total(Counter::reads_hedged),
                       total(Counter::read_retries)};
  };
  const auto before = needless();
  std::vector<std::shared_ptr<Timed>> answers;
  for (int i = 0; i < 600; ++i) {
    constexpr Level levels[] = {Level::local_majority, Level::majority, Level::each_majority, Level::all};
    const auto node = static_cast<std::uint32_t>(world.random().between(1, 6));
    const Verb verb = world.random().chance(0.3) ? Verb::put : Verb::get;
    answers.push_back(send(node, {.keyspace = "bank", .verb = verb}));
    answers.push_back(
        send(node, {.keyspace = "carts", .verb = verb, .level = levels[i % 4], .deadline = i % 4 == 0 ? 100ms : 5s}));
    world.run_for(20ms);
  }
  world.run_for(3s);
  for (const auto& answer : answers) ASSERT_EQ(answer->outcome, Outcome::done) << answer->why;
  EXPECT_EQ(needless(), before);
}

// One lost packet stops a TCP connection for a round trip and 200 ms.
TEST_F(Distance, AStalledLineDeposesNoLeader) {
  start();
  const std::uint64_t before = total(Counter::role_changes);
  for (int i = 0; i < 10; ++i) {
    for (const NodeId to : cluster->ids())
      cluster->network().set_quality(*cluster->leader_of("bank"), to, {.delay = to > NodeId(2) ? 550ms : 0ms});
    world.run_for(80ms);
    cluster->network().reset_qualities();
    world.run_for(2s);
  }
  EXPECT_EQ(total(Counter::role_changes), before);
}

TEST_F(Distance, ConcurrentRequestsTakeOneRoundTripEach) {
  start();
  for (const std::uint32_t node : {1U, 2U}) call(node, {.keyspace = "bank", .verb = Verb::put});
  std::vector<std::shared_ptr<Timed>> answers;
  for (std::uint32_t i = 0; i < 120; ++i) {
    answers.push_back(send(1 + i % 6, {.keyspace = "bank"}));
    answers.push_back(send(1 + i % 2, {.keyspace = "bank", .verb = Verb::put}));
    world.run_for(15ms);
  }
  world.run_for(1s);
  for (const auto& answer : answers) {
    ASSERT_EQ(answer->receipt.reached, Level::majority) << answer->why;
    ASSERT_NEAR(to_seconds(answer->took), 0.315, 0.02);
  }
}

TEST_F(Distance, ABoundedReadIsLocalUntilItsBoundHasPassed) {
  start();
  const caller::Operation read{.keyspace = "bank", .max_staleness = 2s};
  EXPECT_EQ(call(5, read).receipt.reached, Level::majority) << "no proof yet";
  world.run_for(30s);
  cut_off_asia();
  world.run_for(1s);
  for (const std::uint32_t node : {5U, 6U}) {
    const Timed local = call(node, read);
    EXPECT_LT(local.took, 10ms);
    EXPECT_EQ(local.receipt.region, "asia");
    EXPECT_GT(local.receipt.staleness_bound, 1s);
    EXPECT_LE(local.receipt.staleness_bound, 2s);
  }
  world.run_for(1s);
  EXPECT_EQ(call(5, read).outcome, Outcome::not_done);
  cluster->heal();
  world.run_for(90s);
  EXPECT_EQ(call(5, read).receipt.reached, Level::majority) << "an idle replica stops asking";
  EXPECT_EQ(call(5, {.keyspace = "carts", .max_staleness = 2s}).code, Code::unsupported);
}

TEST_F(Distance, ALocalRequestIsNotForwardedToAnotherRegion) {
  start();
  MUST(cluster->create_keyspace({.name = "few", .mode = Mode::ap, .copies = 2, .partitions = 1}));
  world.run_for(1s);
  int refused = 0;
  for (std::uint32_t node = 1; node <= 6; ++node) {
    const Timed answer = call(node, {.keyspace = "few", .verb = Verb::put, .level = Level::local_majority});
    EXPECT_LT(answer.took, 50ms);
    refused += answer.code == Code::level_unreachable ? 1 : 0;
  }
  EXPECT_EQ(refused, 2);
}

TEST_F(Distance, TheFirstLeadersAreInTheLeaderRegion) {
  start();
  MUST(cluster->create_keyspace({.name = "new", .partitions = 16, .leader_region = "asia"}));
  world.run_for(3s);
  const auto leads = [](const ReplicaStatus& it) {
    return it.name.starts_with("new/") && it.role == ReplicaRole::leader;
  };
  const auto led_by = [&](std::uint32_t n) {
    return std::ranges::count_if(cluster->status(NodeId(n)).replicas, leads);
  };
  EXPECT_EQ(led_by(5) + led_by(6), 16);
}

TEST_F(Distance, LeadersFollowTheLeaderRegionAndReturnToIt) {
  start();
  EXPECT_EQ(leader_region(), "us");
  Administrator administrator(*cluster, [&] { return cluster->ids(); });
  const topology::KeyspaceAlteration change{.name = "bank", .read = {}, .write = {}, .leader_region = "asia"};
  administrator.change([&](Admin& admin, auto done) { admin.alter_keyspace(change, done); }, [] {});
  ASSERT_TRUE(cluster->wait([&] { return leader_region() == "asia"; }, 30s));
  cut_off_asia();
  world.run_for(4s);
  for (std::uint32_t node = 1; node <= 4; ++node)
    EXPECT_EQ(call(node, {.keyspace = "bank", .verb = Verb::put}).why, "");
  cluster->heal();
  EXPECT_TRUE(cluster->wait([&] { return leader_region() == "asia"; }, 60s));
}

// The group commits within us, so a distant replica always trails by hundreds of entries.
TEST_F(Distance, AReplicaMovesToAnotherRegionUnderSteadyWrites) {
  start();
  MUST(cluster->create_keyspace({.name = "busy", .copies = 1, .leader_region = "us"}));
  const NodeId leader = cluster->owners("busy").front();
  Administrator administrator(*cluster, [&] { return cluster->ids(); });
  world.after(2s, [&] { administrator.set_copies("busy", 3, [] {}); });
  const auto has_three_voters = [](const ReplicaStatus& it) { return it.name == "busy/0" && it.voters.size() == 3; };
  for (int i = 0; i % 100 != 0 || std::ranges::none_of(cluster->status(leader).replicas, has_three_voters); ++i) {
    ASSERT_LT(i, 15'000);
    send(leader.value(), {.keyspace = "busy", .verb = Verb::put});
    world.run_for(1ms);
  }
}

TEST_F(Distance, NothingOfRegionsReachesAnEarlierRelease) {
  make({});
  for (std::uint32_t n = 2; n <= 5; ++n) cluster->node(NodeId(n)).set_protocol(7);
  MUST(cluster->found());
  MUST(cluster->create_keyspace({.name = "bank"}));
  MUST(cluster->create_keyspace({.name = "carts", .mode = Mode::ap}));
  ASSERT_EQ(std::ranges::count(cluster->owners("bank"), NodeId(1)), 0);
  world.run_for(2s);
  EXPECT_EQ(call(1, {.keyspace = "bank", .max_staleness = 1s}).receipt.asked, Level::majority);
  EXPECT_EQ(call(1, {.keyspace = "carts", .level = Level::local_majority}).receipt.asked, Level::majority);
  Administrator administrator(*cluster, [] { return std::vector{NodeId(1)}; });
  administrator.change_members({.kind = topology::MemberChange::Kind::label, .node = NodeId(1), .region = "us"}, [] {});
  world.run_for(1s);
  EXPECT_THAT(administrator.last_refusal(), HasSubstr("n2, n3, n4, n5 must be upgraded first"));
}

}  // namespace
}  // namespace rift::chaos::sim::distance_test
