#include "ap/purge/horizon.h"

#include <gtest/gtest.h>

#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

using kit::del;
using kit::get;
using kit::nodes_of;
using kit::put;
using topology::Merge;
using Holdups = std::vector<Holdup>;

using DiskImage = std::map<env::Table, std::vector<env::KeyValue>>;

DiskImage image_of(RepairingCluster& c, std::uint32_t node) {
  DiskImage image;
  for (const auto table : {env::Table::meta, env::Table::state_ap})
    image[table] = MUST(c.at(node).store().scan(table, {}, 10'000, limits::mebi));
  return image;
}

void restart_from(const DiskImage& image, RepairingCluster& c, std::uint32_t node) {
  c.crash(NodeId(node));
  for (const auto& [table, rows] : image_of(c, node)) {
    for (const auto& row : rows) c.at(node).store().poke(table, row.key, std::nullopt);
    for (const auto& row : image.at(table)) c.at(node).store().poke(table, row.key, row.value);
  }
  MUST(c.restart(NodeId(node)));
}

TEST(ApPurge, ADeleteEndsAndTheKeyStartsAfreshWithoutALoss) {
  RepairingCluster c;
  c.must(1, put("k", "v"), Level::all);
  Request with_token = get("k");
  with_token.seen = c.must(1, del("k"), Level::all).version;
  c.run_for(quick_tuning.purge_after / 2);
  EXPECT_EQ(c.total(Counter::tombstones), 3U);
  ASSERT_TRUE(c.run_until([&] { return c.total(Counter::purged) == 1; }, purge_time));
  const std::uint32_t first = c.contents(1).empty() ? 1 : c.contents(2).empty() ? 2 : 3;
  EXPECT_FALSE(c.must(first, with_token).found);
  c.must(first, put("k", "again"), Level::all);
  EXPECT_EQ(c.total(Counter::concurrent_losses), 0U);
}

TEST(ApPurge, T32AnOwnerThatIsAwayHoldsItUpAndIsNamed) {
  RepairingCluster c(Merge::lww, 3, start_clean);
  c.must(1, put("k", "v"), Level::all);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.must(1, del("k"), Level::majority);
  c.lose_hints(1);
  c.run_for(std::chrono::minutes(10));
  EXPECT_EQ(c.total(Counter::purged), 0U);
  EXPECT_EQ(c.ap(2).status().holdups, (Holdups{{NodeId(3), Holdup::Why::silent}}));
  c.heal_and_see();
  c.run_for(purge_time);
  EXPECT_EQ(c.total(Counter::keys) + c.total(Counter::tombstones), 0U);
  EXPECT_TRUE(c.ap(2).status().holdups.empty());
}

TEST(ApPurge, T32AStandInThatKeepsAnOlderWriteHoldsItUp) {
  RepairingCluster c(Merge::lww, 4);
  c.set_filter([](NodeId from, const Outgoing& message) { return from == NodeId(4) && is<wire::Store>(message); });
  c.must(4, put("k", "late"), Level::any);
  c.run_for(milliseconds(10));
  c.must(1, del("k"), Level::all);
  c.run_for(3 * purge_time);
  EXPECT_EQ(c.ap(1).status().holdups, (Holdups{{NodeId(4), Holdup::Why::keeps_writes}}));
  c.set_filter({});
  c.run_for(purge_time);
  EXPECT_EQ(c.total(Counter::keys) + c.total(Counter::tombstones), 0U);
  EXPECT_GT(c.total(Counter::concurrent_losses), 0U);
}

TEST(ApPurge, T32ACopyThatArrivesAfterThePurgeStaysDeleted) {
  for (const Merge merge : {Merge::lww, Merge::siblings}) {
    RepairingCluster c(merge);
    c.must(1, put("k", "v"), Level::all);
    const wire::Store late{.reason = wire::StoreReason::write, .key = "k", .envelope = c.contents(1).at("k")};
    c.must(1, del("k"), Level::all);
    c.run_for(purge_time);
    c.at(2).receive(NodeId(1), env::Lane::data, wire::encode_message(late));
    EXPECT_TRUE(c.contents(2).empty());
  }
}

TEST(ApPurge, T32ANodeKeepsItsPromiseOverACrashAndAClockSetBack) {
  RepairingCluster c(Merge::lww, 4);
  const Version deleted = c.must(1, del("k"), Level::all).version;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = MUST(wire::decode<wire::ApMessage>(message.message));
    const auto* query = std::get_if<wire::SumsQuery>(&decoded);
    // n4 never hears of the horizon.
    return from != NodeId(4) && message.to == NodeId(4) && query != nullptr &&
           query->standing.horizon.bits() >= deleted.hlc;
  });
  c.run_for(purge_time);
  ASSERT_EQ(c.total(Counter::purged), 3U);
  c.crash(NodeId(4));
  c.set_wall_offset(NodeId(4), -std::chrono::hours(1));
  MUST(c.restart(NodeId(4)));
  const auto reply = c.call(NodeId(4), at_level(put("k", "v"), Level::any));
  EXPECT_TRUE(reply->code == Code::clock_skewed || reply->version.hlc > deleted.hlc);
}

