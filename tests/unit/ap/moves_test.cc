// A partition moves from n1, n2, n3 to other owners.
#include <gtest/gtest.h>

#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

using kit::get;
using kit::nodes_of;
using kit::put;
using topology::Merge;

void hold_pages(RepairingCluster& c) {
  c.set_filter([](NodeId, const Outgoing& message) { return is<wire::PullReply>(message); });
}

TEST(ApMove, BringsEverythingAndLeavesNothingBehind) {
  RepairingCluster c(Merge::lww, 4);
  c.fill(1, 2000, 100);
  c.run_for(purge_time);
  const auto whole = c.contents(1);
  c.begin_move({1, 4, 3});
  EXPECT_EQ(c.ap(4).status().role, ReplicaRole::joining);
  c.finish_move();
  EXPECT_EQ(c.contents(4), whole);
  EXPECT_EQ(c.ap(4).status().role, ReplicaRole::owner);
  int copies = 0;
  c.set_filter([&](NodeId, const Outgoing& message) { return copies += is<wire::Store>(message), false; });
  c.run_for(seconds(3));
  EXPECT_EQ(c.at(2).store().size(env::Table::state_ap), 0U);
  EXPECT_EQ(copies, 0) << "the former owner only offers";
}

TEST(ApMove, AQueuedOneCostsNothingAndLaterBringsEverything) {
  RepairingCluster c(Merge::lww, 4);
  c.change([](topology::Keyspace& k) {
    topology::move_to(k, k.partitions[0], nodes_of({1, 4, 3}));
    k.partitions[0].is_move_queued = true;
  });
  EXPECT_EQ(c.must(1, put("k", "v"), Level::all).receipt.acknowledged_by.size(), 3U);
  c.run_for(seconds(5));
  EXPECT_EQ(c.ap(4).status().role, ReplicaRole::joining);
  EXPECT_TRUE(c.contents(4).empty());
  EXPECT_FALSE(c.may_finish_move());
  c.change([](topology::Keyspace& k) {
    k.partitions[0].is_move_queued = false;
    ++k.partitions[0].placement;
  });
  c.finish_move();
  EXPECT_EQ(c.must(4, get("k")).value, Bytes("v"));
}

TEST(ApMove, T39AJoiningOwnerServesNothingAndProvesNoAbsence) {
  RepairingCluster c(Merge::lww, 6);
  c.split(nodes_of({1, 2, 4, 5, 6}), nodes_of({3}));
  c.must(1, put("k", "v"), Level::majority);
  hold_pages(c);
  c.begin_move({4, 5, 6});
  c.heal();
  c.split(nodes_of({1, 2}), nodes_of({3, 4, 5, 6}));
  EXPECT_EQ(c.call(NodeId(4), get("k"))->code, Code::wrong_node);
  EXPECT_EQ(c.call(NodeId(3), at_level(get("k"), Level::majority))->outcome, Outcome::not_done);
  c.run_for(seconds(5));
  EXPECT_FALSE(c.may_finish_move());
}

TEST(ApMove, ALevelIsMetOnTheOldAndOnTheNewOwners) {
  RepairingCluster c(Merge::lww, 6);
  hold_pages(c);
  c.begin_move({4, 5, 6});
  const Receipt receipt = c.must(1, put("k", "v"), Level::majority).receipt;
  EXPECT_GE(receipt.acknowledged_by.size(), 4U);
  EXPECT_NE(receipt.reached, Level::one);
  c.split(nodes_of({1, 2, 3, 4}), nodes_of({5, 6}), false);
  EXPECT_EQ(c.call(NodeId(1), at_level(put("k", "w"), Level::majority))->outcome, Outcome::unknown);
  c.observe(NodeId(1), nodes_of({1, 2, 3, 4}));
  EXPECT_EQ(c.call(NodeId(1), at_level(put("k", "w"), Level::majority))->code, Code::level_unreachable);
  c.must(1, put("k", "w"), Level::one);
}

TEST(ApMove, T40AFormerOwnerKeepsItsRecordsUntilEveryOwnerHasThemOnDisk) {
  RepairingCluster c(Merge::lww, 4);
  c.split(nodes_of({1, 3, 4}), nodes_of({2}));
  c.must(2, put("lonely", "v"));
  c.begin_move({1, 4, 3});
  c.finish_move();
  c.crash(NodeId(2));
  MUST(c.restart(NodeId(2)));
  c.hold_disk(NodeId(4));
  c.heal_and_see();
  c.run_for(seconds(5));
  EXPECT_EQ(c.contents(2).size(), 1U);
  c.crash(NodeId(4));
  c.release_disk(NodeId(4));
  MUST(c.restart(NodeId(4)));
  c.run_for(seconds(5));
  EXPECT_TRUE(c.contents(2).empty());
  EXPECT_EQ(c.must(4, get("lonely")).value, Bytes("v"));
}

// The former owner may never have met the winner, which is younger than the horizon.
TEST(ApMove, AnOwnerWantsALosingVersionOfAFormerOwnerEvenBelowTheHorizon) {
  RepairingCluster c;
  const Version winner = c.must(1, put("k", "eggs"), Level::all).version;
  c.run_for(purge_time);
  ASSERT_GT(c.counter(1, Counter::horizon_ms), 0U);
  const causal::Stamp loser{.hlc = causal::Hlc(winner.hlc - 1), .dot = {NodeId(2), 1, 1}};
  wire::HintOffer offer{.token = 7, .items = {{.key = Bytes("k"), .stamp = loser}}};
  offer.is_parting = true;
  c.at(1).receive(NodeId(2), env::Lane::data, wire::encode_message(offer));
  const std::vector<Outgoing> sent = c.at(1).take_sent();
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(std::get<wire::HintWant>(MUST(wire::decode<wire::ApMessage>(sent[0].message))).wanted.size(), 1U);
}

