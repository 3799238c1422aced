#include "ap/hints/hint_delivery.h"

#include <gtest/gtest.h>

#include "tests/unit/ap/ap_cluster.h"

namespace rift::ap {
namespace {

using kit::nodes_of;
using kit::put;

TEST(ApHints, AnOwnerKnownToBeDownIsOwedOneRowPerKey) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 10; ++i) {
    const auto reply = c.call(NodeId(1), put(key(i % 2), std::to_string(i)));
    EXPECT_EQ(reply->receipt.hints_left, 1U);
  }
  EXPECT_EQ(c.hints(1), 2U);
  c.run_for(milliseconds(10));
  EXPECT_EQ(c.ap(1).status().pending, 0U);
}

TEST(ApHints, Review5AnOwnerThatIsSilentButNotYetKnownToBeDownGetsAHint) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}), false);
  ASSERT_EQ(c.call(NodeId(1), put("k", "v"))->outcome, Outcome::done);
  EXPECT_EQ(c.hints(1), 0U);
  c.run_for(milliseconds(1100));
  EXPECT_EQ(c.hints(1), 2U);
  c.heal_and_see();
  EXPECT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).at("k").payload, Bytes("v"));
}

TEST(ApHints, AShortBudgetHintsAtItsEnd) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}), false);
  c.call(NodeId(1), kit::with_budget(put("k", "v"), milliseconds(100)));
  c.run_for(milliseconds(150));
  EXPECT_EQ(c.hints(1), 2U);
}

TEST(ApHints, T26HintsDoNotExpire) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.call(NodeId(1), put("k", "v"));
  c.run_for(std::chrono::hours(24 * 30));
  c.heal_and_see();
  EXPECT_TRUE(c.rest_within(seconds(1)));
}

TEST(ApHints, PastTheirBoundTheyBecomeADirtyMarkAndNothingIsLost) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.hints_max = 10; });
  c.call(NodeId(1), at_level(put("old", "v"), Level::all));
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 1000; ++i)
    ASSERT_EQ(c.call(NodeId(1), put(key(i), "v"))->outcome, Outcome::done) << "never refused because of hints";
  EXPECT_EQ(c.hints(1), 11U);
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).size(), 1001U);
}

TEST(ApHints, T26PastTheirBytesTheyBecomeADirtyMarkAndNothingIsLost) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.hint_bytes_max = 10 * limits::kibi; });
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 30; ++i) c.call(NodeId(1), put(key(i) + std::string(1000, 'k'), "v"));
  const auto debts = c.ap(1).status().debts;
  ASSERT_EQ(debts.size(), 1U);
  EXPECT_EQ(debts[0].target, NodeId(3));
  EXPECT_EQ(debts[0].keys, 9U);
  EXPECT_LE(debts[0].bytes, 10 * limits::kibi);
  EXPECT_GT(debts[0].dirty_since, WallTime());
  EXPECT_EQ(c.hint_rows(1), 10U);
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_TRUE(c.ap(1).status().debts.empty());
}

TEST(ApHints, T26PastTheirAgeTheyBecomeADirtyMarkAndNothingIsLost) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.hint_age_max = std::chrono::hours(1); });
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 10; ++i) c.call(NodeId(1), put(key(i), "v"));
  c.run_for(std::chrono::minutes(59));
  c.call(NodeId(1), put(key(10), "v"));
  EXPECT_EQ(c.hint_rows(1), 11U);
  c.run_for(std::chrono::minutes(2));
  c.call(NodeId(1), put(key(11), "v"));
  EXPECT_EQ(c.hint_rows(1), 2U) << "the mark, and the row of the newest write";
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  ASSERT_TRUE(c.restart(NodeId(1)));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).size(), 12U);
}

TEST(ApHints, WhatIsOwedIsToldByOwner) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.run_for(seconds(7));
  c.call(NodeId(1), put("k", "v"));
  const WallTime written = WallTime(c.contents(1).at("k").stamp.hlc.wall());
  c.run_for(seconds(7));
  c.call(NodeId(1), put("k", "w"));
  const auto debts = c.ap(1).status().debts;
  ASSERT_EQ(debts.size(), 2U);
  for (const PendingHints& debt : debts) {
    EXPECT_EQ(debt.keys, 1U);
    EXPECT_GT(debt.bytes, 0U);
    EXPECT_EQ(debt.oldest, written);
    EXPECT_EQ(debt.dirty_since, WallTime());
  }
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  ASSERT_TRUE(c.restart(NodeId(1)));
  const auto reread = c.ap(1).status().debts;
  ASSERT_EQ(reread.size(), 2U);
  EXPECT_EQ(reread[0].oldest, debts[0].oldest);
  EXPECT_EQ(reread[0].bytes, debts[0].bytes);
}