TEST(ApPurge, T45ADiskThatLostTheDeleteBringsNoZombie) {
  bool has_lost = false;
  RepairingCluster c(Merge::lww, 3, [&](NodeId, ap::Options& options) { options.recovering = has_lost; });
  c.must(1, put("k", "v"), Level::all);
  c.must(1, put("other", "v"), Level::all);
  const DiskImage image = image_of(c, 3);
  c.must(1, del("k"), Level::all);
  c.run_for(purge_time);
  has_lost = true;
  restart_from(image, c, 3);
  for (const std::uint32_t node : {3U, 1U}) EXPECT_FALSE(c.must(node, get("k"), Level::majority).found);
  c.run_for(purge_time);
  EXPECT_EQ(c.ap(3).status().role, ReplicaRole::owner);
  EXPECT_EQ(c.contents(3).size(), 1U);
  EXPECT_TRUE(c.converged());
}

TEST(ApPurge, AGracePeriodBringsTheZombie) {
  RepairingCluster c;
  c.change([](topology::Keyspace& keyspace) { keyspace.grace = true; });
  c.must(1, put("k", "zombie"), Level::all);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.must(1, del("k"), Level::majority);
  c.run_for(purge_time);
  c.heal_and_see();
  c.run_for(seconds(3));
  EXPECT_EQ(c.must(1, get("k")).value, Bytes("zombie"));
}

TEST(ApPurge, T33AnExpiredValueMakesNoDifferenceAndGoesEverywhere) {
  RepairingCluster c;
  c.set_wall_offset(NodeId(2), milliseconds(300));
  c.must(1, put("k", "older"), Level::all);
  Request brief = put("k", "v");
  brief.operands.ensure().ttl = seconds(20);
  c.must(1, brief, Level::all);
  c.run_for(seconds(19));
  EXPECT_EQ(c.total(Counter::keys), 3U);
  c.run_for(2 * purge_time);
  EXPECT_EQ(c.total(Counter::keys), 0U);
  EXPECT_EQ(c.total(Counter::keys_fetched), 0U);
  EXPECT_EQ(c.at(1).store().size(env::Table::state_ap), 0U);
}

TEST(ApPurge, ManyWritesAndDeletesLeaveOnlyTheLivingKeys) {
  RepairingCluster c;
  Rng random(3);
  std::set<std::string> living;
  for (int i = 0; i < 3000; ++i) {
    const std::string key = std::to_string(random.below(500));
    const bool deletes = random.chance(0.6);
    c.must(1, deletes ? del(key) : put(key, "v"));
    deletes ? void(living.erase(key)) : void(living.insert(key));
    c.run_for(milliseconds(10));
  }
  EXPECT_GT(c.total(Counter::purged), 0U) << "it goes on under load";
  c.run_for(purge_time);
  for (const std::uint32_t node : {1U, 2U, 3U}) EXPECT_EQ(c.contents(node).size(), living.size());
}

TEST(ApPurge, ARemovedElementStaysRemovedAfterAStandInHasWrittenItsKeyAgain) {
  for (const bool is_offered : {true, false}) {
    bool has_lost = false;
    RepairingCluster c(Merge::set, 4, [&](NodeId, ap::Options& options) { options.recovering = has_lost; });
    c.must(1, to_set(Verb::add, {"x"}), Level::all);
    const wire::Store late{.reason = wire::StoreReason::hint, .key = "k", .envelope = c.contents(3).at("k")};
    const DiskImage image = image_of(c, 3);
    c.must(1, to_set(Verb::remove, {"x"}), Level::all);
    c.run_for(purge_time);
    ASSERT_EQ(c.total(Counter::purged), 3U);
    c.must(4, to_set(Verb::add, {"y"}), Level::any);
    c.run_for(seconds(1));
    if (is_offered) {
      c.at(1).receive(NodeId(3), env::Lane::data, wire::encode_message(late));
    } else {
      has_lost = true;
      restart_from(image, c, 3);
      ASSERT_TRUE(c.run_until([&] { return c.ap(3).status().role == ReplicaRole::owner; }));
      EXPECT_EQ(c.values(3), std::vector<std::string>{"y"});
    }
    c.run_for(purge_time);
    for (const std::uint32_t node : {1U, 2U, 3U}) EXPECT_EQ(c.values(node), std::vector<std::string>{"y"});
    EXPECT_EQ(c.contents(1), c.contents(3));
  }
}

TEST(ApPurge, ANewDiskStampsNothingUntilItsClockIsChecked) {
  RepairingCluster c;
  c.must(1, put("seed", "v"), Level::all);
  c.run_for(purge_time);
  topology::Catalog replaced = c.changed([](topology::Keyspace&) {});
  replaced.members.at(NodeId(3)).first_partition = PartitionId(c.partition().value() + 1);
  c.change_catalog(replaced);
  const auto start_alone = [&](const DiskImage& image) {
    c.isolate(NodeId(3));
    restart_from(image, c, 3);
    c.at(3).observe(std::make_shared<const topology::View>(
        topology::View{.catalog = std::make_shared<const topology::Catalog>(replaced),
                       .self = NodeId(3),
                       .reachable = nodes_of({3}),
                       .is_clock_checked = false}));
    c.run_for(seconds(3));
  };
  c.set_wall_offset(NodeId(3), -std::chrono::minutes(5));
  start_alone({{env::Table::meta, {}}, {env::Table::state_ap, {}}});
  EXPECT_EQ(c.call(NodeId(3), at_level(put("k", "v"), Level::one))->code, Code::not_ready);

  // After its first promise, it takes writes even if it restarts alone.
  c.set_wall_offset(NodeId(3), {});
  c.heal_and_see();
  c.run_for(purge_time);
  start_alone(image_of(c, 3));
  c.must(3, put("k", "v"));
}

}  // namespace
}  // namespace rift::ap
