// Changes of the cluster map by compare-and-set, and when a Node answers them.
#include <gmock/gmock.h>

#include <set>

#include "tests/kit/node_ids.h"
#include "tests/unit/node/node_world.h"

namespace rift::node {
namespace {

using Told = std::shared_ptr<std::optional<Result<topology::Catalog>>>;

struct Cluster : NodeWorld {
  explicit Cluster(std::uint32_t nodes) : NodeWorld(nodes) { found(first_catalog(nodes)); }

  Told create(const std::string& name, std::uint32_t n = 1, Mode mode = Mode::cp) {
    auto told = std::make_shared<std::optional<Result<topology::Catalog>>>();
    node(n).create_keyspace({.name = name, .mode = mode, .partitions = 1},
                            [told](Result<topology::Catalog> result) { *told = std::move(result); });
    return told;
  }
  Told drop(const std::string& name, std::uint32_t n = 1) {
    auto told = std::make_shared<std::optional<Result<topology::Catalog>>>();
    node(n).drop_keyspace(name, [told](Result<topology::Catalog> result) { *told = std::move(result); });
    return told;
  }
  std::string outcome(const Told& told) {
    pass_until([&] { return told->has_value(); });
    if (!told->has_value()) return "no answer";
    return std::string((*told)->has_value() ? "ok" : to_string((*told)->error().code));
  }
  topology::Catalog map(std::uint32_t n = 1) {
    topology::Catalog catalog;
    node(n).catalog([&catalog](Result<topology::Catalog> told) { catalog = MUST(std::move(told)); });
    return catalog;
  }
};

TEST(CatalogChange, IsSeenByEveryNode) {
  Cluster world(3);
  EXPECT_EQ(world.outcome(world.create("bank", 2)), "ok");
  ASSERT_TRUE(world.pass_until([&] {
    return world.map(1).find("bank") != nullptr && world.map(2).find("bank") != nullptr &&
           world.map(3).find("bank") != nullptr;
  }));
  EXPECT_EQ(world.map(1).epoch, MapEpoch(2));
  EXPECT_EQ(world.map(1), world.map(3));
  EXPECT_EQ(world.outcome(world.drop("bank", 3)), "ok");
  ASSERT_TRUE(world.pass_until([&] { return world.map(1).find("bank") == nullptr; }));
  EXPECT_EQ(world.map(1).epoch, MapEpoch(3));
  EXPECT_EQ(world.call(in("bank", kit::get("a"))).code, Code::unknown_keyspace);
}

// n4 and n5 hold two of three copies of `bank` and are cut off. They do not learn that the keyspace
// was dropped, so the drop must not be reported as done.
TEST(CatalogChange, ADropIsNotDoneWhileAMajorityOfTheOldVotersMayGoOn) {
  NodeWorld world(5);
  topology::Catalog first = world.first_catalog(5);
  NodeWorld::add(first, "bank", Mode::cp, {{n1, NodeId(4), NodeId(5)}});
  world.found(first);
  for (const std::uint32_t there : {4U, 5U}) {
    for (const std::uint32_t here : {1U, 2U, 3U}) world.cut(here, there);
  }
  std::optional<Result<topology::Catalog>> dropped;
  world.node(2).drop_keyspace("bank", [&](Result<topology::Catalog> told) { dropped = std::move(told); });
  ASSERT_TRUE(world.pass_until([&] { return dropped.has_value(); }));
  ASSERT_FALSE(dropped->has_value());
  EXPECT_EQ(dropped->error().code, Code::timeout);
  EXPECT_THAT(dropped->error().detail, testing::HasSubstr("n4, n5"));

  std::optional<Result<topology::Catalog>> created;
  world.node(2).create_keyspace({.name = "bank", .mode = Mode::cp, .partitions = 1},
                                [&](Result<topology::Catalog> told) { created = std::move(told); });
  ASSERT_TRUE(world.pass_until([&] { return created.has_value(); }));
  const topology::Catalog now = MUST(std::move(*created));
  for (const Verb verb : {Verb::put, Verb::get}) {
    Request request = in("bank", verb == Verb::put ? kit::put("a", "1") : kit::get("a"));
    request.partition = NodeWorld::partition_of(now, "bank");
    request.epoch = now.epoch;
    const Response refused = world.call(request, 4);
    EXPECT_EQ(refused.code, Code::wrong_node) << describe(refused);
    EXPECT_EQ(refused.outcome, Outcome::not_done);
  }
  EXPECT_EQ(world.call(in("bank", kit::put("a", "1")), 4).outcome, Outcome::done)
      << "a client that names no partition has the old map, as far as anybody knows";

  world.heal();
  dropped.reset();
  world.node(2).drop_keyspace("bank", [&](Result<topology::Catalog> told) { dropped = std::move(told); });
  ASSERT_TRUE(world.pass_until([&] { return dropped.has_value(); }));
  EXPECT_TRUE(dropped->has_value());
}

// A client that has just created a keyspace may send its next request to any node.
TEST(CatalogChange, IsDoneWhenAllInReachKnowOfIt) {
  Cluster world(5);
  for (const std::uint32_t here : {1U, 2U, 3U, 4U}) world.cut(here, 5);
  ASSERT_TRUE(world.pass_until([&] { return world.status(2).reachable.size() == 4; }));
  for (int i = 0; i < 20; ++i) {
    const std::string name = "bank" + std::to_string(i);
    ASSERT_EQ(world.outcome(world.create(name, 2)), "ok");
    for (const std::uint32_t n : {1U, 2U, 3U, 4U}) EXPECT_NE(world.map(n).find(name), nullptr) << n;
  }
}

// A command looks for the newest map in the members' statuses, which name only durable maps.
TEST(CatalogChange, OfMembersIsDoneWhenAStatusShowsIt) {
  Cluster world(4);
  for (const auto kind : {topology::MemberChange::Kind::remove, topology::MemberChange::Kind::forget}) {
    world.pass(std::chrono::seconds(5));
    bool is_done = false;
    world.node(2).change_members({.kind = kind, .member = {}, .node = n4, .instead_of = {}}, [&](auto map) {
      is_done = true;
      for (const std::uint32_t n : {1U, 2U, 3U}) EXPECT_GE(world.status(n).epoch, map.value().epoch) << n;
    });
    ASSERT_TRUE(world.pass_until([&] { return is_done; }));
  }
}

TEST(CatalogChange, WaitsLongerOnlyWhileNoMemberHasStoredTheMap) {
  for (const bool are_all_slow : {false, true}) {
    Cluster world(3);
    ASSERT_EQ(world.outcome(world.create("bank")), "ok");
    const std::uint32_t leader = world.status(1).replicas.front().leader.value();
    for (const std::uint32_t n : {1U, 2U, 3U}) world.seat(n).hold_disk = true;
    const Told created = world.create("carts", leader);
    ASSERT_TRUE(world.pass_until([&] {
      if (world.map(leader).find("carts") != nullptr) return true;
      for (const std::uint32_t n : {1U, 2U, 3U}) world.seat(n).store.finish_sync();
      return false;
    }));
    world.seat(leader % 3 + 1).hold_disk = are_all_slow;
    world.pass(std::chrono::seconds(3));
    EXPECT_EQ(created->has_value(), !are_all_slow);
    EXPECT_EQ(world.outcome(created), "ok");
  }
}

// The map asks for five copies, but n1, n2 and n3 are still the only voters. Two of them could go
// on serving the keyspace after the drop.
TEST(CatalogChange, ADropWaitsForTheVotersThatAGroupHadBefore) {
  NodeWorld world(5);
  topology::Catalog first = world.first_catalog(5);
  NodeWorld::add(first, "bank", Mode::cp, {{n1, NodeId(2), NodeId(3)}});
  world.found(first);
  for (const std::uint32_t slow : {4U, 5U}) world.seat(slow).hold_disk = true;  // they get no copy
  std::optional<Result<topology::Catalog>> altered;
  world.node(1).alter_keyspace({.name = "bank", .read = {}, .write = {}, .copies = 5},
                               [&](Result<topology::Catalog> told) { altered = std::move(told); });
  ASSERT_TRUE(world.pass_until([&] { return altered.has_value(); }));
  ASSERT_TRUE(altered->has_value()) << altered->error().detail;
  for (const std::uint32_t there : {1U, 3U}) {
    for (const std::uint32_t here : {2U, 4U, 5U}) world.cut(here, there);
  }
  for (const std::uint32_t slow : {4U, 5U}) world.seat(slow).hold_disk = false;
  std::optional<Result<topology::Catalog>> dropped;
  world.node(2).drop_keyspace("bank", [&](Result<topology::Catalog> told) { dropped = std::move(told); });
  ASSERT_TRUE(world.pass_until([&] { return dropped.has_value(); }));
  ASSERT_FALSE(dropped->has_value());
  EXPECT_THAT(dropped->error().detail, testing::HasSubstr("n1, n3"));
}

// The keyspace gets two more copies, and is then to lose them again. Its group does not hear of
// that and goes on with three of its five voters. n3 has no replica, and the map names no other
// owners than those that founded the group.
TEST(CatalogChange, ADropWaitsForTheVotersThatAGroupHadInBetween) {
  NodeWorld world(7);
  const std::vector<NodeId> founders = {NodeId(5), NodeId(6), NodeId(7)};
  topology::Catalog first = world.first_catalog(7);
  NodeWorld::add(first, "bank", Mode::cp, {founders});
  const PartitionId bank = NodeWorld::partition_of(first, "bank");
  world.found(first);
  const auto alter = [&world, bank](std::uint32_t copies) {
    std::optional<Result<topology::Catalog>> altered;
    world.node(3).alter_keyspace({.name = "bank", .read = {}, .write = {}, .copies = copies},
                                 [&](Result<topology::Catalog> told) { altered = std::move(told); });
    EXPECT_TRUE(world.pass_until([&] { return altered.has_value(); }));
    return MUST(std::move(*altered)).partition(bank)->owners;
  };
  ASSERT_THAT(alter(5), testing::UnorderedElementsAre(n1, NodeId(2), NodeId(5), NodeId(6), NodeId(7)));
  ASSERT_TRUE(world.pass_until([&] {
    for (const ReplicaStatus& replica : world.status(5).replicas) {
      if (replica.partition == bank) return replica.settled && replica.voters.size() == 5;
    }
    return false;
  }));
  for (const std::uint32_t there : {1U, 2U, 7U}) {
    for (const std::uint32_t here : {3U, 4U, 5U, 6U}) world.cut(here, there);
  }
  world.pass(std::chrono::seconds(5));  // the others elect a leader for `_system`
  ASSERT_EQ(alter(3), founders);
  std::optional<Result<topology::Catalog>> dropped;
  world.node(3).drop_keyspace("bank", [&](Result<topology::Catalog> told) { dropped = std::move(told); });
  ASSERT_TRUE(world.pass_until([&] { return dropped.has_value(); }));
  ASSERT_FALSE(dropped->has_value());
  EXPECT_THAT(dropped->error().detail, testing::HasSubstr("n1, n2, n7"));
}

// n4 and n5 know the new map only in memory. After a power loss they would be a majority of `bank`
// again that serves by the old map.
TEST(CatalogChange, ADropDoesNotRestOnMapsThatAreOnNoDisk) {
  NodeWorld world(5);
  topology::Catalog first = world.first_catalog(5);
  NodeWorld::add(first, "bank", Mode::cp, {{n1, NodeId(4), NodeId(5)}});
  world.found(first);
  ASSERT_TRUE(
      world.pass_until([&] { return world.status(4).epoch == first.epoch && world.status(5).epoch == first.epoch; }));
  for (const std::uint32_t slow : {4U, 5U}) world.seat(slow).hold_disk = true;
  std::optional<Result<topology::Catalog>> dropped;
  world.node(2).drop_keyspace("bank", [&](Result<topology::Catalog> told) { dropped = std::move(told); });
  world.pass(std::chrono::milliseconds(1500));
  EXPECT_FALSE(dropped.has_value());
  for (const std::uint32_t slow : {4U, 5U}) world.seat(slow).hold_disk = false;
  ASSERT_TRUE(world.pass_until([&] { return dropped.has_value(); }));
  EXPECT_TRUE(dropped->has_value());
}

// Each owner of an ap keyspace answers on its own until it learns of the drop.
TEST(CatalogChange, ADropOfAnApKeyspaceIsDoneWhenAllInReachHaveHeardOfIt) {
  for (const std::uint32_t slow : {1U, 2U, 3U}) {
    Cluster world(3);
    ASSERT_EQ(world.outcome(world.create("carts", 1, Mode::ap)), "ok");
    ASSERT_TRUE(world.pass_until([&] { return world.map(slow).find("carts") != nullptr; }));
    world.seat(slow).hold_disk = true;  // it applies no map before its log is durable
    const Told dropped = world.drop("carts", slow % 3 + 1);
    world.pass(std::chrono::milliseconds(500));
    Request put = in("carts", kit::put("a", "1"));
    put.level = Level::one;
    const bool answers = world.call(put, slow).outcome == Outcome::done;
    EXPECT_FALSE(answers && dropped->has_value()) << "n" << slow << " answers for what was dropped";
    EXPECT_FALSE(dropped->has_value());
    world.seat(slow).hold_disk = false;
    EXPECT_EQ(world.outcome(dropped), "ok");
    EXPECT_EQ(world.call(put, slow).code, Code::unknown_keyspace);
  }
}

// A resource guarded by fencing numbers only compares them, and does not know that the keyspace was
// created again.
TEST(CatalogChange, FencesAndVersionsOfTheNextLifeAreAboveThoseOfTheLast) {
  Cluster world(3);
  Request lock = kit::put("lock", "holder");
  lock.verb = Verb::lock;
  lock.operands.ensure().ttl = std::chrono::seconds(10);
  std::uint64_t fence = 0;
  std::uint64_t version = 0;
  for (int life = 0; life < 3; ++life) {
    ASSERT_EQ(world.outcome(world.create("bank")), "ok");
    const auto call = [&](const Request& request) {
      Response response;
      world.pass_until([&] { return (response = world.call(in("bank", request))).outcome == Outcome::done; });
      EXPECT_EQ(response.outcome, Outcome::done) << describe(response);
      return response.version;
    };
    for (int i = 0; i < 5; ++i) call(kit::put("a", std::to_string(i)));
    const std::uint64_t taken = call(lock).create_revision.value();
    EXPECT_GT(taken, fence);
    fence = taken;
    const std::uint64_t written = call(kit::put("b", "1")).modify_revision.value();
    EXPECT_GT(written, version);
    version = written;
    ASSERT_EQ(world.outcome(world.drop("bank")), "ok");
  }
}

// Both changes are conditional on the map revision that their node knew. The second one fails,
// reads the new map and then finds the name taken.
TEST(CatalogChange, OfTheSameNameByTwoNodesIsWonByOne) {
  for (const std::uint32_t other : {1u, 2u, 3u}) {
    Cluster world(3);
    const Told first = world.create("bank", 1, Mode::cp);
    const Told second = world.create("bank", other, Mode::ap);
    const std::set<std::string> outcomes = {world.outcome(first), world.outcome(second)};
    EXPECT_EQ(outcomes, (std::set<std::string>{"already_exists", "ok"}));
    const bool first_won = first->value().has_value();
    ASSERT_TRUE(world.pass_until([&] { return world.map(1).find("bank") != nullptr; }));
    EXPECT_EQ(world.map(1).find("bank")->mode, first_won ? Mode::cp : Mode::ap)
        << "the winner's request, not the loser's";
    EXPECT_EQ(world.map(1).epoch, MapEpoch(2)) << "one change";
  }
}

TEST(CatalogChange, OfDifferentNamesAtOnceLosesNone) {
  Cluster world(3);
  std::vector<Told> answers;
  for (int i = 0; i < 6; ++i)
    answers.push_back(world.create("k" + std::to_string(i), 1 + static_cast<std::uint32_t>(i) % 3));
  for (const Told& told : answers) EXPECT_EQ(world.outcome(told), "ok");
  ASSERT_TRUE(world.pass_until([&] { return world.map(1).epoch == MapEpoch(7); }));
  std::set<PartitionId> partitions;
  for (const auto& [name, keyspace] : world.map(1).keyspaces) partitions.insert(keyspace.partitions.front().id);
  EXPECT_EQ(partitions.size(), 7u) << "no partition id twice";
}

TEST(CatalogChange, TellsTheResultThatItMade) {
  Cluster world(3);
  const Told first = world.create("a", 1);
  const Told second = world.create("b", 2);
  ASSERT_EQ(world.outcome(first), "ok");
  ASSERT_EQ(world.outcome(second), "ok");
  EXPECT_NE((*first)->value().epoch, (*second)->value().epoch);
  EXPECT_NE((*first)->value().find("a"), nullptr);
  EXPECT_NE((*second)->value().find("b"), nullptr);
}

// A node may not have the newest map yet. It must fetch it before it refuses a change because
// something is missing or exists.
TEST(CatalogChange, IsNotRefusedByAMapThatLags) {
  Cluster world(3);
  for (std::uint32_t n = 1; n <= 3; ++n) {
    const std::string name = "k" + std::to_string(n);
    ASSERT_EQ(world.outcome(world.create(name, n)), "ok");
    EXPECT_EQ(world.outcome(world.drop(name, n % 3 + 1)), "ok");
  }
}

TEST(CatalogChange, IsRefusedWhereTheMapForbidsIt) {
  Cluster world(1);
  EXPECT_EQ(world.outcome(world.create("bank")), "ok");
  ASSERT_TRUE(world.pass_until([&] { return world.map().find("bank") != nullptr; }));
  EXPECT_EQ(world.outcome(world.create("bank")), "already_exists");
  EXPECT_EQ(world.outcome(world.drop("nobody")), "unknown_keyspace");
  EXPECT_EQ(world.outcome(world.drop("_system")), "invalid");
}

TEST(CatalogChange, NeedsAFoundedNode) {
  NodeWorld world;
  std::optional<Code> code;
  world.node().create_keyspace({.name = "bank"}, [&code](const Result<topology::Catalog>& result) {
    code = result ? Code::ok : result.error().code;
  });
  EXPECT_EQ(code, Code::not_ready);
  code.reset();
  world.node().catalog(
      [&code](const Result<topology::Catalog>& result) { code = result ? Code::ok : result.error().code; });
  EXPECT_EQ(code, Code::not_ready);
}

TEST(CatalogChange, WithoutAMajorityEndsInTimeAndChangesNothing) {
  Cluster world(3);
  world.kill(2);
  world.kill(3);
  world.pass(std::chrono::seconds(3));
  const Time start = world.seat().executor.now().steady;
  const Told told = world.create("bank");
  EXPECT_EQ(world.outcome(told), "no_leader");
  EXPECT_LE(world.seat().executor.now().steady - start, std::chrono::seconds(6));
  EXPECT_EQ(world.map().find("bank"), nullptr);
  MUST(world.start(2));
  MUST(world.start(3));
  world.await_leaders();
  world.pass(std::chrono::seconds(2));
  EXPECT_EQ(world.map().epoch, MapEpoch(1)) << "it was told that nothing happened";
}

TEST(CatalogChange, ADroppedKeyspaceEndsItsRequestsAndComesBackEmpty) {
  Cluster world(1);
  ASSERT_EQ(world.outcome(world.create("bank")), "ok");
  ASSERT_TRUE(world.pass_until([&] { return world.call(in("bank", kit::put("a", "1"))).code == Code::ok; }));
  ASSERT_EQ(world.outcome(world.drop("bank")), "ok");
  ASSERT_TRUE(world.pass_until([&] { return world.call(in("bank", kit::get("a"))).code == Code::unknown_keyspace; }));
  ASSERT_EQ(world.outcome(world.create("bank")), "ok");
  Response read;
  ASSERT_TRUE(world.pass_until([&] { return (read = world.call(in("bank", kit::get("a")))).code == Code::ok; }));
  EXPECT_FALSE(read.found);
}

}  // namespace
}  // namespace rift::node
