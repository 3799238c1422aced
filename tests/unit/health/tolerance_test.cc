#include "health/tolerance.h"

#include <gtest/gtest.h>

#include "tests/unit/health/reported.h"

namespace rift::health {
namespace {

// Describes a keyspace with one partition on n1, n2 and n3. `roles` is what each of them reports,
// or "" if it does not answer. `alone` is a node that is cut off from the others.
std::string told(Mode mode, const std::vector<std::string>& roles, bool atomic = false, NodeId alone = {}) {
  Reported cluster(mode);
  cluster.keyspace().atomic = atomic;
  if (alone != NodeId()) cluster.isolate(alone);
  for (const NodeId node : {n1, n2, n3}) {
    cluster.replica(node).role = parse_replica_role(roles[node.value() - 1]);
    if (cluster.replica(node).role == ReplicaRole::none) cluster.kill(node);
  }
  return what_can_fail(cluster.survey(), cluster.keyspace());
}

TEST(WhatCanFail, CountsWhoTakesPart) {
  EXPECT_EQ(told(Mode::cp, {"leader", "follower", "follower"}),
            "bank: 3 of 3 replicas available; tolerates 1 more failure");
  EXPECT_EQ(told(Mode::cp, {"leader", "follower", ""}), "bank: 2 of 3 replicas available; tolerates no more failures");
  EXPECT_EQ(told(Mode::cp, {"pre_candidate", "candidate", "follower"}),
            "bank: 3 of 3 replicas available; a leader election is in progress");
  EXPECT_EQ(
      told(Mode::cp, {"", "", "follower"}),
      "bank: 1 of 3 replicas available; QUORUM LOST: writes and linearizable reads fail until 1 more replica returns");
}

// These replicas report their status, but answer nothing else.
TEST(WhatCanFail, CountsNoReplicaThatIsSilent) {
  for (const std::string silent : {"stopped", "repair", "quarantined"}) {
    EXPECT_EQ(told(Mode::cp, {"leader", "follower", silent}),
              "bank: 2 of 3 replicas available; tolerates no more failures")
        << silent;
  }
}

TEST(WhatCanFail, OfAnApKeyspaceGoesByLevels) {
  EXPECT_EQ(told(Mode::ap, {"owner", "owner", "owner"}),
            "bank: 3 of 3 replicas available; tolerates 1 more failure at MAJORITY, 2 at ONE");
  EXPECT_EQ(told(Mode::ap, {"owner", "stopped", ""}),
            "bank: 1 of 3 replicas available; QUORUM LOST: requests fail at MAJORITY, but succeed at ONE");
  EXPECT_EQ(told(Mode::ap, {"owner", "owner", "catching up"}), told(Mode::ap, {"owner", "owner", ""}))
      << "it counts in no majority";
  EXPECT_EQ(told(Mode::ap, {"stopped", "", ""}),
            "bank: 0 of 3 replicas available; QUORUM LOST: requests fail at MAJORITY and at ONE");
}

TEST(WhatCanFail, CountsNoCopyBeyondACut) {
  EXPECT_EQ(told(Mode::cp, {"leader", "follower", "pre_candidate"}, false, NodeId(3)),
            "bank: 2 of 3 replicas available; tolerates no more failures");
  EXPECT_EQ(
      told(Mode::cp, {"leader", "follower", "follower"}, false, NodeId(1)),
      "bank: 1 of 3 replicas available; QUORUM LOST: writes and linearizable reads fail until 1 more replica returns");
  EXPECT_EQ(told(Mode::ap, {"owner", "owner", "owner"}, false, NodeId(1)),
            "bank: 2 of 3 replicas available; tolerates no more failures at MAJORITY, 1 at ONE");
}

TEST(WhatCanFail, SaysHowManyPartitionsStandWorst) {
  Reported cluster(Mode::ap);
  cluster.keyspace().partitions.push_back({.id = PartitionId(3), .owners = {n1}});
  EXPECT_EQ(
      what_can_fail(cluster.survey(), cluster.keyspace()),
      "bank: 1 of 2 partitions have 0 of 1 replicas available; QUORUM LOST: requests fail at MAJORITY and at ONE");
}

TEST(WhatCanFail, OfAnAtomicKeyspaceAMajorityDoesEverything) {
  EXPECT_EQ(told(Mode::ap, {"owner", "owner", "owner"}, true),
            "bank: 3 of 3 replicas available; tolerates 1 more failure");
  EXPECT_EQ(told(Mode::ap, {"owner", "catching up", ""}, true),
            "bank: 1 of 3 replicas available; QUORUM LOST: writes and reads fail until 1 more replica returns");
}

}  // namespace
}  // namespace rift::health
