// Time to live in ap keyspaces: the version carries its expiry time, and every owner applies that
// time when it reads.
#include <gtest/gtest.h>

#include "tests/unit/ap/ap_cluster.h"

namespace rift::ap {
namespace {

using kit::get;
using kit::nodes_of;
using kit::put;

Request put_for(const std::string& key, const std::string& value, Duration ttl) {
  Request request = put(key, value);
  request.operands = Operands{.ttl = ttl};
  return request;
}

TEST(ApExpiry, AValueIsThereUntilItsTimeHasPassedAndAbsentFromThenOn) {
  ApCluster c;
  const auto written = c.call(NodeId(1), at_level(put_for("k", "v", seconds(10)), Level::all));
  ASSERT_EQ(written->outcome, Outcome::done);
  c.run_for(milliseconds(9900));
  for (const NodeId node : c.nodes()) {
    for (const Level level : {Level::one, Level::majority, Level::all}) {
      EXPECT_EQ(c.call(node, at_level(get("k"), level))->value, Bytes("v"));
    }
  }
  c.run_for(milliseconds(200));
  for (const NodeId node : c.nodes()) {
    for (const Level level : {Level::one, Level::majority, Level::all}) {
      const auto gone = c.call(node, at_level(get("k"), level));
      EXPECT_EQ(gone->outcome, Outcome::done);
      EXPECT_FALSE(gone->found);
      EXPECT_TRUE(gone->value.empty());
      EXPECT_EQ(gone->version, written->version) << "a write that comes later stands above it";
    }
  }
}

TEST(ApExpiry, ALaterWriteWithoutOneStays) {
  ApCluster c;
  c.call(NodeId(1), put_for("k", "v", seconds(10)));
  c.call(NodeId(1), put("k", "stays"));
  c.run_for(seconds(20));
  EXPECT_EQ(c.call(NodeId(1), get("k"))->value, Bytes("stays"));
}

TEST(ApExpiry, AnOwnerThatWasAwayGetsTheSameEnd) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.call(NodeId(1), put_for("long", "v", seconds(60)));
  c.call(NodeId(1), put_for("short", "v", seconds(2)));
  c.run_for(seconds(30));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.call(NodeId(3), get("long"))->value, Bytes("v"));
  EXPECT_FALSE(c.call(NodeId(3), get("short"))->found);
  c.run_for(seconds(31));
  EXPECT_FALSE(c.call(NodeId(3), get("long"))->found);
}

TEST(ApExpiry, AValueThatHasEndedStillLosesAndWinsByItsStamp) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.call(NodeId(2), put("k", "older"));
  c.run_for(milliseconds(10));
  c.call(NodeId(1), put_for("k", "newer", seconds(1)));
  c.run_for(seconds(5));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_FALSE(c.call(NodeId(2), get("k"))->found) << "what it overwrote does not come back";
}

// The node's clock is a minute fast. Once the node knows the skew it corrects for it, so the value
// does not expire a minute early.
TEST(ApExpiry, T02AClockThatIsKnownToBeOffEndsNothingEarly) {
  ApCluster c;
  c.call(NodeId(1), at_level(put_for("k", "v", seconds(30)), Level::all));
  c.set_wall_offset(NodeId(3), seconds(60));
  c.run_for(milliseconds(10));
  EXPECT_FALSE(c.call(NodeId(3), get("k"))->found);
  c.observe_skew(NodeId(3), topology::ClockSkew{.ahead = seconds(60), .of = {NodeId(1), NodeId(2)}});
  EXPECT_EQ(c.call(NodeId(3), get("k"))->value, Bytes("v"));
  c.run_for(seconds(31));
  EXPECT_FALSE(c.call(NodeId(3), get("k"))->found);
}

// Until the clocks have caught up with the time for stamps, that time runs a tenth slower.
TEST(ApExpiry, ClocksThatAreSetBackEndNothingEarlyAndProlongItByATenth) {
  ApCluster c;
  c.call(NodeId(1), at_level(put_for("k", "v", seconds(30)), Level::all));
  c.set_clocks_back(-std::chrono::hours(1));
  c.run_for(seconds(30));
  EXPECT_EQ(c.call(NodeId(2), get("k"))->value, Bytes("v"));
  c.run_for(milliseconds(3500));
  EXPECT_FALSE(c.call(NodeId(2), get("k"))->found);
}

// A wrong time server moves all clocks a day ahead for one second. The time for stamps stays ahead
// for days, and keys must still expire when they are due.
TEST(ApExpiry, T66ALeapThatIsSetRightEndsNothingEarlyAndRevivesNothing) {
  ApCluster c;
  c.call(NodeId(1), at_level(put_for("hours", "v", std::chrono::hours(2)), Level::all));
  c.set_wall_offsets(std::chrono::hours(24));
  c.run_for(seconds(1));
  c.set_clocks_back(milliseconds(0));
  EXPECT_EQ(c.call(NodeId(2), get("hours"))->value, Bytes("v"));
  c.call(NodeId(1), at_level(put_for("brief", "v", seconds(10)), Level::all));
  c.run_for(seconds(9));
  EXPECT_EQ(c.call(NodeId(2), get("brief"))->value, Bytes("v"));
  c.run_for(seconds(3));
  EXPECT_FALSE(c.call(NodeId(2), get("brief"))->found) << "it was stamped by the time that is ahead, and ends by it";
  c.run_for(std::chrono::hours(2));
  EXPECT_FALSE(c.call(NodeId(2), get("hours"))->found);
  c.run_for(std::chrono::hours(22) - seconds(10));  // the clocks reach the stamp of "brief"
  EXPECT_FALSE(c.call(NodeId(2), get("brief"))->found) << "what has ended stays absent";
}