// A steady load above the bound renews the bulk hint again and again. Each pass must offer only
// versions that the previous pass could not know.
TEST(ApHints, APassAfterARenewedMarkBringsOnlyWhatIsNew) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.hints_max = 0; });
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 1000; ++i) c.submit(NodeId(1), put(key(i), "v"));
  c.run_for(milliseconds(20));
  std::size_t offered = 0;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::ApMessage>(message.message);
    const auto* offer = decoded ? std::get_if<wire::HintOffer>(&*decoded) : nullptr;
    if (from == NodeId(1) && offer != nullptr) offered += offer->items.size();
    const auto* store = decoded ? std::get_if<wire::Store>(&*decoded) : nullptr;
    return from == NodeId(1) && store != nullptr && store->reason == wire::StoreReason::write;
  });
  c.heal_and_see();
  ASSERT_TRUE(c.run_until([&] { return offered > 300; }, seconds(1)));
  c.submit(NodeId(1), kit::with_budget(put(key(1000), "newer"), Duration(1)));
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_GE(c.counter(1, Counter::dirty_marks), 1U);
  EXPECT_LT(offered, 1100U) << "1,000 keys once, and the new one";
}

TEST(ApHints, AMarkMadeDuringADirtyPassAsksForAnotherPass) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.hints_max = 0; });
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 1000; ++i) c.submit(NodeId(1), put(key(i), "v"));
  c.run_for(milliseconds(20));
  c.heal_and_see();
  const auto arrived = [&] { return c.counter(3, Counter::keys); };
  ASSERT_TRUE(c.run_until([&] { return arrived() > 300; }, seconds(1)));
  ASSERT_LT(arrived(), 900U);
  const std::string behind = c.contents(3).begin()->first;
  c.set_filter([](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::ApMessage>(message.message);
    const auto* store = decoded ? std::get_if<wire::Store>(&*decoded) : nullptr;
    return from == NodeId(1) && store != nullptr && store->reason == wire::StoreReason::write;
  });
  c.submit(NodeId(1), kit::with_budget(put(behind, "newer"), Duration(1)));
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).at(behind).payload, Bytes("newer"));
}

TEST(ApHints, ADirtyMarkSurvivesARestart) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.hints_max = 2; });
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 50; ++i) c.call(NodeId(1), put(key(i), "v"));
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_GE(c.hints(1), 3U);
  c.heal_and_see();
  EXPECT_TRUE(c.rest_within(seconds(5)));
}

TEST(ApHints, AFullPendingTableTurnsIntoHintsAndNotIntoRefusals) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.pending_writes_max = 4; });
  c.split(nodes_of({1, 2}), nodes_of({3}), false);
  std::vector<Request> many;
  for (int i = 0; i < 20; ++i) many.push_back(put(key(i), "v"));
  c.submit(NodeId(1), std::move(many));
  EXPECT_GE(c.hints(1), 16U);
  c.run_for(milliseconds(10));  // writes that only wait for this node's disk end with the sync
  EXPECT_LE(c.ap(1).status().pending, 4U);
  EXPECT_EQ(c.at(1).recorder().marks().count("ap.pending_overflow"), 1U);
  c.heal_and_see();
  EXPECT_TRUE(c.rest_within(seconds(5)));
}

TEST(ApHints, T25ACoordinatorThatDiesBetweenAcknowledgementAndHintSendsAgainAfterwards) {
  for (const auto kind : {kit::TurnHarness::Crash::kill, kit::TurnHarness::Crash::power_loss}) {
    ApCluster c;
    c.call(NodeId(1), at_level(put("seen by all", "v"), Level::all));
    c.run_for(seconds(3));
    c.split(nodes_of({1}), nodes_of({2, 3}), false);
    ASSERT_EQ(c.call(NodeId(1), put("k", "v"))->outcome, Outcome::done);
    ASSERT_EQ(c.hints(1), 0U);
    c.crash(NodeId(1), kind);
    c.heal();
    std::size_t offered = 0;
    c.set_filter([&](NodeId from, const Outgoing& message) {
      const auto decoded = wire::decode<wire::ApMessage>(message.message);
      if (from == NodeId(1) && decoded && std::holds_alternative<wire::HintOffer>(*decoded))
        offered += std::get<wire::HintOffer>(*decoded).items.size();
      return false;
    });
    ASSERT_TRUE(c.restart(NodeId(1)));
    ASSERT_TRUE(c.rest_within(seconds(5)));
    EXPECT_EQ(c.contents(3).at("k").payload, Bytes("v"));
    EXPECT_EQ(offered, 2U) << "only what is newer than the low-water stamp, to each of two owners";
  }
}

