// `rift members recover` on a simulated cluster, right after `_system` has lost its quorum.
#include <utility>

#include <gtest/gtest.h>

#include "base/assert.h"
#include "chaos/storm/availability/sim_calls.h"

namespace rift::chaos::storm {
namespace {

using namespace std::chrono_literals;

// Runs a function just before the first request for a recovery arrives.
class CallsWithPrelude final : public SimCalls {
 public:
  CallsWithPrelude(sim::Cluster& cluster, std::function<void()> prelude)
      : SimCalls(cluster), prelude_(std::move(prelude)) {}

  Result<topology::Catalog> recover(const std::string& address, const topology::AcceptedLoss& loss) override {
    if (prelude_) std::exchange(prelude_, nullptr)();
    return SimCalls::recover(address, loss);
  }

 private:
  std::function<void()> prelude_;
};

// The survivor knows no leader when the command looks, as after a restart. Then it connects to the
// leader. Returns true if that node still led, because it had not noticed the loss of its quorum.
bool recover_while_the_survivor_connects(std::uint64_t seed) {
  sim::World world(seed);
  sim::Cluster cluster(world, {.nodes = 4, .network = {}, .disk = {}});
  MUST(cluster.found());
  world.run_for(10s);
  const std::string system(topology::system_keyspace_name);
  const NodeId leader = cluster.leader_of(system).value();
  std::vector<NodeId> lost = cluster.ids();
  std::erase(lost, leader);
  const NodeId survivor = lost.back();
  lost.pop_back();
  const auto knows_leader = [&] { return cluster.status(survivor).replicas.at(0).leader == leader; };
  cluster.network().cut(leader, survivor);
  EXPECT_TRUE(cluster.wait([&] { return !knows_leader(); }, 10s));
  for (const NodeId node : lost) cluster.node(node).crash(sim::SimDisk::Crash::kill);

  bool has_heard = false;
  const auto calls = std::make_shared<CallsWithPrelude>(cluster, [&] {
    cluster.heal();
    has_heard = cluster.wait(knows_leader, 1s);
  });
  const admin::Members members({sim::SimNetwork::address_of(survivor)}, 30s, calls);
  const admin::Survey survey = MUST(members.survey());
  admin::LossPlan plan = MUST(admin::plan_loss(survey, lost));
  plan.loss.survivors.at(topology::system_partition) = survivor;
  const auto map = members.recover(plan, [](const std::string&) {});
  EXPECT_TRUE(map) << map.error().detail;
  EXPECT_EQ(cluster.catalog()->partition(topology::system_partition)->refounded, 1U);
  EXPECT_TRUE(cluster.wait([&] { return cluster.leader_of(system) == survivor; }, 10s));
  return has_heard;
}

TEST(SystemRecovery, WaitsForALeaderThatTheSurvivorHearsOfLate) {
  int late_leaders = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    if (recover_while_the_survivor_connects(seed)) ++late_leaders;
  }
  EXPECT_GT(late_leaders, 0);
}

}  // namespace
}  // namespace rift::chaos::storm
