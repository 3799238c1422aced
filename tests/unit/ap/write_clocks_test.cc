// The timestamps of writes under clocks that are skewed or set back, and across restarts.
#include "ap/write/writes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/ap/ap_cluster.h"

namespace rift::ap {
namespace {

using kit::del;
using kit::get;
using kit::nodes_of;
using kit::put;

topology::ClockSkew skew_of(milliseconds ahead) { return {.ahead = ahead, .of = nodes_of({2, 3})}; }

TEST(ApWrites, T02ASkewedNodeStampsNoWrites) {
  for (const milliseconds ahead : {milliseconds(5'000), milliseconds(-5'000)}) {
    ApCluster c;
    ASSERT_EQ(c.call(NodeId(2), at_level(put("k", "right"), Level::all))->outcome, Outcome::done);
    c.set_wall_offset(NodeId(1), ahead);
    c.observe_skew(NodeId(1), skew_of(ahead));
    for (const Level level : {Level::one, Level::majority, Level::all}) {
      for (const Request& request : {put("k", "wrong"), del("k")}) {
        const auto refused = c.call(NodeId(1), at_level(request, level));
        ASSERT_TRUE(refused);
        EXPECT_EQ(refused->code, Code::clock_skewed);
        EXPECT_EQ(refused->outcome, Outcome::not_done);
        EXPECT_NE(refused->why.find(ahead.count() > 0 ? "5.000 s ahead of n2, n3" : "5.000 s behind n2, n3"),
                  std::string::npos)
            << refused->why;
        EXPECT_NE(refused->hint.find("another node"), std::string::npos) << refused->hint;
      }
    }
    ASSERT_TRUE(c.rest_within(seconds(2)));
    for (std::uint32_t n = 1; n <= 3; ++n) EXPECT_EQ(c.contents(n).at("k").payload, Bytes("right")) << n;
  }
}

// A node with a skewed clock stamps no writes, but it still accepts copies, counts for quorums and
// answers reads.
TEST(ApWrites, T02ASkewedNodeServesReadsAndTakesCopies) {
  ApCluster c;
  c.set_wall_offset(NodeId(1), seconds(5));
  c.observe_skew(NodeId(1), skew_of(seconds(5)));
  EXPECT_EQ(c.call(NodeId(2), at_level(put("k", "v"), Level::all))->outcome, Outcome::done);
  for (const Level level : {Level::one, Level::majority, Level::all})
    EXPECT_EQ(c.call(NodeId(1), at_level(get("k"), level))->value, Bytes("v")) << to_string(level);
}

// To a node whose clock is slow, the copies of the others seem to come from the far future. It
// refuses them as writes and gets them later as hints.
TEST(ApWrites, T02ASlowNodeGetsItsCopiesByHints) {
  ApCluster c;
  c.set_wall_offset(NodeId(1), -seconds(5));
  c.observe_skew(NodeId(1), skew_of(-seconds(5)));
  EXPECT_EQ(c.call(NodeId(2), at_level(put("k", "v"), Level::majority))->outcome, Outcome::done);
  EXPECT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(1).at("k").payload, Bytes("v"));
}

TEST(ApWrites, T02ANodeWhoseClockIsSetRightStampsAgain) {
  ApCluster c;
  c.observe_skew(NodeId(1), skew_of(seconds(5)));
  EXPECT_EQ(c.call(NodeId(1), put("k", "v"))->code, Code::clock_skewed);
  c.observe_skew(NodeId(1), std::nullopt);
  EXPECT_EQ(c.call(NodeId(1), put("k", "v"))->outcome, Outcome::done);
}

// n1 is fast and does not know it yet. Above ONE its write misses the level, which reveals the
// skew. At ONE the write succeeds and supersedes the writes of the others until their clocks have
// reached its stamp. That is why a node that knows its skew stops stamping.
TEST(ApWrites, T02WhatASkewedNodeStampedBeforeItKnewDragsNoClockAlong) {
  ApCluster c;
  c.set_wall_offset(NodeId(1), seconds(5));
  const auto majority = c.call(NodeId(1), at_level(put("k", "fast"), Level::majority));
  EXPECT_EQ(majority->code, Code::level_missed);
  EXPECT_EQ(majority->outcome, Outcome::unknown);
  EXPECT_EQ(c.counter(2, Counter::clock_skew_refused), 1U);
  EXPECT_LT(c.stamper(NodeId(2)).latest().wall(), c.at(2).now().wall + seconds(1)) << "nobody's clock is dragged along";
  EXPECT_EQ(c.call(NodeId(1), put("k", "fast again"))->outcome, Outcome::done);
  // Owners accept hints with any stamp: if they refused them, their copies would differ for ever.
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).at("k").payload, Bytes("fast again"));
}

