#include "admin/region_findings.h"

#include <gmock/gmock.h>

#include "admin/network_findings.h"
#include "tests/unit/health/reported.h"

namespace rift::admin {
namespace {

using testing::HasSubstr;

health::Reported five_nodes_in(Mode mode, const std::vector<std::string>& regions) {
  health::Reported cluster(mode, {n1, n2, n3, n4, n5});
  cluster.keyspace().id = KeyspaceId(1);
  cluster.label(regions);
  return cluster;
}

std::string region_warnings(const health::Reported& cluster) {
  std::string text;
  for (const Diagnosis& found : diagnose_regions(cluster.survey())) {
    if (found.severity != Diagnosis::Severity::ok) text += found.cause + " | " + found.remedy + "\n";
  }
  return text;
}

TEST(RegionFindings, BeginWithTheFirstLabel) {
  auto cluster = five_nodes_in(Mode::cp, {"", "", "", "", ""});
  EXPECT_TRUE(diagnose_regions(cluster.survey()).empty());
  cluster.label({"us", "us", "eu", "", ""});
  EXPECT_THAT(region_warnings(cluster), HasSubstr("n4, n5 have no region"));
  cluster.status(n3).identity.region = "us";
  EXPECT_THAT(region_warnings(cluster),
              HasSubstr("node.region of n3 is us, but the cluster map, which takes precedence, has eu"));
}

TEST(RegionFindings, NameTheWaysOutForASilentRegion) {
  auto cluster = five_nodes_in(Mode::cp, {"us", "us", "eu", "asia", "asia"});
  cluster.kill(n3);
  EXPECT_THAT(region_warnings(cluster),
              testing::ContainsRegex("no node of eu responds.*members replace.*members recover --lost n3"));
}

TEST(RegionFindings, GoByTheVotersAndNotByTheMap) {
  auto cluster = five_nodes_in(Mode::cp, {"us", "us", "eu", "eu", "asia"});
  cluster.keyspace().copies = 3;
  cluster.replica(n1).voters = cluster.keyspace().partitions.front().owners = {n1, n2, n3};
  EXPECT_EQ(region_warnings(cluster), "losing us would stop reads and writes of bank | rift keyspace rebalance bank\n");
  cluster.keyspace().partitions.front().owners = {n1, n5, n3};
  EXPECT_THAT(region_warnings(cluster), HasSubstr("losing us would stop reads and writes of bank | let the replicas"));
  cluster.replica(n1).voters = {n1, n5, n3};
  EXPECT_EQ(region_warnings(cluster), "");
  cluster.isolate(n5);
  EXPECT_THAT(region_warnings(cluster), HasSubstr("losing eu or us would stop reads and writes of bank | bring"));
}

TEST(RegionFindings, GoByTheDefaultLevels) {
  auto cluster = five_nodes_in(Mode::ap, {"us", "us", "us", "eu", "eu"});
  EXPECT_THAT(region_warnings(cluster),
              HasSubstr("losing us would stop reads and writes of bank | add a node in a third"));
  cluster.keyspace().read = cluster.keyspace().write = Level::local_majority;
  EXPECT_THAT(region_warnings(cluster), testing::AllOf(HasSubstr("two replicas in eu"), Not(HasSubstr("losing"))));
  cluster.keyspace().write = Level::each_majority;
  EXPECT_THAT(region_warnings(cluster), HasSubstr("losing eu or us would stop writes of bank | a default level"));
  cluster.kill(n5);
  EXPECT_THAT(region_warnings(cluster), HasSubstr("lost its majority in eu, so EACH_MAJORITY fails everywhere"));
}

TEST(RegionFindings, AdviseFewerReplicasIfOneRegionHasMostNodes) {
  EXPECT_THAT(region_warnings(five_nodes_in(Mode::cp, {"us", "us", "us", "eu", "asia"})),
              HasSubstr("--replication-factor 3"));
}

TEST(RegionFindings, NameRegionsWithTooFewReplicas) {
  auto cluster = five_nodes_in(Mode::ap, {"us", "us", "eu", "eu", "asia"});
  cluster.keyspace().copies = 3;
  cluster.keyspace().partitions.front().owners = {n1, n2, n3};
  cluster.keyspace().read = cluster.keyspace().write = Level::one;
  EXPECT_THAT(region_warnings(cluster), HasSubstr("could be placed better across the regions in 1 of 1"));
  cluster.keyspace().read = Level::local_majority;
  EXPECT_THAT(region_warnings(cluster),
              HasSubstr("no replica in asia, so LOCAL_MAJORITY fails there | rift keyspace rebalance"));
  EXPECT_THAT(region_warnings(cluster), HasSubstr("one replica in eu, so"));
}

TEST(RegionFindings, DistanceIsSlowOnlyWithinARegion) {
  auto cluster = five_nodes_in(Mode::cp, {"us", "us", "eu", "asia", "africa"});
  for (auto& [node, reply] : cluster.reports) {
    for (LinkStatus& link : reply->status.links) link.round_trip = std::chrono::milliseconds(300);
  }
  EXPECT_EQ(diagnose_network(cluster.survey()).at(0).cause, "round trips are slow: n1-n2 300 ms");
}

}  // namespace
}  // namespace rift::admin
