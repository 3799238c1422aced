// Nodes that were declared lost come back with their old data.
#include <gmock/gmock.h>

#include "chaos/run/sim_store.h"
#include "chaos/sim/administrator.h"

namespace rift::chaos::sim::expel_test {
namespace {

using namespace std::chrono_literals;

enum class Absence : std::uint8_t { power_loss, cut, none };

void lose_two_nodes_that_return(std::uint64_t seed, Absence absence) {
  const std::vector members{NodeId(1), NodeId(2), NodeId(3)};
  const std::vector lost{NodeId(4), NodeId(5)};
  World world(seed);
  Cluster cluster(world, Cluster::Options());
  MUST(cluster.found());
  MUST(cluster.create_keyspace({.name = "carts", .mode = Mode::ap, .copies = 5, .partitions = 1}));
  run::SimStore store(cluster, {.retry = false}, Time());
  Administrator administrator(cluster, [&] { return std::vector(members); });
  const auto put = [&](NodeId node) {
    Response answer;
    store.submit({.client = node.value(),
                  .node = node,
                  .request = {.keyspace = "carts", .verb = Verb::put, .level = Level::one, .key = "k"}},
                 [&](const Response& response, Time) { answer = response; });
    world.run_for(3s);
    return answer;
  };

  if (absence == Absence::cut) cluster.split({members, lost});
  for (const NodeId node : lost) {
    if (absence == Absence::power_loss) cluster.node(node).crash(SimDisk::Crash::power_loss);
  }
  administrator.change(
      [&](Admin& admin, const Admin::Done<topology::Catalog>& done) {
        admin.recover({.epoch = cluster.catalog()->epoch, .lost = lost, .survivors = {}}, done);
      },
      [] {});
  world.run_for(8s);
  ASSERT_EQ(administrator.open_count(), 0U) << administrator.last_refusal();
  if (absence == Absence::cut) {
    EXPECT_EQ(put(lost.front()).outcome, Outcome::done) << "behind a cut, it cannot know";
  }

  cluster.heal();
  for (const NodeId node : lost) {
    if (!cluster.node(node).is_up()) MUST(cluster.restart(node));
  }
  world.run_for(1s);
  for (const NodeId node : members) EXPECT_EQ(put(node).outcome, Outcome::done);
  cluster.split({members, lost});  // changes nothing
  for (const NodeId node : lost) {
    const Response answer = put(node);
    EXPECT_EQ(answer.outcome, Outcome::not_done);
    EXPECT_THAT(answer.why, testing::HasSubstr("expelled"));
    EXPECT_FALSE(cluster.status(node).ready);
  }
}

TEST(Expel, LostNodesRefuseClientsOnceTheyReachAMember) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    lose_two_nodes_that_return(seed, static_cast<Absence>(seed % 3));
  }
}

TEST(Expel, ARemovedNodeThatIsAddedAgainServes) {
  World world(1);
  Cluster cluster(world, Cluster::Options());
  MUST(cluster.found());
  Administrator administrator(cluster, [] { return std::vector{NodeId(1), NodeId(2)}; });
  const NodeId removed(5);
  administrator.remove(removed, [&] { world.after(5s, [&] { administrator.forget(removed, [] {}); }); });
  world.run_for(10s);
  ASSERT_TRUE(world.recorder().marks().contains("node.expelled"));
  cluster.node(NodeId(4)).crash(SimDisk::Crash::kill);
  administrator.add(removed, [] {});
  world.run_for(10s);
  EXPECT_TRUE(cluster.status(removed).ready) << cluster.status(removed).not_ready_because;
}

enum class Offer { none, uncommitted_map };

// n3 gets the map that adds n4 last.
void add_a_node_behind_a_member(Offer offer) {
  const bool is_offered_a_map = offer == Offer::uncommitted_map;
  World world(1);
  Cluster::Options options;
  options.nodes = 3;
  Cluster cluster(world, options);
  MUST(cluster.found());
  Administrator administrator(cluster, [] { return std::vector{NodeId(1), NodeId(2)}; });
  cluster.split({{NodeId(1), NodeId(2)}, {NodeId(3)}});
  if (is_offered_a_map) {
    topology::Catalog uncommitted = *cluster.catalog();
    uncommitted.epoch = MapEpoch(uncommitted.epoch.value() + 100);
    SimNode& behind = cluster.node(NodeId(3));
    behind.executor().post([&behind, uncommitted] { behind.admin().join(uncommitted, [](const Result<void>&) {}); });
  }
  cluster.add_node(NodeId(4));
  administrator.add(NodeId(4), [] {});
  world.run_for(10s);
  EXPECT_GT(cluster.status(NodeId(3)).counters[NodeCounter::hellos_refused], 0U);
  EXPECT_TRUE(cluster.status(NodeId(4)).ready);
  EXPECT_EQ(world.recorder().marks().contains("node.introduced"), is_offered_a_map);
  EXPECT_FALSE(world.recorder().marks().contains("node.expelled"));
}

TEST(Expel, AMemberWithAnOlderMapDoesNotExpelANewNode) { add_a_node_behind_a_member(Offer::none); }

TEST(Expel, AnOfferedMapDoesNotExpelANewNode) { add_a_node_behind_a_member(Offer::uncommitted_map); }

}  // namespace
}  // namespace rift::chaos::sim::expel_test