// After a fast clock is corrected, the node's earlier stamps are still ahead of the other clocks.
// It must refuse writes until the clocks have reached them, or its new stamps would be ahead too.
TEST(ApWrites, T02ANodeWhoseClockWasSetBackStampsNothingAheadOfTheOthers) {
  ApCluster c;
  c.set_wall_offset(NodeId(1), seconds(60));
  ASSERT_EQ(c.call(NodeId(1), put("k", "fast"))->outcome, Outcome::done);
  c.set_wall_offset(NodeId(1), seconds(0));
  const auto refused = c.call(NodeId(1), put("other", "v"));
  EXPECT_EQ(refused->code, Code::clock_skewed);
  EXPECT_EQ(refused->outcome, Outcome::not_done);
  EXPECT_THAT(refused->why, testing::HasSubstr("set back"));
  EXPECT_EQ(c.call(NodeId(1), get("k"))->value, Bytes("fast"));
  c.run_for(seconds(60));
  EXPECT_EQ(c.call(NodeId(1), put("other", "v"))->outcome, Outcome::done);
}

// All clocks are set back by an hour together. Later writes must still win, and the owners must
// accept each other's copies.
TEST(ApWrites, T02ClocksThatWereSetBackAlikeStopNoWriteAndHideNone) {
  ApCluster c;
  ASSERT_EQ(c.call(NodeId(1), at_level(put("k", "before"), Level::all))->outcome, Outcome::done);
  c.set_clocks_back(-std::chrono::hours(1));
  for (const NodeId node : c.nodes()) {
    c.run_for(milliseconds(10));
    const std::string value = "after, by " + to_string(node);
    const auto written = c.call(node, at_level(put("k", value), Level::all));
    ASSERT_EQ(written->outcome, Outcome::done) << written->why;
    EXPECT_FALSE(written->receipt.superseded);
    for (std::uint32_t n = 1; n <= 3; ++n) EXPECT_EQ(c.contents(n).at("k").payload, Bytes(value)) << n;
  }
}

// A single owner may continue from its own far-future stamps, because there are no writes of others
// that they could hide.
TEST(ApWrites, T02ALoneOwnerWhoseClockWasSetBackGoesOn) {
  ApCluster c(1);
  c.set_wall_offset(NodeId(1), seconds(60));
  ASSERT_EQ(c.call(NodeId(1), put("k", "fast"))->outcome, Outcome::done);
  c.set_wall_offset(NodeId(1), seconds(0));
  EXPECT_EQ(c.call(NodeId(1), put("k", "v"))->outcome, Outcome::done);
}

TEST(ApWrites, T02ASlowClocksWriteIsReportedSuperseded) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}), false);
  c.set_wall_offset(NodeId(1), -seconds(5));
  c.call(NodeId(2), put("k", "newer stamp"));
  c.run_for(milliseconds(20));
  c.heal();
  const auto late = c.call(NodeId(1), at_level(put("k", "older stamp"), Level::majority));
  EXPECT_EQ(late->outcome, Outcome::done);
  EXPECT_TRUE(late->receipt.superseded);
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(1).at("k").payload, Bytes("newer stamp"));
}

