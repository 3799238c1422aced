// Resync after lost writes. After an unclean stop a coordinator may lack its own writes, which the
// other owners have acknowledged: it must get them back.
#include "ap/repair/resync.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

using kit::get;
using kit::nodes_of;
using kit::put;

// n1 answers done because n2 and n3 have the write on disk. Its own disk has nothing.
void write_elsewhere(ApCluster& c, Level level = Level::majority) {
  // The stamper's ceiling is on disk, so copies leave at once.
  c.call(NodeId(1), at_level(put("warm", "v"), Level::all));
  c.run_for(milliseconds(20));
  c.hold_disk(NodeId(1));
  const auto reply = c.call(NodeId(1), at_level(put("k", "v"), level), milliseconds(100));
  ASSERT_TRUE(reply);
  ASSERT_EQ(reply->outcome, Outcome::done);
}

void lose_power(ApCluster& c) {
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  c.release_disk(NodeId(1));
  ASSERT_FALSE(c.contents(1).contains("k"));
}

std::size_t records_of_request(ApCluster& c) {
  const auto key = wire::partition_meta_key(c.partition(), "refill");
  return MUST(c.at(1).store().get(env::Table::meta, key)).has_value() ? 1 : 0;
}

TEST(ApResync, ACoordinatorGetsBackWhatItsOwnDiskLost) {
  for (const Level level : {Level::majority, Level::one}) {
    ApCluster c;
    write_elsewhere(c, level);
    lose_power(c);
    ASSERT_TRUE(c.restart(NodeId(1)));
    ASSERT_TRUE(c.rest_within(seconds(5)));
    EXPECT_EQ(c.contents(1).at("k").payload, Bytes("v"));
    EXPECT_EQ(records_of_request(c), 0U);
  }
}

TEST(ApResync, AsksUntilTheDebtIsWrittenDown) {
  ApCluster c;
  write_elsewhere(c);
  lose_power(c);
  int lost = 6;
  bool held = true;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    if (from == NodeId(2) && is<wire::HintOffer>(message)) return held;
    return (is<wire::Resync>(message) || is<wire::ResyncAck>(message)) && lost-- > 0;
  });
  c.hold_disk(NodeId(2));
  ASSERT_TRUE(c.restart(NodeId(1)));
  c.run_for(seconds(10));
  EXPECT_LE(lost, 0);
  EXPECT_EQ(records_of_request(c), 1U) << "the debt of node 2 is not on its disk";
  c.release_disk(NodeId(2));
  c.run_for(seconds(5));
  EXPECT_EQ(records_of_request(c), 0U);
  held = false;
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(1).at("k").payload, Bytes("v"));
}

// The request for a resync must survive later low-water stamps and later clean stops.
TEST(ApResync, TheRequestOutlivesFurtherStops) {
  bool clean = false;
  ApCluster c(3, 1, [&](NodeId, ap::Options& options) { options.unclean_start = options.unclean_start && !clean; });
  write_elsewhere(c);
  lose_power(c);
  c.split(nodes_of({1}), nodes_of({2, 3}));
  ASSERT_TRUE(c.restart(NodeId(1)));
  ASSERT_EQ(c.call(NodeId(1), put("later", "v"))->outcome, Outcome::done);
  c.run_for(seconds(3));
  c.at(1).round([](Replica& replica, Turn& turn) { static_cast<ApReplica&>(replica).drain(turn); });
  c.at(1).settle();
  clean = true;
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  ASSERT_TRUE(c.restart(NodeId(1)));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(1).at("k").payload, Bytes("v"));
}

// With the write, n1 has also lost the hint for the owner that had not acknowledged it. When the
// write comes back, n1 must create hints for the others again.
TEST(ApResync, WhatComesBackIsOwedToTheOthers) {
  ApCluster c(5);
  c.call(NodeId(1), at_level(put("warm", "v"), Level::all));
  c.run_for(milliseconds(20));
  c.hold_disk(NodeId(1));
  c.cut_both(NodeId(1), NodeId(5));
  const auto reply = c.call(NodeId(1), at_level(put("k", "v"), Level::majority), milliseconds(100));
  ASSERT_TRUE(reply);
  lose_power(c);
  c.heal();
  int early = 0;
  // n1 delivers its hints to n5 before it has the write again.
  c.set_filter([&](NodeId from, const Outgoing& message) {
    const bool held = from != NodeId(1) && is<wire::ResyncAck>(message) && early < 8;
    early += held ? 1 : 0;
    return held || (from != NodeId(1) && is<wire::HintOffer>(message) && c.now() < Time(seconds(1003)));
  });
  ASSERT_TRUE(c.restart(NodeId(1)));
  c.run_for(seconds(5));
  c.set_filter({});
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(1).at("k").payload, Bytes("v"));
  EXPECT_EQ(c.contents(5).at("k").payload, Bytes("v"));
}

TEST(ApResync, T28AnOwnerThatLeftIsAskedNoMore) {
  ApCluster c;
  write_elsewhere(c);
  lose_power(c);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  ASSERT_TRUE(c.restart(NodeId(1)));
  c.run_for(seconds(5));
  ASSERT_EQ(records_of_request(c), 1U) << "n3 has not written it down";
  c.take_ownership(NodeId(3));
  c.run_for(milliseconds(100));
  EXPECT_EQ(records_of_request(c), 0U);
}

