// check_replacement: when an acknowledged write may be lost with the disk that is replaced.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/admin/surveyed.h"

namespace rift::admin::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

std::string why_not_replaced(const Cluster& cluster, NodeId node) {
  const auto checked = check_replacement(cluster.survey, node);
  if (checked) return "";
  EXPECT_EQ(checked.error().code, Code::invalid);
  return checked.error().detail;
}

// `bank` had one copy, on n1, and is to have three. n1 has come back with an empty disk.
TEST(CheckReplacement, NeedsAnotherVoterThatAnswers) {
  Cluster cluster({n1, n2});
  cluster.voters = {n1};
  EXPECT_THAT(why_not_replaced(cluster, n1), HasSubstr("(missing: n2, n3)"));
  cluster.holds({.node = 2, .last_term = 3, .last = 50, .role = ReplicaRole::learner});
  EXPECT_THAT(why_not_replaced(cluster, n1), HasSubstr("(missing: n2, n3)"));
  EXPECT_EQ(why_not_replaced(cluster, n4), "") << "it has nothing to do with the group";
  cluster.voters = {n1, n2};
  cluster.holds({.node = 2, .last_term = 3, .last = 90, .role = ReplicaRole::follower});
  EXPECT_EQ(why_not_replaced(cluster, n1), "");
  cluster.survey.catalog.members.at(n2).disk = {.high = 1, .low = 2};
  EXPECT_THAT(why_not_replaced(cluster, n1), HasSubstr("(missing: n2, n3)")) << "n2 runs on a replaced disk";
}

// A write at LOCAL_MAJORITY may be on n1 and n2 alone.
TEST(CheckReplacement, NeedsTheOtherReplicasOfTheRegion) {
  Cluster cluster({n3, n4, NodeId(5)}, {n1, n2, n3, n4, NodeId(5)});
  cluster.voters.clear();
  cluster.survey.groups.front().mode = Mode::ap;
  for (const std::uint32_t node : {3U, 4U, 5U}) {
    cluster.holds({.node = node, .role = ReplicaRole::owner});
    cluster.follows_the_map(NodeId(node));
  }
  EXPECT_EQ(why_not_replaced(cluster, n1), "");
  for (auto& [node, member] : cluster.survey.catalog.members) member.region = node <= n3 ? "us" : "eu";
  EXPECT_THAT(why_not_replaced(cluster, n1), HasSubstr("(missing: n2)"));
}

// n1 moves to another machine, and its old process still runs on the disk that the map knows.
TEST(CheckReplacement, CountsNoCopyOnTheDiskThatIsReplaced) {
  Cluster cluster({n1, n2, n3});
  cluster.voters = {n1};
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::leader});
  cluster.holds({.node = 2, .last_term = 3, .last = 50, .role = ReplicaRole::learner});
  EXPECT_THAT(why_not_replaced(cluster, n1), HasSubstr("(missing: n2, n3)"));
  EXPECT_EQ(why_not_replaced(cluster, n2), "");
}

// After a quorum recovery only the survivor n1 has the data of the new group.
TEST(CheckReplacement, CountsNoCopyOfAnEndedGroup) {
  Cluster cluster({n1, n2, n3});
  cluster.partition().refounded = 1;
  cluster.holds({.node = 2, .last_term = 3, .last = 90, .role = ReplicaRole::superseded, .awaits_successor = 1});
  cluster.holds({.node = 3, .last_term = 3, .last = 90, .role = ReplicaRole::follower});
  EXPECT_THAT(why_not_replaced(cluster, n1), HasSubstr("(missing: n2, n3)"));
  cluster.holds({.node = 3, .last_term = 3, .last = 90, .role = ReplicaRole::follower, .refounded = 1});
  EXPECT_EQ(why_not_replaced(cluster, n1), "");
}

// While n3 was away, the copies were lowered to one, on n1. Now n2 is to have another one, and has
// begun with nothing.
TEST(CheckReplacement, CountsNoCopyThatMissedAChangeOfVoters) {
  Cluster cluster({n1, n2, n3});
  cluster.own({n1, n2});
  cluster.holds({.node = 3, .last_term = 3, .last = 90});
  cluster.voters = {};
  cluster.holds({.node = 2, .role = ReplicaRole::learner});
  cluster.follows_the_map(n2);
  EXPECT_THAT(why_not_replaced(cluster, n1), HasSubstr("(missing: n2)"));
}

// `bank` is moving from n1 to n3, whose disk has failed.
TEST(CheckReplacement, CountsAVoterThatTheMapDoesNotName) {
  Cluster cluster({n1, n2, n3});
  cluster.voters = {n1};
  cluster.own({n3});
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::leader});
  EXPECT_EQ(why_not_replaced(cluster, n3), "");
}

// `bank` was on n3 alone. If the user gave up n5, which is down, its copies of other partitions
// would be lost.
TEST(CheckReplacement, NamesNoNodeThatDoesNotOwnThePartition) {
  Cluster cluster({n1, n2, n3, n4}, {n1, n2, n3, n4, n5});
  cluster.own({n3});
  EXPECT_THAT(why_not_replaced(cluster, n3), AllOf(HasSubstr("bank/0: too few other replicas"), Not(HasSubstr("n5"))));
}

