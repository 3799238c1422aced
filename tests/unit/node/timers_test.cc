#include "node/loop/timers.h"

#include <gtest/gtest.h>

namespace rift::node {
namespace {

Time at(int second) { return Time(std::chrono::seconds(second)); }

TEST(Timers, WakesAReplicaOnceAtTheEarliestTime) {
  Timers timers;
  timers.wake(PartitionId(7), at(3));
  timers.wake(PartitionId(7), at(1));
  timers.wake(PartitionId(7), at(2));
  timers.wake(PartitionId(8), at(1));
  timers.forget(PartitionId(8));
  EXPECT_EQ(timers.take_wake(at(0)), std::nullopt);
  EXPECT_EQ(timers.take_wake(at(1)), PartitionId(7));
  EXPECT_EQ(timers.take_wake(at(9)), std::nullopt);
}

TEST(Timers, SetsTheExecutorsTimerOnlyToAnEarlierTime) {
  Timers timers;
  timers.call(at(2), [] {});
  EXPECT_EQ(timers.arm(Time::max()), at(2));
  EXPECT_EQ(timers.arm(at(3)), std::nullopt);
  EXPECT_EQ(timers.arm(at(1)), at(1));
  timers.fired();
  EXPECT_EQ(timers.arm(Time::max()), at(2));
}

}  // namespace
}  // namespace rift::node