TEST(ApResync, ARepeatedQuestionMakesNoNewDebt) {
  ApCluster c;
  const Bytes question = wire::encode_message(wire::Resync{.token = 7, .since = {}});
  c.at(2).receive(NodeId(1), env::Lane::data, question);
  EXPECT_EQ(c.hints(2), 1U);
  c.observe_all(c.nodes());  // the cluster collects what the round has sent
  ASSERT_TRUE(c.rest_within(seconds(2)));
  c.at(2).receive(NodeId(1), env::Lane::data, question);
  EXPECT_EQ(c.hints(2), 0U);
}

TEST(ApResync, AnEmptyDiskIsRefilledAtThePaceOfTheThrottle) {
  std::map<NodeId, HandoffThrottle> slow;
  bool is_replaced = false;
  RepairingCluster c(topology::Merge::lww, 3, [&](NodeId node, Options& options) {
    options.tuning.repair_bytes_per_second = 100'000;
    options.repair = &slow.try_emplace(node, options.tuning.repair_bytes_per_second).first->second;
    options.recovering = is_replaced;
  });
  c.fill(1, 1000, 1000);
  c.run_for(seconds(3));
  c.crash(NodeId(3));
  env::WriteBatch lost;
  for (const env::Table table : {env::Table::meta, env::Table::state_ap})
    lost.erase_range(table, std::string_view("\0", 1), "\xff");
  MUST(c.at(3).store().apply(lost));
  is_replaced = true;
  ASSERT_TRUE(c.restart(NodeId(3)));
  c.run_for(seconds(4));
  // Two owners send, and n3 fetches. A key counts 2 kB, so each of them copies 50 keys a second.
  EXPECT_GT(c.contents(3).size(), 150U);
  EXPECT_LT(c.contents(3).size(), 3 * 4 * 50U + 3 * 16U);
  EXPECT_TRUE(c.rest_within(seconds(30)));
}

// The hints of the owners that were given up are lost with them. The remaining owners must bring
// each other up to date (topology/loss.h).
TEST(ApAcceptedLoss, T60WhatOnlyTheLostOwedReachesEveryOwnerThatIsLeft) {
  ApCluster c;
  c.split(nodes_of({2, 3}), nodes_of({1}));
  ASSERT_EQ(c.call(NodeId(3), at_level(put("k", "v"), Level::majority))->outcome, Outcome::done);
  c.run_for(seconds(2));
  c.crash(NodeId(3));
  c.heal();
  for (const std::uint32_t n : {1U, 2U}) c.observe(NodeId(n), nodes_of({1, 2}));
  c.take_ownership(NodeId(3));
  c.run_for(seconds(5));
  EXPECT_TRUE(c.contents(1).contains("k"));
  EXPECT_EQ(c.ap(1).status().last_change, "");
}

// `rift members replace` reads this counter: until it is zero, another disk may hold the only copy
// of an acknowledged write.
TEST(ApAcceptedLoss, T68TheStatusCountsTheOwnersThatAreAwaited) {
  ApCluster c;
  c.crash(NodeId(3));
  for (const std::uint32_t n : {1U, 2U}) c.observe(NodeId(n), nodes_of({1, 2}));
  EXPECT_EQ(c.counter(1, Counter::awaited_after_loss), 0U);
  c.take_ownership(NodeId(3));
  EXPECT_EQ(c.counter(1, Counter::awaited_after_loss), 1U);
  c.run_for(seconds(5));
  EXPECT_EQ(c.counter(1, Counter::awaited_after_loss), 0U);
}

// Three of five owners acknowledged the write, and only one of them is left. Until the resync is
// done, a read must ask a majority of the five: the other two would agree on an older version.
TEST(ApAcceptedLoss, T60UntilThenAReadHearsTheMajorityOfTheFormerOwners) {
  ApCluster c(5);
  const auto left = nodes_of({1, 2, 3});
  const auto see = [&](std::vector<NodeId> reachable) {
    for (const NodeId node : left) c.observe(node, reachable);
  };
  const auto read = [&](std::uint32_t n) {
    return c.call(NodeId(n), kit::with_budget(at_level(get("k"), Level::majority), milliseconds(900)));
  };
  c.split(nodes_of({3, 4, 5}), nodes_of({1, 2}));
  ASSERT_EQ(c.call(NodeId(5), at_level(put("k", "v"), Level::majority))->outcome, Outcome::done);
  c.run_for(seconds(2));
  for (const std::uint32_t n : {4U, 5U}) c.crash(NodeId(n));
  c.set_filter([](NodeId, const Outgoing& message) { return is<wire::HintOffer>(message); });
  c.heal();
  see(left);
  for (const std::uint32_t n : {4U, 5U}) c.take_ownership(NodeId(n));
  c.set_delay(NodeId(3), NodeId(1), milliseconds(20));
  EXPECT_EQ(read(1)->value, Bytes("v"));
  see(nodes_of({1, 2}));
  EXPECT_EQ(read(2)->code, Code::level_unreachable);

  see(left);
  c.set_filter({});
  c.run_for(seconds(5));
  c.crash(NodeId(1));
  ASSERT_TRUE(c.restart(NodeId(1)));
  c.isolate(NodeId(3));
  see(nodes_of({1, 2}));
  for (const std::uint32_t n : {1U, 2U}) EXPECT_EQ(read(n)->value, Bytes("v")) << "all is paid, and stays so";
}

TEST(ApResync, AnOnlyCopyAwaitsNobody) {
  ApCluster c(1, 1, [](NodeId, Options& options) { options.recovering = true; });
  EXPECT_EQ(c.ap(1).status().role, ReplicaRole::owner);
  EXPECT_EQ(records_of_request(c), 0U);
}

}  // namespace
}  // namespace rift::ap
