// Regional levels in readiness, tolerance and the rule for stopping a node.
#include "health/levels.h"

#include <gmock/gmock.h>

#include "health/quorum.h"
#include "health/readiness.h"
#include "health/tolerance.h"
#include "tests/unit/health/reported.h"

namespace rift::health {
namespace {

struct RegionalLevels : testing::Test {
  RegionalLevels() {
    cluster.label({"us", "us", "us", "eu", "eu"});
    cluster.keyspace().read = cluster.keyspace().write = Level::local_majority;
  }
  std::string readiness(NodeId node) {
    const auto served = check_serves(cluster.status(node), cluster.map, "bank");
    return served ? "ready" : served.error().detail;
  }

  Reported cluster{Mode::ap, {n1, n2, n3, n4, n5}};
};

TEST_F(RegionalLevels, ALocalMajorityNeedsOnlyTheOwnRegion) {
  for (const NodeId node : {n1, n2, n3}) cluster.kill(node);
  EXPECT_EQ(readiness(n4), "ready");
  cluster.keyspace().write = Level::each_majority;
  EXPECT_EQ(readiness(n4), "bank/0: this node reaches 0 of 3 replicas in us, but needs 2");
  cluster.label({"", "us", "us", "eu", "eu"});
  EXPECT_EQ(readiness(n4), "bank/0: this node reaches 2 of 5 replicas, but needs 3");
}

TEST_F(RegionalLevels, AMajorityDoesNotStandForALocalOne) {
  cluster.keyspace().write = Level::majority;
  cluster.kill(n5);
  EXPECT_EQ(readiness(n1), "ready");
  EXPECT_EQ(readiness(n4), "bank/0: this node reaches 1 of 2 replicas in eu, but needs 2");
  EXPECT_THAT(what_can_fail(cluster.survey(), cluster.keyspace()), testing::EndsWith("QUORUM LOST in eu, 1 in us"));
  cluster.keyspace().partitions.front().owners = {n1, n2, n3};
  EXPECT_EQ(readiness(n4), "bank/0: LOCAL_MAJORITY needs a replica in eu");
}

TEST_F(RegionalLevels, ANodeMayNotStopIfItsRegionNeedsIt) {
  EXPECT_TRUE(obstacles_to_stop(cluster.survey(), n2).empty());
  cluster.kill(n1);
  EXPECT_EQ(obstacles_to_stop(cluster.survey(), n2).at(0).why, "us would lose its majority: n1 is unreachable");
  EXPECT_EQ(obstacles_to_stop(cluster.survey(), n4).at(0).why,
            "a default level needs a majority in eu, which has only 2 replicas");
  cluster.keyspace().read = cluster.keyspace().write = Level::majority;
  EXPECT_TRUE(obstacles_to_stop(cluster.survey(), n2).empty());
}

}  // namespace
}  // namespace rift::health
