#include "node/routing/leader_wait.h"

#include <gtest/gtest.h>

namespace rift::node {
namespace {

Request put_for_leader(std::size_t bytes = 1) {
  Request request;
  request.verb = Verb::put;
  request.value = Bytes(std::string(bytes, 'v'));
  request.budget = limits::request_budget_default;
  return request;
}

TEST(LeaderWait, HoldsALimitedAmountForALimitedTime) {
  LeaderWait wait;
  const Request put = put_for_leader(limits::mebi);
  const auto nobody = [](PartitionId) { return NodeId(); };
  for (const Time death : {Time(), Time(4 * LeaderWait::patience)}) {
    EXPECT_FALSE(wait.must_wait(put, NodeId(), death));
    wait.expect_election(death);
    for (int i = 0; i < 100 && wait.must_wait(put, NodeId(), death); ++i) wait.add(put, NodeId());
    EXPECT_TRUE(wait.take_ready(nobody, death + LeaderWait::patience / 2).empty());
    EXPECT_EQ(wait.take_ready(nobody, death + LeaderWait::patience).size(), LeaderWait::bytes_max / footprint(put));
    EXPECT_FALSE(wait.is_active());
  }
}

TEST(LeaderWait, LetsNoWriteOvertakeButPassesLocalAndUrgentRequests) {
  LeaderWait wait;
  Request request = put_for_leader();
  wait.link_down(NodeId(1), Time());
  EXPECT_FALSE(wait.must_wait(request, NodeId(2), Time()));
  wait.add(request, NodeId(1));
  EXPECT_TRUE(wait.must_wait(request, NodeId(2), Time()));
  request.budget = LeaderWait::patience;
  EXPECT_FALSE(wait.must_wait(request, NodeId(1), Time()));
  request = put_for_leader();
  request.verb = Verb::get;
  request.level = Level::one;
  EXPECT_FALSE(wait.must_wait(request, NodeId(1), Time()));
  wait.link_up(NodeId(1));
  EXPECT_EQ(wait.take_ready([](PartitionId) { return NodeId(1); }, Time()).size(), 1U);
}

}  // namespace
}  // namespace rift::node