TEST(ApHints, T25TheLowWaterStampNeverPassesAWriteThatSomebodyLacks) {
  ApCluster c(3, 9);
  c.split(nodes_of({1}), nodes_of({2, 3}), false);
  for (int i = 0; i < 5; ++i) {
    c.call(NodeId(1), put(key(i), "v"));
    c.run_for(milliseconds(300));
  }
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  c.heal();
  ASSERT_TRUE(c.restart(NodeId(1)));
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).size(), 5U);
}

// n1 derives its low-water stamp from the writes of others, above the ceiling of its own clock.
// Then its clock falls back. A new stamp below the low-water stamp would never be delivered after a
// crash.
TEST(ApHints, T25StampsAfterARestartStandAboveTheLowWaterStamp) {
  ApCluster c;
  c.call(NodeId(1), put("first", "v"));
  for (int i = 0; i < 15; ++i) {
    c.call(NodeId(2), put(key(i), "v"));
    c.run_for(milliseconds(100));
  }
  c.crash(NodeId(1), kit::TurnHarness::Crash::kill);
  c.set_wall_offset(NodeId(1), -milliseconds(700));
  c.set_filter([](NodeId, const Outgoing&) { return true; });  // n1 is isolated in both directions
  ASSERT_TRUE(c.restart(NodeId(1)));
  const auto kept = MUST(c.at(1).store().get(env::Table::meta, wire::partition_meta_key(c.partition(), "all_acked")));
  ASSERT_TRUE(kept);
  const causal::Hlc low_water(MUST(wire::decode_u64(*kept)));
  ASSERT_LT(c.at(1).now().wall, WallTime(low_water.wall())) << "else any stamp would do";
  const auto reply = c.call(NodeId(1), put("k", "v"));
  ASSERT_EQ(reply->outcome, Outcome::done) << reply->why;
  EXPECT_GT(causal::Hlc(reply->version.hlc), low_water);
  c.crash(NodeId(1), kit::TurnHarness::Crash::kill);
  c.set_filter(nullptr);
  ASSERT_TRUE(c.restart(NodeId(1)));
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_TRUE(c.contents(3).contains("k"));
}

// Returns how many items `from` offers to the others until all are at rest.
std::size_t offered_until_rest(ApCluster& c, NodeId from) {
  std::size_t offered = 0;
  c.set_filter([&](NodeId sender, const Outgoing& message) {
    const auto decoded = wire::decode<wire::ApMessage>(message.message);
    if (sender == from && decoded && std::holds_alternative<wire::HintOffer>(*decoded))
      offered += std::get<wire::HintOffer>(*decoded).items.size();
    return false;
  });
  EXPECT_TRUE(c.rest_within(seconds(5)));
  c.set_filter({});
  return offered;
}

TEST(ApHints, T25AnOwnerThatOnlyReceivesCopiesMovesItsLowWaterStamp) {
  ApCluster c;
  for (int i = 0; i < 50; ++i) {
    c.call(NodeId(2), put(key(i), "v"));
    c.run_for(milliseconds(100));
  }
  c.crash(NodeId(1), kit::TurnHarness::Crash::kill);
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_LE(offered_until_rest(c, NodeId(1)), 2U * 12) << "those of the last second, to each of two owners";
}

TEST(ApHints, T25ASecondUncleanStopOwesNothingAgain) {
  ApCluster c;
  for (int i = 0; i < 20; ++i) c.call(NodeId(1), put(key(i), "v"));
  c.crash(NodeId(1), kit::TurnHarness::Crash::kill);
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_EQ(offered_until_rest(c, NodeId(1)), 2U * 20) << "it died before it could write down what all hold";
  c.run_for(seconds(3));
  c.crash(NodeId(1), kit::TurnHarness::Crash::kill);
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_EQ(offered_until_rest(c, NodeId(1)), 0U);
}

TEST(ApHints, AfterADrainACleanStartOwesNothingTwice) {
  bool clean = false;
  ApCluster c(3, 1, [&](NodeId, ap::Options& options) { options.unclean_start = options.unclean_start && !clean; });
  c.split(nodes_of({1}), nodes_of({2, 3}), false);
  c.call(NodeId(1), put("k", "v"));
  c.at(1).round([](Replica& replica, Turn& turn) { static_cast<ApReplica&>(replica).drain(turn); });
  c.at(1).settle();
  EXPECT_EQ(c.hints(1), 2U);
  clean = true;
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_EQ(c.hints(1), 2U) << "hints, and no dirty marks";
  c.heal_and_see();
  EXPECT_TRUE(c.rest_within(seconds(5)));
}

