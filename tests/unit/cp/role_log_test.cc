#include "cp/members/role_log.h"

#include <gtest/gtest.h>

namespace rift::cp {
namespace {

using namespace std::chrono_literals;

raft::RoleChange led_by(NodeId leader) {
  return {.role = raft::Role::follower, .term = Term(2), .leader = leader, .reason = raft::Reason::started};
}

TEST(RoleLog, CountsFromTheMomentWhenTheLeaderWasLost) {
  RoleLog log(Time(1s));
  EXPECT_EQ(log.no_leader_since(), Time(1s));
  log.record(led_by(NodeId(2)), {.steady = Time(2s)});
  EXPECT_EQ(log.no_leader_since(), Time::max());
  log.record(led_by(NodeId()), {.steady = Time(3s)});
  log.record(led_by(NodeId()), {.steady = Time(4s)});
  EXPECT_EQ(log.no_leader_since(), Time(3s));
  EXPECT_EQ(log.leader_heard(), Time(4s));
}

TEST(RoleLog, KeepsTheLatestChanges) {
  RoleLog log(Time(1s));
  for (unsigned i = 1; i <= 100; ++i) log.record(led_by(NodeId(i)), {.steady = Time(1s)});
  EXPECT_LT(log.events().size(), 100U);
  EXPECT_EQ(log.events().back().leader, NodeId(100));
  EXPECT_EQ(log.last_reason(), raft::to_string(raft::Reason::started));
}

}  // namespace
}  // namespace rift::cp
