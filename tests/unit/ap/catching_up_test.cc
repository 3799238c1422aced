// An owner with an empty disk, or one that has lost durable records, does not count for quorums
// until the others have sent it what they hold.
#include "ap/repair/resync.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

using kit::get;
using kit::nodes_of;
using kit::put;

// Owners that lose their disks. hold() suppresses the hint offers of some nodes.
struct Forgetful : testing::Test {
  Forgetful() : c(3, 1, [this](NodeId node, Options& options) { options.recovering = forgets.contains(node); }) {}

  // Makes an acknowledged majority write that only n1 and n2 hold.
  void write_without_n3() {
    c.call(NodeId(1), at_level(put("old", "v"), Level::all));
    c.split(nodes_of({1, 2}), nodes_of({3}));
    ASSERT_EQ(c.call(NodeId(1), at_level(put("k", "v"), Level::majority))->outcome, Outcome::done);
    c.run_for(seconds(2));
    ASSERT_FALSE(c.contents(3).contains("k"));
  }
  void lose_disk(std::uint32_t n, bool another_disk = true) {
    c.crash(NodeId(n));
    env::WriteBatch lost;
    for (const env::Table table : {env::Table::meta, env::Table::state_ap, env::Table::hint, env::Table::ledger})
      lost.erase_range(table, std::string_view("\0", 1), "\xff");
    MUST(c.at(n).store().apply(lost));
    if (another_disk) forgets.insert(NodeId(n));
    ASSERT_TRUE(c.restart(NodeId(n)));
    forgets.clear();
  }
  void hold(const std::vector<NodeId>& from) {
    c.set_filter([from](NodeId sender, const Outgoing& message) {
      return is<wire::HintOffer>(message) && std::find(from.begin(), from.end(), sender) != from.end();
    });
  }
  ReplicaRole role(std::uint32_t n) { return c.ap(n).status().role; }
  std::optional<Response> read(std::uint32_t n, Level level) {
    return c.call(NodeId(n), kit::with_budget(at_level(get("k"), level), milliseconds(900)));
  }

  std::set<NodeId> forgets;
  ApCluster c;
};
using ApCatchingUp = Forgetful;

// n1 has lost the write, n3 never had it, and n2 is unreachable. If n1 counted, n1 and n3 would be
// a majority that reports the key as absent.
TEST_F(ApCatchingUp, T39AnEmptyOwnerProvesNoAbsence) {
  write_without_n3();
  hold(nodes_of({2, 3}));
  lose_disk(1);
  c.heal_and_see();
  c.cut_both(NodeId(2), NodeId(1));
  c.cut_both(NodeId(2), NodeId(3));
  for (const std::uint32_t n : {1U, 3U}) {
    const auto reply = read(n, Level::majority);
    ASSERT_TRUE(reply);
    EXPECT_EQ(reply->outcome, Outcome::not_done) << "an acknowledged write would be unseen, at n" << n;
  }
  c.set_filter({});
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(10)));
  c.run_for(seconds(5));
  EXPECT_EQ(role(1), ReplicaRole::owner);
  c.cut_both(NodeId(2), NodeId(1));
  c.cut_both(NodeId(2), NodeId(3));
  EXPECT_EQ(read(3, Level::majority)->value, Bytes("v")) << "it counts again, and holds the write";
}

TEST_F(ApCatchingUp, T39ItIsOverWhenEveryOtherOwnerIsThrough) {
  write_without_n3();
  hold(nodes_of({3}));
  lose_disk(1);
  c.heal_and_see();
  c.run_for(seconds(10));
  ASSERT_TRUE(c.contents(1).contains("k")) << "n2 has brought it";
  EXPECT_EQ(role(1), ReplicaRole::catching_up) << "n3 may hold more";
  EXPECT_THAT(c.ap(1).status().last_change, testing::HasSubstr("n3"));
  EXPECT_THAT(c.ap(1).status().last_change, testing::Not(testing::HasSubstr("n2")));
  c.set_filter({});
  c.run_for(seconds(5));
  EXPECT_EQ(role(1), ReplicaRole::owner);
  EXPECT_EQ(c.ap(1).status().last_change, "");
}