TEST(ApHints, T28WhatIsOwedToNoOwnerIsForgotten) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.hints_max = 5; });
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 10; ++i) c.call(NodeId(1), put(key(i), "v"));
  ASSERT_EQ(c.hints(1), 6U) << "five rows and a mark";
  c.take_ownership(NodeId(3));
  EXPECT_EQ(c.hints(1), 0U);
  EXPECT_EQ(c.hint_rows(1), 0U);
  EXPECT_EQ(c.call(NodeId(1), put("k", "v"))->receipt.hints_left, 0U);
}

// Two owners leave the map while n1 is down. Their hints must not stay for ever.
TEST(ApHints, T28WhatIsOwedToNoOwnerIsForgottenAtTheStart) {
  ApCluster c(5, 1, [](NodeId, ap::Options& options) { options.bounds.hints_max = 5; });
  c.split(nodes_of({1, 2}), nodes_of({3, 4, 5}));
  for (int i = 0; i < 10; ++i) c.call(NodeId(1), put(key(i), "v"));
  ASSERT_EQ(c.hint_rows(1), 3U * 6);
  c.crash(NodeId(1), kit::TurnHarness::Crash::kill);
  c.take_ownership(NodeId(3));
  c.take_ownership(NodeId(5));
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_EQ(c.hint_rows(1), 6U + 1U) << "those of n4, and the mark of n2 after an unclean stop";
  EXPECT_EQ(c.hints(1), 7U);
}

// Returns how many erased rows the store of `node` steps over during `work`.
std::size_t steps_of(ApCluster& c, NodeId node, const std::function<void()>& work) {
  const std::size_t before = c.at(node).store().tombstones_scanned();
  work();
  return c.at(node).store().tombstones_scanned() - before;
}

// A real store reads every erased row until compaction removes it. Opening a new partition must not
// scan the erased hints of the others.
TEST(ApHints, T67APartitionThatIsBornStepsOverNothingThatOthersHaveDelivered) {
  std::optional<ap::Options> options;
  ApCluster c(3, 1, [&](NodeId node, ap::Options& given) {
    if (node == NodeId(1)) options = given;
  });
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 1000; ++i) c.submit(NodeId(1), put(key(i), "v"));
  c.run_for(milliseconds(50));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  topology::Catalog catalog = c.catalog();
  auto& partitions = catalog.keyspaces.at("k").partitions;
  partitions.push_back(partitions.front());
  const auto open_next = [&] {
    options->partition = partitions.back().id = PartitionId(partitions.back().id.value() + 1);
    c.at(1).round([&](Replica&, Turn& turn) {
      MUST(ApReplica::create(*options, kit::view_of(catalog, NodeId(1), c.nodes()), turn));
    });
  };
  EXPECT_EQ(steps_of(c, NodeId(1), open_next), 0U);
  c.crash(NodeId(1), kit::TurnHarness::Crash::kill);
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_EQ(steps_of(c, NodeId(1), open_next), 0U) << "one look for all partitions";
}

// A fallback replica has hints for every owner, and delivers them while it accepts more writes. Its
// scans must not step over all the hints that it has already delivered.
TEST(ApHints, T67ADeliveryWithoutEndStepsOverNothingThatItHasDelivered) {
  ApCluster c(2, 1, {}, 1);
  const NodeId owner = c.keyspace().partitions.front().owners.front();
  const NodeId stand_in = c.others(owner).front();
  int next = 0;
  const auto write = [&](int writes) {
    for (const int end = next + writes; next < end; ++next)
      c.submit(stand_in, at_level(put(key(next), "v"), Level::any));
  };
  const auto trickle = [&] {
    for (int i = 0; i < 200; ++i) {
      write(1);
      c.run_for(milliseconds(10));
    }
  };
  c.split({owner}, {stand_in});
  write(5000);
  c.heal_and_see();
  ASSERT_TRUE(c.run_until([&] { return c.hints(stand_in.value()) < 500; }, seconds(30)));
  trickle();
  EXPECT_GT(c.hints(stand_in.value()), 0U);
  EXPECT_EQ(steps_of(c, stand_in, trickle), 0U);
  ASSERT_TRUE(c.run_until([&] { return c.hints(stand_in.value()) == 0; }, seconds(5)));
  EXPECT_EQ(c.contents(owner).size(), static_cast<std::size_t>(next));
}

TEST(ApHints, T28AWriteUnderWayOwesNothingToAnOwnerThatLeft) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}), false);
  ASSERT_EQ(c.call(NodeId(1), put("k", "v"))->outcome, Outcome::done);
  c.take_ownership(NodeId(3));
  c.run_for(seconds(2));
  EXPECT_EQ(c.ap(1).status().pending, 0U);
  EXPECT_EQ(c.hint_rows(1), 0U);
}

}  // namespace
}  // namespace rift::ap
