#include "cp/apply/log_clock.h"

#include <gtest/gtest.h>

namespace rift::cp {
namespace {

using namespace std::chrono_literals;

raft::Raft one_of_two() {
  return MUST(
      raft::Raft::create({.self = NodeId(1)}, raft::founded({.voters = {NodeId(1), NodeId(2)}}), Rng(1), Time(1s)));
}

class Clock : public ::testing::Test {
 protected:
  const raft::Raft core = one_of_two();
  LogClock clock;
};

TEST_F(Clock, AdvancesWhileThisReplicaLeads) {
  clock.lead(core, Time(100s));
  EXPECT_EQ(clock.at(Time(100s)), 0s);
  EXPECT_EQ(clock.at(Time(107s)), 7s);
}

TEST_F(Clock, StandsStillWithoutALeader) {
  clock.follow(core, NodeId(2), Time(10s));
  clock.follow(core, NodeId(2), Time(20s));
  clock.lead(core, Time(100s));
  EXPECT_EQ(clock.at(Time(100s)), 0s);
}

TEST_F(Clock, AllGroupsOfANodeAdvanceItAtTheSameMoments) {
  clock.lead(core, Time(100s + 300ms));
  EXPECT_EQ(clock.next_entry(0s), Time(101s));
  EXPECT_EQ(clock.next_entry(700ms), Time(102s));
}

}  // namespace
}  // namespace rift::cp