TEST(ApWrites, T03AKeyWithAFarFutureVersionStaysWritableAndDeletable) {
  ApCluster c;
  causal::Envelope poison{.kind = causal::Kind::value, .stamp = {}, .payload = "poison"};
  poison.stamp.hlc = causal::Hlc::from_wall(c.at(1).now().wall + std::chrono::hours(24));
  poison.stamp.dot = {.node = NodeId(3), .incarnation = 1, .sequence = 1};
  for (std::uint32_t n = 1; n <= 3; ++n) {
    c.at(n).store().poke(env::Table::state_ap, wire::ap_data_key(c.partition(), Generation(1), "k"),
                         wire::encode(poison));
  }
  const auto reply = c.call(NodeId(1), at_level(put("k", "cured"), Level::all));
  EXPECT_EQ(reply->outcome, Outcome::done) << reply->why;
  EXPECT_GT(reply->version.hlc, poison.stamp.hlc.bits());
  EXPECT_EQ(c.call(NodeId(2), at_level(del("k"), Level::all))->outcome, Outcome::done);
  EXPECT_FALSE(c.call(NodeId(3), at_level(get("k"), Level::all))->found);
  EXPECT_LT(c.stamper(NodeId(1)).latest().wall(), c.at(1).now().wall + seconds(1));
}

// The key has the largest stamp that owners accept from each other. A write above it would be
// stored here and dropped by all others.
TEST(ApWrites, T03AKeyWithoutRoomAboveItsVersionIsNotWritten) {
  ApCluster c;
  causal::Envelope last{.kind = causal::Kind::value, .stamp = {}, .payload = "last"};
  last.stamp.hlc = causal::Hlc::from_wall(WallTime(milliseconds(16'725'225'600'000)));
  last.stamp.dot = {.node = NodeId(3), .incarnation = 1, .sequence = 1};
  c.at(2).receive(
      NodeId(3), env::Lane::data,
      wire::encode_message(wire::Store{.token = 1, .reason = wire::StoreReason::repair, .key = "k", .envelope = last}));
  ASSERT_EQ(c.contents(2).size(), 1U) << "taken from a peer";
  const auto reply = c.call(NodeId(2), put("k", "above"));
  EXPECT_EQ(reply->code, Code::invalid);
  EXPECT_EQ(reply->outcome, Outcome::not_done);
  EXPECT_EQ(c.contents(2).at("k").payload, Bytes("last"));
  EXPECT_EQ(c.call(NodeId(2), put("other", "v"))->outcome, Outcome::done);
}

TEST(ApWrites, T06NoStampLeavesBeforeTheCeilingAboveItIsOnDisk) {
  ApCluster c;
  c.hold_disk(NodeId(1));
  c.submit(NodeId(1), put("k", "v"));
  c.run_for(milliseconds(100));
  EXPECT_TRUE(c.contents(2).empty()) << "the first stamp of this life is above any durable ceiling";
  c.release_disk(NodeId(1));
  c.run_for(milliseconds(10));
  EXPECT_EQ(c.contents(2).size(), 1U);
  c.hold_disk(NodeId(1));
  c.submit(NodeId(1), put("l", "v"));
  c.run_for(milliseconds(10));
  EXPECT_EQ(c.contents(2).size(), 2U) << "from then on copies overtake the disk";
}

TEST(ApWrites, T06StampsRiseOverARestartWithAClockSetBack) {
  ApCluster c(1);
  const auto before = c.call(NodeId(1), put("k", "1"))->version.hlc;
  c.crash(NodeId(1));
  c.set_wall_offset(NodeId(1), -std::chrono::hours(1));
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_GT(c.call(NodeId(1), put("other", "2"))->version.hlc, before);
}

TEST(ApWrites, T09ARestartedNodeNamesItsWritesAnew) {
  ApCluster c(1);
  const auto first = c.call(NodeId(1), put("k", "1"))->version;
  c.crash(NodeId(1));
  ASSERT_TRUE(c.restart(NodeId(1)));
  const auto second = c.call(NodeId(1), put("k", "2"))->version;
  EXPECT_EQ(second.dot_sequence, first.dot_sequence);
  EXPECT_GT(second.dot_incarnation, first.dot_incarnation);
}

}  // namespace
}  // namespace rift::ap