// The write gets a stamp above the far-future one of the key, but its expiry counts from the real
// time of the write.
TEST(ApExpiry, T03AWriteAboveAFarFutureStampEndsInTime) {
  ApCluster c;
  c.set_wall_offset(NodeId(1), std::chrono::hours(24));
  ASSERT_EQ(c.call(NodeId(1), put("k", "far"))->outcome, Outcome::done);
  ASSERT_TRUE(c.rest_within(seconds(5)));
  ASSERT_EQ(c.contents(2).at("k").payload, Bytes("far"));
  ASSERT_EQ(c.call(NodeId(2), put_for("k", "short", seconds(10)))->outcome, Outcome::done);
  c.run_for(seconds(9));
  EXPECT_EQ(c.call(NodeId(2), get("k"))->value, Bytes("short"));
  c.run_for(seconds(2));
  EXPECT_FALSE(c.call(NodeId(2), get("k"))->found);
}

// The only owner continues from its own far-future stamp, because there are no other owners whose
// writes it could hide. The expiry must not count from that stamp.
TEST(ApExpiry, T03AWriteOfAnOwnerWhoseOwnClockRanAheadEndsInTime) {
  ApCluster c(1);
  c.set_wall_offset(NodeId(1), std::chrono::hours(1));
  ASSERT_EQ(c.call(NodeId(1), put("other", "far"))->outcome, Outcome::done);
  c.set_wall_offset(NodeId(1), milliseconds(0));
  ASSERT_EQ(c.call(NodeId(1), put_for("k", "short", seconds(10)))->outcome, Outcome::done);
  c.run_for(seconds(9));
  EXPECT_EQ(c.call(NodeId(1), get("k"))->value, Bytes("short"));
  c.run_for(seconds(2));
  EXPECT_FALSE(c.call(NodeId(1), get("k"))->found);
}

void usual_tuning(NodeId, ap::Options& options) { options.tuning = {}; }

TEST(ApExpiry, LargeValuesBecomeTombstonesLongBeforeThePurge) {
  for (const std::uint32_t nodes : {1U, 3U}) {
    ApCluster c(nodes, 1, usual_tuning);
    c.run_for(seconds(60));
    for (int i = 250; i < 260; ++i)
      c.call(NodeId(1),
             at_level(put_for(key(i), std::string(static_cast<std::size_t>(i), 'v'), seconds(20)), Level::all));
    c.call(NodeId(1), at_level(put_for("later", std::string(1000, 'v'), seconds(1000)), Level::all));
    c.run_for(seconds(19));
    EXPECT_EQ(c.counter(1, Counter::tombstones), 0U);
    c.run_for(seconds(13));
    EXPECT_EQ(c.counter(1, Counter::tombstones), 4U);
    EXPECT_TRUE(c.contents(1).at(key(256)).payload.empty());
    EXPECT_TRUE(c.converged());
    const std::size_t scans = c.at(1).store().scans();
    c.run_for(seconds(80));
    EXPECT_EQ(c.at(1).store().scans(), scans) << "nothing is read while nothing is due";
    EXPECT_TRUE(c.ap(1).status().holdups.empty()) << "only time has to pass";
    c.run_for(seconds(120));
    EXPECT_EQ(c.contents(1).size(), 1U);
  }
}

TEST(ApExpiry, NeitherALeapNorALoneWrongClockFreesAValue) {
  ApCluster c(3, 1, usual_tuning);
  c.call(NodeId(1), at_level(put_for("k", std::string(1000, 'v'), std::chrono::hours(2)), Level::all));
  c.run_for(seconds(90));
  c.set_wall_offsets(std::chrono::hours(24));
  c.run_for(seconds(50));
  for (const std::uint32_t node : {1U, 2U, 3U}) EXPECT_EQ(c.counter(node, Counter::keys), 1U);
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.run_for(seconds(200));
  EXPECT_EQ(c.counter(1, Counter::keys), 1U);
}

TEST(ApExpiry, AnEndBeforeTheBeginningOfTimeIsNoPeersCopy) {
  ApCluster c;
  c.call(NodeId(1), put("k", "v"));
  auto envelope = c.contents(1).at("k");
  EXPECT_TRUE(plausible(envelope));
  envelope.expiry = WallTime(milliseconds(-1));
  EXPECT_FALSE(plausible(envelope));
}

}  // namespace
}  // namespace rift::ap