// `bank` is an ap keyspace, and n3 has come back with an empty disk.
struct EmptyDisk : Cluster {
  explicit EmptyDisk(const std::vector<NodeId>& answer = {n1, n2, n3}, std::vector<NodeId> all = {n1, n2, n3})
      : Cluster(answer, std::move(all)) {
    survey.groups.front().mode = Mode::ap;
    voters.clear();  // ap replicas report none
    for (const NodeId node : answer) follows_the_map(node);
  }
  void expect_refused(const std::string& reason = "") const {
    const auto refused = check_replacement(survey, n3);
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().code, Code::invalid);
    EXPECT_THAT(refused.error().detail, HasSubstr("bank/0: too few other replicas are reachable and up to date"));
    EXPECT_THAT(refused.error().detail, HasSubstr("--accept-loss"));
    EXPECT_THAT(refused.error().detail, HasSubstr(reason));
  }
};

// Disks that are replaced one after the other would leave an empty keyspace that looks healthy. One
// healthy owner is not enough: n1 may have been away during a write, and the only record of that
// may have gone with the old disk of n2.
TEST(CheckReplacement, NeedsBothOtherOwnersOfThree) {
  EmptyDisk cluster;
  cluster.holds({.node = 1, .role = ReplicaRole::owner});
  for (const ReplicaRole role : {ReplicaRole::catching_up, ReplicaRole::stopped}) {
    cluster.holds({.node = 2, .role = role});
    cluster.expect_refused("(missing: n2)");
  }
  cluster.holds({.node = 2, .role = ReplicaRole::owner});
  EXPECT_TRUE(check_replacement(cluster.survey, n3).has_value());
}

// Each owner is alone in its region, so the rule for LOCAL_MAJORITY refuses nothing.
TEST(CheckReplacement, NeedsBothOtherOwnersInOtherRegions) {
  EmptyDisk cluster;
  for (auto& [node, member] : cluster.survey.catalog.members) member.region = "near-" + to_string(node);
  cluster.holds({.node = 1, .role = ReplicaRole::owner});
  cluster.holds({.node = 2, .role = ReplicaRole::catching_up});
  cluster.expect_refused("(missing: n2)");
  cluster.holds({.node = 2, .role = ReplicaRole::owner});
  EXPECT_TRUE(check_replacement(cluster.survey, n3).has_value());
}

// n2 was cut off while a loss was accepted, so it does not know what it lacks.
TEST(CheckReplacement, CountsNoOwnerWithAnOlderMap) {
  EmptyDisk cluster;
  for (const std::uint32_t n : {1U, 2U}) cluster.holds({.node = n, .role = ReplicaRole::owner});
  EXPECT_TRUE(check_replacement(cluster.survey, n3).has_value());
  cluster.survey.nodes.at(n2)->status.epoch = MapEpoch(8);
  cluster.expect_refused("(missing: n2)");
}

// Three of five owners have acknowledged each write, and only two may lack it.
TEST(CheckReplacement, OneMoreOfFiveOwnersMayBeAway) {
  EmptyDisk cluster({n1, n2, n3, n4}, {n1, n2, n3, n4, n5});
  for (const std::uint32_t n : {1U, 2U, 4U}) cluster.holds({.node = n, .role = ReplicaRole::owner});
  EXPECT_TRUE(check_replacement(cluster.survey, n3).has_value());
  cluster.holds({.node = 4, .role = ReplicaRole::catching_up});
  cluster.expect_refused();
}

TEST(CheckReplacement, CountsNoOwnerThatIsSilentOrRunsOnAReplacedDisk) {
  EmptyDisk silent({n2, n3});
  silent.holds({.node = 2, .role = ReplicaRole::owner});
  silent.expect_refused();
  EmptyDisk outdated;
  for (const std::uint32_t n : {1U, 2U}) outdated.holds({.node = n, .role = ReplicaRole::owner});
  outdated.survey.catalog.members.at(n1).disk = {.high = 1, .low = 2};
  outdated.expect_refused();
}

// n2 was given up for lost, and n3 may hold the only other copy of what n2 had acknowledged.
TEST(CheckReplacement, CountsNoOwnerThatAwaitsOthersAfterALoss) {
  EmptyDisk cluster;
  cluster.survey.groups.front().owners = {n1, n3};
  cluster.holds({.node = 1, .role = ReplicaRole::owner, .awaited_after_loss = 1});
  cluster.expect_refused();
  cluster.holds({.node = 1, .role = ReplicaRole::owner});
  EXPECT_TRUE(check_replacement(cluster.survey, n3).has_value());
}

TEST(CheckReplacement, NamesAKeyspaceOnce) {
  EmptyDisk cluster;
  std::vector<Group>& groups = cluster.survey.groups;
  groups.front().owners = {n3};
  for (const char* name : {"bank/1", "bank/2"}) groups.emplace_back(Group(groups.front())).name = name;
  EXPECT_THAT(why_not_replaced(cluster, n3), HasSubstr("bank (all 3 partitions): too few"));
  groups.back().owners = {n1};
  EXPECT_THAT(why_not_replaced(cluster, n3), HasSubstr("bank (partitions 0, 1): too few"));
}

TEST(CheckReplacement, IsAboutPartitionsOfThatNodeOnly) {
  EmptyDisk cluster;
  cluster.survey.groups.front().owners = {n3};
  cluster.expect_refused();
  cluster.survey.groups.front().owners = {n1};
  EXPECT_TRUE(check_replacement(cluster.survey, n3).has_value());
  cluster.survey.groups.front().mode = Mode::cp;
  EXPECT_TRUE(check_replacement(cluster.survey, n3).has_value());
}

}  // namespace
}  // namespace rift::admin::test