TEST_F(ApCatchingUp, T39ALevelThatCannotBeMetWithoutItIsRefusedAtOnceAndByName) {
  write_without_n3();
  hold(nodes_of({2, 3}));
  lose_disk(1);
  c.heal_and_see();
  const Time before = c.now();
  for (const std::uint32_t n : {1U, 2U, 3U}) {
    const auto reply = read(n, Level::all);
    EXPECT_EQ(reply->code, Code::level_unreachable) << n;
    EXPECT_THAT(reply->why, testing::HasSubstr("n1 lost data of k/0"));
    EXPECT_EQ(read(n, Level::majority)->value, Bytes("v")) << "n2 and n3 are a majority";
  }
  EXPECT_LT(c.now() - before, milliseconds(100));
}

TEST_F(ApCatchingUp, T39WhatItTakesIsDurableAndCountsForWrites) {
  hold(nodes_of({2, 3}));
  lose_disk(1);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  ASSERT_EQ(role(1), ReplicaRole::catching_up);
  EXPECT_EQ(c.call(NodeId(2), at_level(put("k", "v"), Level::majority))->outcome, Outcome::done);
  EXPECT_EQ(c.call(NodeId(1), at_level(put("k", "w"), Level::majority))->outcome, Outcome::done);
  c.heal_and_see();
  EXPECT_EQ(read(3, Level::majority)->value, Bytes("w")) << "a version of its own is heard";
}

// Only n1 has the newer version. It does not count for the quorum, but the read must still return
// the version that it reports.
TEST_F(ApCatchingUp, T39WhatItHoldsIsHeard) {
  hold(nodes_of({1, 2, 3}));
  lose_disk(1);
  c.split(nodes_of({1}), nodes_of({2, 3}));
  ASSERT_EQ(c.call(NodeId(1), put("k", "alone"))->outcome, Outcome::done);
  c.heal_and_see();
  c.set_delay(NodeId(2), NodeId(3), milliseconds(20));
  const auto reply = read(3, Level::majority);
  EXPECT_EQ(reply->value, Bytes("alone"));
  EXPECT_EQ(reply->receipt.read_path, ReadPath::quorum_repaired);
}

TEST_F(ApCatchingUp, T18AtOneItAsksTheOthers) {
  write_without_n3();
  hold(nodes_of({2, 3}));
  lose_disk(1);
  c.heal_and_see();
  c.set_delay(NodeId(3), NodeId(1), milliseconds(5));
  const auto reply = read(1, Level::one);
  EXPECT_EQ(reply->value, Bytes("v"));
  EXPECT_FALSE(reply->receipt.degraded);
  EXPECT_EQ(reply->receipt.acknowledged_by, nodes_of({2}));
  EXPECT_EQ(reply->receipt.read_path, ReadPath::quorum);
}

TEST_F(ApCatchingUp, T18AtOneItWaitsForOwnersThatAreFarAway) {
  write_without_n3();
  hold(nodes_of({2, 3}));
  lose_disk(1);
  c.heal_and_see();
  c.set_delay(NodeId(2), NodeId(1), milliseconds(250));
  c.set_delay(NodeId(3), NodeId(1), milliseconds(400));  // n3 never had the key
  const auto reply = c.call(NodeId(1), at_level(get("k"), Level::one));
  EXPECT_EQ(reply->value, Bytes("v"));
  EXPECT_FALSE(reply->receipt.degraded);
}

TEST_F(ApCatchingUp, T18AtOneAndAloneItAnswersWhatItHasAndSaysSo) {
  write_without_n3();
  hold(nodes_of({2, 3}));
  lose_disk(1);
  ASSERT_EQ(c.call(NodeId(1), put("mine", "v"))->outcome, Outcome::done);
  c.split(nodes_of({1}), nodes_of({2, 3}));
  const Time before = c.now();
  const auto absent = read(1, Level::one);
  EXPECT_LT(c.now() - before, milliseconds(50)) << "there is nobody to wait for";
  EXPECT_EQ(absent->outcome, Outcome::done);
  EXPECT_FALSE(absent->found);
  EXPECT_TRUE(absent->receipt.degraded);
  EXPECT_EQ(absent->receipt.acknowledged_by, nodes_of({1}));
  EXPECT_EQ(c.call(NodeId(1), get("mine"))->value, Bytes("v"));
  // n1 believes that the others are reachable, but they do not answer.
  c.observe(NodeId(1), c.nodes());
  const Time asked = c.now();
  const auto waited = c.call(NodeId(1), kit::with_budget(get("mine"), seconds(2)));
  EXPECT_EQ(waited->value, Bytes("v"));
  EXPECT_TRUE(waited->receipt.degraded);
  EXPECT_LT(c.now() - asked, milliseconds(1500)) << "the answer needs time to reach the client";
}

