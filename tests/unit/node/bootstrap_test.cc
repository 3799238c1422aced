// Bootstrapping a cluster, tested with whole Nodes.
#include "tests/unit/node/lifecycle_checks.h"

namespace rift::node {
namespace {

topology::Catalog other_than(topology::Catalog catalog) {
  catalog.cluster.low += 1;
  return catalog;
}

// --- founding ------------------------------------------------------------------------------------

TEST(Founding, MakesTheNodeServe) {
  NodeWorld world;
  EXPECT_FALSE(world.status().ready);
  EXPECT_THAT(world.status().not_ready_because, testing::HasSubstr("not bootstrapped"));
  world.found(world.first_catalog(1));
  EXPECT_EQ(world.status().identity.cluster, world.first_catalog(1).cluster);
  EXPECT_EQ(world.call(in("_system", kit::get("catalog"))).code, Code::ok);
}

// The node has lost its disk, but other members still connect to it. Founding a cluster on it would
// create a second one, so the status must not advise that.
TEST(Founding, IsNotAdvisedWhereAClusterCountsOnTheNode) {
  NodeWorld world;
  MUST(world.start());
  world.pass(std::chrono::milliseconds(50));
  EXPECT_NE(world.status().not_ready_because.find("rift cluster init"), std::string::npos);
  const wire::Hello hello{.cluster = {.high = 1, .low = 2},
                          .node = NodeId(2),
                          .disk = {.high = 3, .low = 4},
                          .protocol_min = wire::protocol_oldest,
                          .protocol_max = wire::protocol_oldest,
                          .epoch = MapEpoch(),
                          .starts = {std::uint64_t{1} << 32}};
  EXPECT_FALSE(world.say_hello(NodeId(2), hello, env::ConnectionId(70)));
  EXPECT_THAT(world.status().not_ready_because, testing::HasSubstr("rift members replace n1"));
  EXPECT_THAT(world.status().not_ready_because, testing::HasSubstr("repeat `rift members add`"))
      << "its disk may be the right one, and the command that added it was interrupted";
  EXPECT_THAT(world.status().not_ready_because, testing::Not(testing::HasSubstr("rift cluster init")));
  world.pass(std::chrono::seconds(11));
  EXPECT_NE(world.status().not_ready_because.find("rift cluster init"), std::string::npos);
}

TEST(Founding, IsToldOnlyWhenItIsDurable) {
  NodeWorld world;
  std::vector<Result<void>> answers;
  world.seat().hold_disk = true;
  world.node().found(world.first_catalog(1), [&](Result<void> result) { answers.push_back(std::move(result)); });
  world.pass(std::chrono::seconds(1));
  EXPECT_EQ(told(answers), "");
  EXPECT_FALSE(world.status().ready);
  world.lose_power();
  MUST(world.start());
  world.seat().hold_disk = false;
  world.pass(std::chrono::milliseconds(100));
  EXPECT_TRUE(world.status().identity.cluster.is_zero()) << "nobody was told that it had happened";
  world.found(world.first_catalog(1));
}

// The second call may arrive before the record of the first one is stored or durable. It must not
// succeed earlier than the first.
TEST(Founding, MayBeRepeatedAtAnyTime) {
  NodeWorld world;
  std::vector<Result<void>> answers;
  const auto tell = [&](Result<void> result) { answers.push_back(std::move(result)); };
  world.seat().hold_disk = true;
  const topology::Catalog first = world.first_catalog(1);
  world.node().found(first, tell);
  world.node().found(first, tell);
  world.settle();
  world.node().found(first, tell);
  world.settle();
  EXPECT_EQ(told(answers), "") << "a repetition knows no more than the first";
  world.seat().hold_disk = false;
  world.settle();
  EXPECT_EQ(told(answers), "ok ok ok");
  world.node().found(first, tell);
  world.settle();
  EXPECT_EQ(told(answers), "ok ok ok ok");
}

TEST(Founding, RefusesAnotherClusterAtAnyTime) {
  NodeWorld world;
  std::vector<Result<void>> answers;
  const auto tell = [&](Result<void> result) { answers.push_back(std::move(result)); };
  const topology::Catalog first = world.first_catalog(1);
  world.seat().hold_disk = true;
  world.node().found(first, tell);
  world.node().found(other_than(first), tell);
  world.settle();
  EXPECT_EQ(told(answers), "already_exists");
  world.node().found(other_than(first), tell);
  world.seat().hold_disk = false;
  world.settle();
  EXPECT_EQ(told(answers), "already_exists already_exists ok");
  world.node().found(other_than(first), tell);
  world.settle();
  EXPECT_EQ(told(answers), "already_exists already_exists ok already_exists");
  EXPECT_EQ(world.status().identity.cluster, first.cluster);
}

TEST(Founding, RefusesARecordThatIsNotAboutThisNode) {
  NodeWorld world;
  const topology::Catalog right = world.first_catalog(2);
  topology::Catalog without_me = right;
  without_me.members.erase(NodeId(1));
  topology::Catalog other_disk = right;
  other_disk.members.at(NodeId(1)).disk.low += 1;
  topology::Catalog without_system = right;
  without_system.keyspaces.clear();
  for (const auto& wrong : {without_me, other_disk, without_system}) {
    const auto result = world.found_one(wrong);
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().code, Code::invalid);
  }
  EXPECT_TRUE(world.found_one(right));
}

TEST(Founding, IsRefusedWhileTheNodeStarts) {
  NodeWorld world;
  world.kill();
  world.seat().hold_disk = true;  // what the start has read is not durable yet
  MUST(world.start());
  topology::Catalog first;
  first = world.first_catalog(1);
  const auto result = world.found_one(first);
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Code::not_ready);
  world.seat().hold_disk = false;
  world.settle();
  EXPECT_TRUE(world.found_one(first));
}

TEST(Founding, SurvivesAPowerLossWithTheKeyspacesOfItsRecord) {
  NodeWorld world;
  topology::Catalog catalog = world.first_catalog(1);
  NodeWorld::add(catalog, "bank", Mode::cp, {{NodeId(1)}});
  world.found(catalog);
  EXPECT_EQ(world.call(in("bank", kit::put("a", "1"))).code, Code::ok);
  world.lose_power();
  MUST(world.start());
  world.await_leaders();
  EXPECT_EQ(world.call(in("bank", kit::get("a"))).value, Bytes("1"));
}

// --- stopping ------------------------------------------------------------------------------------

}  // namespace
}  // namespace rift::node
