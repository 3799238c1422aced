// Tests how a storm ends an operator's command that would wait for ever.
#include "chaos/storm/availability/sim_calls.h"

#include <gtest/gtest.h>

#include "base/assert.h"

namespace rift::chaos::storm {
namespace {

TEST(SimCalls, ACommandBeyondItsLimitIsReportedOnceAndGetsNoMoreSurveys) {
  constexpr std::chrono::seconds limit(5);
  sim::World world(1);
  sim::Cluster cluster(world, {.nodes = 3, .network = {}, .disk = {}});
  MUST(cluster.found());
  const auto calls = std::make_shared<SimCalls>(cluster);
  const admin::Members members({sim::SimNetwork::address_of(NodeId(1))}, limit, calls);
  int overruns = 0;
  calls->begin_command(limit, [&] { ++overruns; });
  calls->wait(limit / 2);
  EXPECT_TRUE(members.survey());
  EXPECT_EQ(overruns, 0);
  calls->wait(limit);
  EXPECT_FALSE(members.survey());
  EXPECT_FALSE(members.survey());
  EXPECT_EQ(overruns, 1);
  calls->begin_command(limit, [&] { ++overruns; });
  EXPECT_TRUE(members.survey());
}

}  // namespace
}  // namespace rift::chaos::storm