// Two of three owners have lost their disks. Each may hold what the other lacks, so neither may
// wait until the other counts again.
TEST_F(ApCatchingUp, T39TwoThatHaveLostTheirDisksCatchUpFromEachOtherAndTheThird) {
  write_without_n3();
  hold(nodes_of({1, 2, 3}));
  lose_disk(1);
  c.heal_and_see();
  lose_disk(3);
  EXPECT_EQ(read(2, Level::majority)->code, Code::level_unreachable);
  const auto newest = read(3, Level::one);
  EXPECT_EQ(newest->value, Bytes("v"));
  EXPECT_EQ(newest->receipt.acknowledged_by, nodes_of({2}));
  c.set_filter({});
  ASSERT_TRUE(c.rest_within(seconds(10)));
  c.run_for(seconds(5));
  for (const std::uint32_t n : {1U, 2U, 3U}) {
    EXPECT_EQ(role(n), ReplicaRole::owner);
    EXPECT_EQ(read(n, Level::all)->value, Bytes("v"));
  }
}

TEST_F(ApCatchingUp, T39StopsOfBothSidesDoNotEndIt) {
  write_without_n3();
  hold(nodes_of({2, 3}));
  lose_disk(1);
  c.heal_and_see();
  c.run_for(seconds(1));
  hold(nodes_of({3}));
  c.run_for(seconds(5));  // n2 has finished, and n3 has the request for a resync on its disk
  for (const std::uint32_t n : {1U, 3U}) {
    c.crash(NodeId(n));
    ASSERT_TRUE(c.restart(NodeId(n)));
    c.run_for(seconds(3));
    ASSERT_EQ(role(1), ReplicaRole::catching_up) << n;
    EXPECT_THAT(c.ap(1).status().last_change, testing::Not(testing::HasSubstr("n2"))) << "that is not asked for twice";
  }
  c.set_filter({});
  c.run_for(seconds(5));
  EXPECT_EQ(role(1), ReplicaRole::owner);
  c.crash(NodeId(1));
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_EQ(role(1), ReplicaRole::owner) << "that is kept as well";
}

TEST_F(ApCatchingUp, T39ALostWordOfTheEndIsSaidAgain) {
  int lost = 8;
  c.set_filter([&](NodeId, const Outgoing& message) { return is<wire::ResyncDone>(message) && lost-- > 0; });
  lose_disk(1);
  c.run_for(seconds(4));
  EXPECT_EQ(role(1), ReplicaRole::catching_up);
  c.run_for(seconds(10));
  EXPECT_LE(lost, 0);
  EXPECT_EQ(role(1), ReplicaRole::owner);
}

// The late end of a resync that an earlier incarnation requested proves nothing about what has been
// lost since.
TEST_F(ApCatchingUp, T39TheEndOfAnEarlierDebtIsNone) {
  std::optional<wire::ResyncDone> late;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    if (from == NodeId(3) && is<wire::ResyncDone>(message)) {
      late = std::get<wire::ResyncDone>(MUST(wire::decode<wire::ApMessage>(message.message)));
      return true;
    }
    return false;
  });
  lose_disk(1);
  c.run_for(seconds(4));
  ASSERT_TRUE(late);
  hold(nodes_of({2, 3}));
  lose_disk(1);
  for (const std::uint32_t from : {2U, 3U}) c.at(1).receive(NodeId(from), env::Lane::data, wire::encode_message(*late));
  EXPECT_EQ(role(1), ReplicaRole::catching_up);
}

TEST_F(ApCatchingUp, T28AnOwnerThatLeftIsAwaitedNoMore) {
  c.call(NodeId(3), at_level(put("k", "v"), Level::all));
  hold(nodes_of({3}));
  lose_disk(1);
  c.run_for(seconds(5));
  ASSERT_EQ(role(1), ReplicaRole::catching_up);
  c.take_ownership(NodeId(3));
  EXPECT_EQ(role(1), ReplicaRole::owner);
}

