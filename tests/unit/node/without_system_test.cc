// The group of the cluster map has no quorum. Keyspaces that do not need one keep working on every
// node, also after a restart; only changes of the map are refused.
#include "kv/map_age.h"
#include "tests/unit/node/members_world.h"

namespace rift::node {
namespace {

class WithoutSystem : public Members {
 protected:
  WithoutSystem() : Members(3) {
    const auto map = create_keyspace({.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = 2});
    EXPECT_TRUE(map.has_value()) << map.error().detail;
    const auto known = [&](std::uint32_t n) { return catalog(n).find("carts") != nullptr; };
    EXPECT_TRUE(world.pass_until([&] { return known(1) && known(2) && known(3); }));
    world.pass(seconds(1));
  }
  // Isolates each node and waits until none of them knows a leader of `_system`.
  void shatter() {
    world.cut(1, 2);
    world.cut(1, 3);
    world.cut(2, 3);
    world.pass(seconds(5));
    ASSERT_EQ(leader(system), NodeId());
  }
  Response ask(Request request, std::uint32_t n) {
    return world.call(in("carts", kit::with_level(std::move(request), Level::one)), n);
  }
  void expect_serves(std::uint32_t n, const std::string& value) {
    for (const std::string key : {"a", "b", "c", "d"}) {  // keys of both partitions
      const Response written = ask(kit::put(key, value), n);
      EXPECT_EQ(written.outcome, Outcome::done) << describe(written);
      EXPECT_EQ(ask(kit::get(key), n).value, Bytes(value)) << "n" << n;
    }
  }
  void expect_no_change(std::uint32_t n) {
    const auto before = catalog(n);
    const auto refused = create_keyspace({.name = "more", .mode = Mode::ap, .copies = 3, .partitions = 1}, n);
    ASSERT_FALSE(refused.has_value());
    EXPECT_TRUE(took_no_effect(refused.error().code)) << to_string(refused.error().code);
    EXPECT_NE(refused.error().detail.find("the cluster map was not changed"), std::string::npos)
        << refused.error().detail;
    EXPECT_FALSE(drop_keyspace("carts", n).has_value());
    EXPECT_EQ(catalog(n), before);
  }
};

TEST_F(WithoutSystem, T44ApServesOnEveryNodeAndTheMapStands) {
  shatter();
  for (const std::uint32_t n : {1U, 2U, 3U}) {
    expect_serves(n, "alone on n" + std::to_string(n));
    expect_no_change(n);
  }
  world.heal();
  ASSERT_TRUE(world.pass_until([&] { return leader(system) != NodeId(); }));
  EXPECT_TRUE(create_keyspace({.name = "more", .mode = Mode::ap, .copies = 3, .partitions = 1}).has_value());
  ASSERT_TRUE(world.pass_until([&] { return ask(kit::get("a"), 1).version == ask(kit::get("a"), 3).version; }));
}

TEST_F(WithoutSystem, T44ARestartMeanwhileServesByTheMapOnItsDisk) {
  shatter();
  expect_serves(1, "before");
  world.lose_power(1);
  MUST(world.start(1));
  world.pass(seconds(2));
  EXPECT_EQ(ask(kit::get("a"), 1).value, Bytes("before"));
  expect_serves(1, "after");
  expect_no_change(1);
  world.heal();
  ASSERT_TRUE(world.pass_until([&] { return ask(kit::get("a"), 3).value == Bytes("after"); }));
}

TEST_F(WithoutSystem, TheAgeOfTheMapIsNotKnownUntilItsGroupIsHeardOfAgain) {
  shatter();
  EXPECT_GT(ask(kit::get("a"), 1).receipt.map_age, seconds(3));
  world.kill(1);
  MUST(world.start(1));
  world.pass(seconds(2));
  EXPECT_EQ(ask(kit::get("a"), 1).receipt.map_age, map_age_unknown) << "it may be days old";
  world.heal();
  ASSERT_TRUE(world.pass_until([&] { return leader(system) != NodeId(); }));
  world.pass(seconds(1));
  EXPECT_LT(ask(kit::get("a"), 1).receipt.map_age, seconds(1));
}

TEST_F(WithoutSystem, APauseOfTheProcessMakesItsMapNoYounger) {
  world.cut(1, 2);
  world.cut(1, 3);
  world.seat(1).executor.pause(std::chrono::hours(1));
  world.pass(seconds(1));
  EXPECT_GE(ask(kit::get("a"), 1).receipt.map_age, std::chrono::hours(1));
}

TEST_F(WithoutSystem, WhoLacksAKeyspaceSaysHowOldItsMapIs) {
  const auto refusal = [&] { return world.call(in("late", kit::get("a")), 3); };
  EXPECT_EQ(refusal().why, "there is no keyspace 'late'");
  world.cut(1, 3);
  world.cut(2, 3);
  world.pass(seconds(5));
  ASSERT_TRUE(create_keyspace({.name = "late", .mode = Mode::ap, .copies = 2, .partitions = 1}).has_value());
  const Response old = refusal();
  EXPECT_EQ(old.code, Code::unknown_keyspace);
  EXPECT_NE(old.why.find("confirmed by a quorum for"), std::string::npos) << old.why;
  EXPECT_GT(old.receipt.map_age, seconds(3));
  EXPECT_FALSE(old.hint.empty());
}

// Of two copies, neither can restore the other. So n1's copy of `_system` stops for good at the
// first damaged record, at a time when it has a leader.
TEST(WithoutOwnCopyOfSystem, TheMapGrowsOld) {
  NodeWorld world(2);
  world.found(world.first_catalog(2));
  world.seat().store.poke(env::Table::state_cp, wire::cp_data_key(topology::system_partition, Generation(1), "damaged"),
                          Bytes("no record"));
  world.call(in("_system", kit::with_level(kit::get("damaged"), Level::one)));
  ASSERT_EQ(world.status().replicas.front().role, ReplicaRole::stopped);
  world.pass(seconds(5));
  const Response refused = world.call(in("late", kit::get("a")));
  EXPECT_EQ(refused.code, Code::unknown_keyspace);
  EXPECT_GT(refused.receipt.map_age, seconds(3));
  EXPECT_FALSE(refused.hint.empty()) << "another node may know the keyspace";
}

}  // namespace
}  // namespace rift::node
