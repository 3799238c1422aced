// Dropping a keyspace while the members change.
#include <gmock/gmock.h>

#include "base/node_list.h"
#include "tests/unit/node/members_world.h"

namespace rift::node {
namespace {

// To answer unknown_keyspace would say that the name is free.
TEST_F(Members, ADropOfWhichAnOldMapKnowsOnlyThePredecessorAsksToBeRepeated) {
  const std::uint32_t here = leader(system).value();
  const std::uint32_t behind = here % 3 + 1;
  for (std::uint32_t n = 1; n <= 3; ++n) {
    if (n != behind) world.cut(n, behind);
  }
  ASSERT_TRUE(drop_keyspace("bank", here).has_value());
  ASSERT_TRUE(create_keyspace({.name = "bank", .mode = Mode::cp, .copies = 3, .partitions = 1}, here).has_value());
  world.heal();
  const auto refused = drop_keyspace("bank", behind);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Code::condition_failed) << refused.error().detail;
  EXPECT_NE(catalog(here).find("bank"), nullptr);
  const auto repeated = drop_keyspace("bank", behind);
  EXPECT_TRUE(repeated.has_value()) << repeated.error().detail;
}

// n4 has the map that it joined with, and can change nothing yet. Its drop waits until it can.
TEST_F(Members, ADropThatWaitsInANewcomerSparesTheNextKeyspace) {
  const auto map = change({.kind = MemberChange::Kind::add, .member = self(4)});
  ASSERT_TRUE(map.has_value()) << map.error().detail;
  for (const std::uint32_t n : {1U, 2U, 3U}) world.cut(n, 4);
  ASSERT_TRUE(join(4, *map).has_value());
  std::optional<Result<topology::Catalog>> late;
  world.node(4).drop_keyspace("bank", [&](Result<topology::Catalog> told) { late = std::move(told); });
  ASSERT_TRUE(drop_keyspace("bank").has_value());
  ASSERT_TRUE(create_keyspace({.name = "bank", .mode = Mode::cp, .copies = 3, .partitions = 1}).has_value());
  world.heal();
  ASSERT_TRUE(world.pass_until([&] { return late.has_value(); }));
  ASSERT_FALSE(late->has_value());
  EXPECT_EQ(late->error().code, Code::condition_failed) << late->error().detail;
  EXPECT_NE(catalog().find("bank"), nullptr);
}

struct SixVoters : Members {
  SixVoters() : Members(6, 6) {}
  // The two nodes reach only each other. The others elect a leader for `_system`.
  void cut_off(NodeId one, NodeId other) {
    for (std::uint32_t n = 1; n <= 6; ++n) {
      if (NodeId(n) == one || NodeId(n) == other) continue;
      world.cut(one.value(), n);
      world.cut(other.value(), n);
    }
    world.pass(seconds(5));
  }
};

// n6 knows the owners in the map and the founders of the group, but the current voters are neither.
// The drop must wait for those voters too.
TEST_F(SixVoters, ADropWaitsForVotersWhomTheMapNoLongerNames) {
  ASSERT_TRUE(change({.kind = MemberChange::Kind::remove, .node = n1}, 6).has_value());
  ASSERT_TRUE(world.pass_until([&] { return voters(bank).size() == 3 && voters(bank).front() == n2; }));
  const std::vector<NodeId> between = voters(bank);
  // These two of the three voters learn neither of the next change nor of the drop.
  cut_off(between[0], between[2]);
  const auto removed = change({.kind = MemberChange::Kind::remove, .node = between[0]}, 6);
  ASSERT_TRUE(removed.has_value()) << removed.error().detail;
  ASSERT_FALSE(holds(removed->partition(bank)->owners, between[0]));
  EXPECT_FALSE(drop_keyspace("bank", 6).has_value()) << "a majority of the voters may go on";
  // They still may when the command is repeated, and the name is not free.
  const auto again = drop_keyspace("bank", 6);
  ASSERT_FALSE(again.has_value());
  EXPECT_EQ(again.error().code, Code::timeout) << again.error().detail;
}

// The keyspace loses two of its five copies, and is then to get them back. Its group does not hear
// of that and goes on with two of its three voters. n3 has no replica, and knows only sets of five
// voters.
TEST_F(SixVoters, ADropWaitsForTheFewerVotersThatAGroupHadInBetween) {
  const auto created = create_keyspace({.name = "wide", .mode = Mode::cp, .copies = 5, .partitions = 1});
  ASSERT_TRUE(created.has_value()) << created.error().detail;
  const PartitionId wide = NodeWorld::partition_of(*created, "wide");
  ASSERT_FALSE(holds(created->partition(wide)->owners, n3));
  ASSERT_TRUE(alter_keyspace({.name = "wide", .read = {}, .write = {}, .copies = 3}, 3).has_value());
  ASSERT_TRUE(world.pass_until([&] { return voters(wide).size() == 3; }));
  const std::vector<NodeId> between = voters(wide);
  cut_off(between[0], between[1]);
  const auto altered = alter_keyspace({.name = "wide", .read = {}, .write = {}, .copies = 5}, 3);
  ASSERT_TRUE(altered.has_value()) << altered.error().detail;
  EXPECT_FALSE(drop_keyspace("wide", 3).has_value()) << "a majority of the voters may go on";
  const Request put = in("wide", kit::put("a", "1"));
  EXPECT_TRUE(world.pass_until([&] { return world.call(put, between[0].value()).outcome == Outcome::done; }))
      << "the two are a majority";
}

}  // namespace
}  // namespace rift::node