// An unclean stop on a sound disk loses nothing that was acknowledged, so the owner goes on
// counting.
TEST_F(ApCatchingUp, AnUncleanStopOnASoundDiskIsNone) {
  hold(nodes_of({2, 3}));
  c.crash(NodeId(1));
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_EQ(role(1), ReplicaRole::owner);
  EXPECT_EQ(read(1, Level::all)->outcome, Outcome::done);
}

// Until then, no other node's status shows that n1 may lack writes.
TEST_F(ApCatchingUp, AnOwnerReportsItsRequestAfterAnUncleanStopUntilItIsConfirmed) {
  const auto asks = [&](std::uint32_t owner) { return c.ap(1).status().counters.asks_for_resync(NodeId(owner)); };
  c.set_filter([](NodeId sender, const Outgoing&) { return sender == NodeId(2); });
  c.crash(NodeId(1));
  ASSERT_TRUE(c.restart(NodeId(1)));
  c.run_for(seconds(1));
  EXPECT_TRUE(asks(2));
  EXPECT_FALSE(asks(3));
  c.set_filter({});
  c.run_for(seconds(10));
  EXPECT_FALSE(asks(2));
}

// A read may bring back one of the owner's own writes. The hints for that write were lost with the
// disk, so the owner must create them again.
TEST_F(ApCatchingUp, AWriteThatAReadBringsBackIsOwedToTheOthers) {
  write_without_n3();
  hold(nodes_of({2}));
  lose_disk(1);
  c.heal_and_see();
  c.run_for(seconds(3));
  ASSERT_FALSE(c.contents(1).contains("k"));
  ASSERT_EQ(c.hints(1), 0U) << "nothing was owed by an empty store";
  c.set_delay(NodeId(3), NodeId(1), milliseconds(5));
  ASSERT_EQ(read(1, Level::one)->value, Bytes("v"));
  c.set_filter({});
  c.run_for(seconds(5));
  EXPECT_TRUE(c.contents(3).contains("k"));
}

// n3 repairs n1 with a version that is not yet on n3's own disk, and loses power. n1 must then have
// a hint for n3.
TEST_F(ApCatchingUp, WhoRepairsWithWhatIsNotOnItsDiskIsOwedItToo) {
  write_without_n3();
  hold(nodes_of({2, 3}));
  lose_disk(1);
  ASSERT_EQ(c.call(NodeId(3), put("later", "v"))->outcome, Outcome::done);
  c.run_for(seconds(3));  // the low-water stamp of n3 is above the write that it lacks
  c.heal_and_see();
  c.run_for(seconds(3));
  ASSERT_EQ(c.hints(1), 0U) << "nothing is owed by an empty store";
  c.hold_disk(NodeId(3));
  c.submit(NodeId(3), at_level(get("k"), Level::majority));
  ASSERT_TRUE(c.run_until([&] { return c.contents(1).contains("k"); }, seconds(1)));
  c.run_for(milliseconds(20));
  c.crash(NodeId(3), kit::TurnHarness::Crash::power_loss);
  c.release_disk(NodeId(3));
  ASSERT_FALSE(c.contents(3).contains("k"));
  ASSERT_TRUE(c.restart(NodeId(3)));
  c.set_filter({});
  c.run_for(seconds(10));
  EXPECT_TRUE(c.contents(3).contains("k"));
}

// n1 knows the newest version, but its value does not arrive. n1 answers from its own copy alone,
// and must not name the owner of the newer version as a witness of the absence.
TEST_F(ApCatchingUp, T18AValueThatDoesNotComeIsNoAbsenceInItsOwnersName) {
  write_without_n3();
  lose_disk(1);
  c.set_filter(
      [](NodeId, const Outgoing& message) { return is<wire::HintOffer>(message) || is<wire::FetchReply>(message); });
  c.heal_and_see();
  const auto reply = read(1, Level::one);
  ASSERT_TRUE(reply);
  EXPECT_FALSE(reply->found);
  EXPECT_TRUE(reply->receipt.degraded);
  EXPECT_EQ(reply->receipt.acknowledged_by, nodes_of({1}));
  EXPECT_NE(reply->why, "");
}

}  // namespace
}  // namespace rift::ap