TEST(ApMove, T41ACoordinatorWithTheOldMapCountsNoOwnerThatKnowsBetter) {
  RepairingCluster c(Merge::lww, 6);
  const auto old_view = kit::view_of(c.catalog(), NodeId(1), c.nodes());
  c.crash(NodeId(1));
  c.begin_move({4, 5, 6});
  c.finish_move();
  c.must(4, put("read", "new"), Level::majority);
  const topology::Catalog newest = c.catalog();
  MUST(c.restart(NodeId(1)));
  c.at(1).observe(old_view);
  const auto write = c.submit(NodeId(1), at_level(put("written", "v"), Level::majority));
  const auto read = c.submit(NodeId(1), at_level(get("read"), Level::majority));
  c.run_for(milliseconds(500));
  EXPECT_FALSE(c.take_reply(NodeId(1), write));
  EXPECT_FALSE(c.take_reply(NodeId(1), read));
  c.change_catalog(newest);
  c.run_for(milliseconds(500));
  EXPECT_EQ(c.take_reply(NodeId(1), write)->outcome, Outcome::done);
  EXPECT_EQ(c.take_reply(NodeId(1), read)->code, Code::wrong_node);
  EXPECT_EQ(c.must(6, get("written"), Level::majority).value, Bytes("v"));
}

TEST(ApMove, T42WritesDuringABrokenTransferArriveToo) {
  RepairingCluster c(Merge::lww, 4, start_clean);
  c.fill(1, 3000, 100);
  c.run_for(seconds(1));
  c.begin_move({1, 4, 3});
  ASSERT_TRUE(c.run_until([&] { return c.counter(4, Counter::filled_percent) > 30; }));
  c.split(nodes_of({1, 2, 3}), nodes_of({4}));
  c.fill(1, 3000, 100, 'n');
  c.lose_hints(1);
  EXPECT_FALSE(c.may_finish_move());
  c.heal_and_see();
  c.finish_move();
  EXPECT_EQ(c.contents(4), c.contents(1));
}

TEST(ApMove, AnAbortedMoveLeavesTheOwnersWithAllWrites) {
  RepairingCluster c(Merge::counter, 4);
  c.begin_move({1, 4, 3});
  c.must(2, increment(1), Level::all);
  const auto under_way = c.submit(NodeId(2), at_level(increment(1), Level::all));
  c.begin_move({1, 2, 3});
  c.run_for(seconds(3));
  EXPECT_EQ(c.take_reply(NodeId(2), under_way)->outcome, Outcome::done);
  EXPECT_TRUE(c.contents(4).empty());
  EXPECT_EQ(c.must(3, get("k")).value, Bytes("2"));
}

TEST(ApMove, AFormerOwnerHandsOverAtThePaceOfTheThrottle) {
  HandoffThrottle slow(100'000);
  RepairingCluster c(Merge::lww, 4, [&](NodeId node, ap::Options& options) {
    if (node == NodeId(2)) options.repair = &slow;
  });
  c.fill(1, 300, 1000);
  c.begin_move({1, 4, 3});
  c.finish_move();
  c.run_for(seconds(3));
  EXPECT_FALSE(c.contents(2).empty()) << "it reads 300 kB for each of three owners";
  c.run_for(seconds(10));
  EXPECT_TRUE(c.contents(2).empty());
}

// `rift members remove` waits for as long as this count grows.
TEST(ApMove, AHandOverToAFullOwnerShowsNoProgressUntilItHasSpace) {
  RepairingCluster c(Merge::lww, 4);
  c.fill(1, 100, 100);
  c.split(nodes_of({1, 3, 4}), nodes_of({2}));
  c.must(2, put("lonely", "v"));
  c.begin_move({1, 4, 3});
  c.finish_move();
  c.at(3).store().set_pressure(env::Pressure::disk_full);
  c.heal_and_see();
  c.run_for(seconds(5));
  const std::uint64_t delivered = c.counter(2, Counter::hints_delivered);
  EXPECT_GE(delivered, 2 * 101U) << "n1 and n4 have taken every key";
  c.run_for(seconds(30));
  EXPECT_FALSE(c.contents(2).empty());
  EXPECT_EQ(c.counter(2, Counter::hints_delivered), delivered);
  c.at(3).store().set_pressure(env::Pressure::none);
  c.run_for(seconds(10));
  EXPECT_TRUE(c.contents(2).empty());
  EXPECT_EQ(c.must(3, get("lonely")).value, Bytes("v"));
}

TEST(ApMove, TheThrottleSetsThePace) {
  HandoffThrottle slow(100'000);
  RepairingCluster c(Merge::lww, 4, [&](NodeId node, ap::Options& options) {
    if (node == NodeId(4)) options.repair = &slow;
  });
  c.fill(1, 1000, 1000);
  const Time begun = c.now();
  c.begin_move({1, 4, 3});
  c.finish_move();
  EXPECT_NEAR(to_seconds(c.now() - begun), 20, 2) << "a key counts its 1,000 bytes and 1 KiB";
}

TEST(ApMove, OneOfTwoOwnersIsEnoughAsASource) {
  RepairingCluster c(Merge::lww, 4);
  c.change([](topology::Keyspace& k) {
    topology::move_to(k, k.partitions[0], nodes_of({1, 2}));
    k.copies = 2;
  });
  c.finish_move();
  c.must(2, put("k", "v"), Level::majority);
  c.run_for(purge_time);
  c.split(nodes_of({1, 3, 4}), nodes_of({2}));
  c.begin_move({1, 4});
  c.finish_move();
  EXPECT_EQ(c.must(4, get("k"), Level::majority).value, Bytes("v"));
}

}  // namespace
}  // namespace rift::ap
