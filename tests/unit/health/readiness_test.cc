#include "health/readiness.h"

#include <gtest/gtest.h>

#include "tests/unit/health/reported.h"

namespace rift::health {
namespace {

bool serves(Reported& cluster, NodeId node) {
  return check_serves(cluster.status(node), cluster.map, "bank").has_value();
}

TEST(Readiness, InCpNeedsALeaderAndACurrentReplica) {
  Reported cluster(Mode::cp);
  cluster.cut(n3, n1);
  EXPECT_FALSE(serves(cluster, n3));
  EXPECT_TRUE(serves(cluster, n2));
  cluster.replica(n2).counters.set(Counter::lags, 1);
  EXPECT_FALSE(serves(cluster, n2));
  EXPECT_TRUE(serves(cluster, n1));
  cluster.keyspace().write = Level::all;
  EXPECT_FALSE(serves(cluster, n1));
}

TEST(Readiness, InApGoesByTheDefaultLevels) {
  Reported cluster(Mode::ap);
  cluster.isolate(n3);
  EXPECT_FALSE(serves(cluster, n3));
  EXPECT_TRUE(serves(cluster, n2));
  cluster.replica(n2).role = ReplicaRole::catching_up;
  EXPECT_FALSE(serves(cluster, n2));
  cluster.keyspace().read = cluster.keyspace().write = Level::one;
  EXPECT_TRUE(serves(cluster, n3));
  cluster.status(n3).clock_skew.emplace();
  EXPECT_FALSE(serves(cluster, n3));
}

}  // namespace
}  // namespace rift::health
