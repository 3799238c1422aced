#include "node/peers/liveness.h"

#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"

namespace rift::node {
namespace {

TEST(Liveness, ShowsInTheViewWhoAnswersAndWhoseDiskIsFull) {
  const Now now{.steady = Time(std::chrono::seconds(10)), .wall = WallTime(std::chrono::seconds(1'700'000'000))};
  const causal::Stamper stamper({.node = n1, .incarnation = 1, .last_sequence = 0, .ceiling = {}});
  Liveness liveness({.self = n1, .kept = {}, .now = now}, stamper);
  topology::Catalog map;
  for (const NodeId node : {n1, n2}) map.members[node].node = node;
  liveness.set_members(map);
  EXPECT_EQ(liveness.view(nullptr).reachable, std::vector{n1});

  const auto pings = liveness.ping(now).pings;
  ASSERT_EQ(pings.size(), 1U);
  wire::PingAck ack{.sequence = pings[0].sequence, .sent = pings[0].sent, .wall = now.wall};
  ack.full = true;
  EXPECT_TRUE(liveness.on_ack(n2, ack, now));
  EXPECT_EQ(liveness.view(nullptr).reachable, (std::vector{n1, n2}));
  EXPECT_EQ(liveness.view(nullptr).full, std::set{n2});
}

TEST(Liveness, CallsAPeerWorseConnectedOnlyIfItMissesAMemberThatThisNodeReaches) {
  const NodeId n3{3};
  const Now now{.steady = Time(std::chrono::seconds(10)), .wall = WallTime(std::chrono::seconds(1'700'000'000))};
  const causal::Stamper stamper({.node = n1, .incarnation = 1, .last_sequence = 0, .ceiling = {}});
  Liveness liveness({.self = n1, .kept = {}, .now = now}, stamper);
  topology::Catalog map;
  for (const NodeId node : {n1, n2, n3}) map.members[node].node = node;
  liveness.set_members(map);
  const auto ping = liveness.ping(now).pings.front();
  const wire::PingAck whole{.sequence = ping.sequence, .sent = ping.sent, .wall = now.wall};
  wire::PingAck without_n3 = whole;
  without_n3.unreached = {n3};

  liveness.on_ack(n2, without_n3, now);
  EXPECT_EQ(liveness.unreached(), std::vector{n3});
  EXPECT_TRUE(liveness.view(nullptr).worse_connected.empty()) << "nobody reaches n3";
  EXPECT_TRUE(liveness.on_ack(n3, whole, now));
  EXPECT_EQ(liveness.view(nullptr).worse_connected, std::set{n2});
  EXPECT_TRUE(liveness.on_ack(n2, whole, now));
  EXPECT_TRUE(liveness.view(nullptr).worse_connected.empty());
}

}  // namespace
}  // namespace rift::node
