// plan_loss: what an operator is told before accepting a loss, and from which node each group goes
// on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/admin/surveyed.h"

namespace rift::admin::test {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;

TEST(PlanLoss, SaysWhatWouldBeLostAndGoesOnFromTheLogThatWouldBeElected) {
  Cluster cluster({n1, n2});
  cluster.holds({.node = 1, .last_term = 3, .last = 90});
  cluster.holds({.node = 2, .last_term = 4, .last = 80});
  const auto fine = plan_loss(cluster.survey, {n3});
  ASSERT_TRUE(fine.has_value());
  EXPECT_TRUE(fine->loss.survivors.empty());
  EXPECT_THAT(fine->consequences, ElementsAre(HasSubstr("2 of 3 voters are left, which is a quorum")));

  cluster.survey.nodes.at(n1) = rift::fail(Code::unreachable, "gone");
  cluster.survey.groups.front().replicas.erase(n1);
  const auto plan = plan_loss(cluster.survey, {n1, n3});
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(plan->loss.epoch, MapEpoch(9));
  EXPECT_EQ(plan->loss.lost, (std::vector<NodeId>{n1, n3}));
  EXPECT_EQ(plan->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n2}}));
  EXPECT_THAT(plan->consequences, ElementsAre("bank/0: 1 of 3 voters are left; recovery uses the replica on n2, whose "
                                              "log ends at entry 80; later writes stored only on n1, n3 are lost"));
}

TEST(PlanLoss, TakesNoOverloadedNodeForLost) {
  Cluster cluster({n1});
  cluster.holds({.node = 1, .last_term = 3, .last = 90});
  cluster.survey.nodes.at(n3) = rift::fail(Code::overloaded, "too many administration calls at once");
  const auto plan = plan_loss(cluster.survey, {n2, n3});
  ASSERT_FALSE(plan.has_value());
  EXPECT_EQ(plan.error().code, Code::overloaded);
  EXPECT_THAT(plan.error().detail, HasSubstr("n3 is running"));
}

// The node with the shorter log deletes its copy before it has that of the survivor.
TEST(PlanLoss, AdvisesToBackUpTheOtherCopies) {
  Cluster cluster({n1, n2, n3}, {n1, n2, n3, n4, n5, NodeId(6)});
  cluster.holds({.node = 1, .last_term = 3, .last = 90});
  cluster.holds({.node = 2, .last_term = 3, .last = 80});
  const auto advice = [&] { return plan_loss(cluster.survey, {n4, n5, NodeId(6)})->consequences; };
  EXPECT_THAT(advice(), ElementsAre(EndsWith("; n2 will delete its replica before it has received the recovered data, "
                                             "so back up its data directory before you recover")));
  cluster.holds({.node = 3, .last_term = 3, .last = 80});
  EXPECT_THAT(advice(), ElementsAre(EndsWith("; n2, n3 will delete their replicas before they have received the "
                                             "recovered data, so back up their data directories before you recover")));
}

TEST(PlanLoss, PrefersLaterTermsThenLongerLogsAndSoundStates) {
  Cluster cluster({n1, n2});
  const auto survivor = [&] {
    const auto plan = plan_loss(cluster.survey, {n3});
    if (!plan || !plan->loss.survivors.contains(bank)) return NodeId();
    return plan->loss.survivors.at(bank);
  };
  cluster.holds({.node = 1, .last_term = 3, .last = 90}, false);
  cluster.holds({.node = 2, .last_term = 4, .last = 80}, false);
  EXPECT_EQ(survivor(), n2) << "in the midst of a change of members nothing can be counted";
  cluster.holds({.node = 2, .last_term = 3, .last = 91}, false);
  EXPECT_EQ(survivor(), n2);
  cluster.holds({.node = 2, .last_term = 3, .last = 91, .role = ReplicaRole::quarantined}, false);
  EXPECT_EQ(survivor(), n1);
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::repair}, false);
  EXPECT_EQ(survivor(), n2);
  cluster.holds({.node = 2, .last_term = 3, .last = 91, .role = ReplicaRole::stopped}, false);
  EXPECT_EQ(survivor(), NodeId()) << "nobody";
}

TEST(PlanLoss, WaitsForAGroupThatIsLedAndChanges) {
  Cluster cluster({n1, n2});
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::leader}, false);
  cluster.survey.groups.front().leader = n1;
  const auto plan = plan_loss(cluster.survey, {n3});
  ASSERT_FALSE(plan.has_value());
  EXPECT_EQ(plan.error().code, Code::not_ready);
}

TEST(PlanLoss, RefusesToGiveUpWhoAnswersOrIsAStranger) {
  Cluster cluster({n1, n2});
  EXPECT_THAT(plan_loss(cluster.survey, {n2}).error().detail, HasSubstr("n2 is still running"));
  EXPECT_THAT(plan_loss(cluster.survey, {NodeId(7)}).error().detail, HasSubstr("not a member"));
}

// The node with the longest log is known only when every remaining node has reported the end of its
// log.
TEST(PlanLoss, RefusesWhileSomebodyNeitherAnswersNorIsNamed) {
  Cluster cluster({n5}, {n1, n2, n3, n4, n5});
  cluster.holds({.node = 5, .last_term = 3, .last = 90});
  const auto silent = plan_loss(cluster.survey, {n1, n2, n3});
  ASSERT_FALSE(silent.has_value());
  EXPECT_EQ(silent.error().code, Code::invalid);
  EXPECT_THAT(silent.error().detail, HasSubstr("bank/0: n4 is unreachable and may have newer data"));
  const auto named = plan_loss(cluster.survey, {n1, n2, n3, n4});
  ASSERT_TRUE(named.has_value()) << named.error().detail;
  EXPECT_EQ(named->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n5}}));
  // n4 was given up in an earlier recovery and is still in the cluster map.
  cluster.survey.catalog.members.at(n4).state = topology::MemberState::lost;
  EXPECT_TRUE(plan_loss(cluster.survey, {n1, n2, n3}).has_value());
  cluster.survey.catalog.members.at(n4).state = topology::MemberState::active;
  cluster.survey.nodes.at(n4) = StatusReply{};
  cluster.holds({.node = 4, .last_term = 3, .last = 91});
  const auto answered = plan_loss(cluster.survey, {n1, n2, n3});
  ASSERT_TRUE(answered.has_value()) << answered.error().detail;
  EXPECT_EQ(answered->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n4}}));
  EXPECT_THAT(answered->consequences,
              ElementsAre(HasSubstr("2 of 5 voters are left; recovery uses the replica on n4")));
}

TEST(PlanLoss, RefusesForWhoVotesAndOwnsNothingAnyMore) {
  Cluster cluster({n1}, {n1, n2, n3, n4, n5});
  cluster.holds({.node = 1, .last_term = 3, .last = 90});
  cluster.survey.groups.front().owners = {n1, n2, n3, n4};
  cluster.partition().owners = {n1, n2, n3, n4};
  EXPECT_THAT(plan_loss(cluster.survey, {n2, n3, n4}).error().detail,
              HasSubstr("n5 is unreachable and may have newer data"));
  cluster.survey.catalog.members.erase(n5);
  cluster.survey.nodes.erase(n5);
  EXPECT_TRUE(plan_loss(cluster.survey, {n2, n3, n4}).has_value()) << "refused everywhere, whatever it holds";
}

TEST(PlanLoss, RefusesForAnInterruptedRecoveryToo) {
  Cluster cluster({n1});
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::leader, .refounded = 1});
  EXPECT_THAT(plan_loss(cluster.survey, {n3}).error().detail, HasSubstr("n2 is unreachable and may have newer data"));
}

TEST(PlanLoss, CountsOnlyWhoAnswered) {
  Cluster cluster({n1, n2, n4}, {n1, n2, n3, n4, n5});
  for (const std::uint32_t node : {1U, 2U, 4U}) cluster.holds({.node = node, .last_term = 3, .last = 90});
  EXPECT_THAT(plan_loss(cluster.survey, {n3})->consequences,
              ElementsAre("bank/0: 3 of 5 voters are left (n5 is unreachable), which is a quorum: nothing is lost"));
  cluster.holds({.node = 4, .last_term = 3, .last = 90, .role = ReplicaRole::stopped});
  const auto waits = plan_loss(cluster.survey, {n3});
  ASSERT_TRUE(waits.has_value());
  EXPECT_TRUE(waits->loss.survivors.empty()) << "four of five are not lost";
  EXPECT_THAT(waits->consequences, ElementsAre(HasSubstr("2 of 5 voters are left (n5 is unreachable), too few")));
  cluster.survey.groups.front().mode = Mode::ap;
  EXPECT_THAT(plan_loss(cluster.survey, {n3})->consequences,
              ElementsAre(HasSubstr("3 of 5 replicas are left (n5 is unreachable), and quorums")));
}

// A recovery changes the group first and the cluster map later. A group that has recovered must not
// do so again because the map does not show it yet, and a replica that has not learned of the
// recovery must not count.
TEST(PlanLoss, GoesOnWithARecoveryThatWasInterrupted) {
  Cluster cluster({n1});
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::leader, .refounded = 1});
  cluster.survey.groups.front().leader = n1;
  const auto plan = plan_loss(cluster.survey, {n2, n3});
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(plan->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n1}}));
  cluster.partition().refounded = 2;
  const auto later = plan_loss(cluster.survey, {n2, n3});
  ASSERT_TRUE(later.has_value());
  EXPECT_TRUE(later->loss.survivors.empty()) << "it does not follow the map yet";
}

// The survivor of the first recovery has not started the new group. So what other nodes have kept
// of the old group counts, but only after everything of the new one.
TEST(PlanLoss, GoesOnFromWhatWasKeptOfTheOldGroup) {
  Cluster cluster({n1, n2});
  cluster.partition().refounded = 1;
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::superseded, .superseded = 1});
  cluster.holds({.node = 2, .last_term = 4, .last = 95});
  const auto plan = plan_loss(cluster.survey, {n3});
  ASSERT_TRUE(plan.has_value()) << plan.error().detail;
  EXPECT_EQ(plan->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n1}}));
  cluster.holds({.node = 2, .last_term = 2, .last = 95, .refounded = 1}, false);
  EXPECT_EQ(plan_loss(cluster.survey, {n3})->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n2}}));
}

// n1 is leaving, and votes until its substitute n4 has everything. n4 has copied a state, and lacks
// what was written meanwhile.
TEST(PlanLoss, GoesOnFromAVoterThatTheMapHasReplaced) {
  Cluster cluster({n1, n4}, {n1, n2, n3, n4});
  cluster.voters = {n1, n2, n3};
  cluster.own({n4, n2, n3});
  cluster.survey.catalog.members.at(n1).state = topology::MemberState::leaving;
  cluster.holds({.node = 1, .last_term = 3, .last = 90});
  for (const std::uint64_t copied : {0U, 50U}) {
    if (copied > 0) cluster.holds({.node = 4, .last_term = 3, .last = copied});
    const auto plan = plan_loss(cluster.survey, {n2, n3});
    ASSERT_TRUE(plan.has_value()) << plan.error().detail;
    EXPECT_EQ(plan->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n1}}));
    EXPECT_THAT(
        plan->consequences,
        ElementsAre(HasSubstr("1 of 3 voters are left; recovery uses the replica on n1, whose log ends at entry 90"),
                    HasSubstr("n1 was leaving, but stays a member")));
  }
  cluster.holds({.node = 4, .last_term = 3, .last = 90});
  EXPECT_EQ(plan_loss(cluster.survey, {n2, n3})->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n4}}))
      << "the owner has as much, so nothing need move";
}

// A node that owns nothing may have missed that its group has left it. Those who vote now may be
// silent, and neither the map nor this node names them.
TEST(PlanLoss, HearsEveryMemberBeforeItGoesOnFromANodeThatOwnsNothing) {
  Cluster cluster({n1}, {n1, n2, n3, n4, n5});
  cluster.voters = {n1, n2, n3};
  cluster.own({n2, n3, n4});
  cluster.holds({.node = 1, .last_term = 3, .last = 90});
  EXPECT_THAT(plan_loss(cluster.survey, {n2, n3, n4}).error().detail,
              HasSubstr("n5 is unreachable and may have newer data"));
  const auto plan = plan_loss(cluster.survey, {n2, n3, n4, n5});
  ASSERT_TRUE(plan.has_value()) << plan.error().detail;
  EXPECT_EQ(plan->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n1}}));
}

// While n3 was away, the copies were lowered to one, on n1, and n2 deleted its own.
TEST(PlanLoss, GoesOnFromAnOutdatedCopyIfTheOtherVotersHaveNone) {
  Cluster cluster({n2, n3});
  cluster.own({n1});
  cluster.holds({.node = 3, .last_term = 3, .last = 90});
  const auto plan = [&] { return MUST(plan_loss(cluster.survey, {n1})); };
  EXPECT_TRUE(plan().loss.survivors.empty()) << "n2 has an older map, and may have a copy yet";
  cluster.follows_the_map(n2);
  EXPECT_EQ(plan().loss.survivors, (std::map<PartitionId, NodeId>{{bank, n3}}));
  EXPECT_THAT(plan().consequences, ElementsAre("bank/0: 1 of 3 voters are left; recovery uses the replica on n3, whose "
                                               "log ends at entry 90; later writes stored only on n1 are lost"));
  cluster.voters = {};
  cluster.holds({.node = 2, .role = ReplicaRole::learner});
  EXPECT_EQ(plan().loss.survivors, (std::map<PartitionId, NodeId>{{bank, n3}})) << "n2 has begun anew, with nothing";
  cluster.survey.groups.front().leader = n3;
  EXPECT_TRUE(plan().loss.survivors.empty()) << "the group can still decide";
}

// n2 has left the group, so n1 has missed a change of the voters. They may be n1, n3 and n5 by now.
TEST(PlanLoss, HearsEveryMemberBeforeItGoesOnFromAnOutdatedCopy) {
  Cluster cluster({n1, n2}, {n1, n2, n3, n4, n5});
  cluster.voters = {n1, n2, n3};
  cluster.own({n1, n3, n4});
  cluster.holds({.node = 1, .last_term = 3, .last = 90});
  cluster.follows_the_map(n2);
  const auto refused = plan_loss(cluster.survey, {n3, n4});
  ASSERT_FALSE(refused.has_value());
  EXPECT_THAT(refused.error().detail, HasSubstr("n5 is unreachable and may have newer data"));
}

// The map wanted the data on n1, n2 and n3, but two of them were down, so the group stayed with n4
// and n5.
TEST(PlanLoss, GivesNewOwnersToAGroupThatGoesOnWithoutThose) {
  Cluster cluster({n4, n5}, {n1, n2, n3, n4, n5});
  cluster.own({n1, n2, n3});
  for (const std::vector<NodeId>& voters : {std::vector<NodeId>{n1, n4, n5}, std::vector<NodeId>{n4, n5}}) {
    cluster.voters = voters;
    for (const std::uint32_t node : {4U, 5U}) cluster.holds({.node = node, .last_term = 3, .last = 90});
    const auto plan = plan_loss(cluster.survey, {n1, n2, n3});
    ASSERT_TRUE(plan.has_value()) << plan.error().detail;
    EXPECT_TRUE(plan->loss.survivors.empty());
    EXPECT_THAT(plan->without_owner, ElementsAre("bank"));
    EXPECT_THAT(plan->consequences, ElementsAre(HasSubstr("voters are left, which is a quorum: nothing is lost")));
  }
  cluster.own({n1, n2, n4});
  EXPECT_TRUE(plan_loss(cluster.survey, {n1, n2, n3})->without_owner.empty());
}

// After a change of leader, a replica counts as `superseded` the clients' writes that lost their
// place in the log. Its group is healthy.
TEST(PlanLoss, KeepsAGroupWithAMajorityWhoseReplicaHasLostWrites) {
  for (const std::uint32_t refounded : {0U, 1U}) {
    Cluster cluster({n1, n2, n3, n4}, {n1, n2, n3, n4, n5});
    cluster.partition().refounded = refounded;
    cluster.holds({.node = 1,
                   .last_term = 4,
                   .last = 90,
                   .role = ReplicaRole::follower,
                   .refounded = refounded,
                   .superseded = 1});
    cluster.holds({.node = 2, .last_term = 4, .last = 90, .role = ReplicaRole::leader, .refounded = refounded});
    for (const std::uint32_t node : {3U, 4U})
      cluster.holds({.node = node, .last_term = 4, .last = 90, .role = ReplicaRole::follower, .refounded = refounded});
    cluster.survey.groups.front().leader = n2;
    const auto plan = plan_loss(cluster.survey, {n5});
    ASSERT_TRUE(plan.has_value()) << plan.error().detail;
    EXPECT_TRUE(plan->loss.survivors.empty());
    EXPECT_THAT(plan->consequences,
                ElementsAre(HasSubstr("4 of 5 voters are left, which is a quorum: nothing is lost")));
  }
}

// A node that has not heard of the recovery still runs its replica of the old group.
TEST(PlanLoss, TakesNoRunningReplicaForOneThatWasKept) {
  Cluster cluster({n1, n2});
  cluster.partition().refounded = 1;
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::follower, .superseded = 1});
  const auto plan = plan_loss(cluster.survey, {n3});
  ASSERT_TRUE(plan.has_value()) << plan.error().detail;
  EXPECT_TRUE(plan->loss.survivors.empty());
}

// A quarantined replica keeps that role when its group has ended. The first release marks it with
// `superseded` alone.
TEST(PlanLoss, GoesOnFromAQuarantinedCopyIfNothingElseWasKept) {
  for (const std::uint64_t mark : {0U, 1U}) {
    Cluster cluster({n1, n2});
    cluster.partition().refounded = 1;
    cluster.holds({.node = 1,
                   .last_term = 3,
                   .last = 90,
                   .role = ReplicaRole::quarantined,
                   .superseded = 1,
                   .awaits_successor = mark});
    const auto plan = plan_loss(cluster.survey, {n3});
    ASSERT_TRUE(plan.has_value()) << plan.error().detail;
    EXPECT_EQ(plan->loss.survivors, (std::map<PartitionId, NodeId>{{bank, n1}}));
  }
}

// Both sides of a cut have recovered the group. The map names one of the two new groups, and the
// other one has ended, although it has the longer log.
TEST(PlanLoss, PrefersTheGroupThatRunsToOneThatWasRecoveredAsOften) {
  Cluster cluster({n1, n2});
  cluster.partition().refounded = 1;
  cluster.holds({.node = 1, .last_term = 3, .last = 90, .role = ReplicaRole::leader, .refounded = 1});
  cluster.holds({.node = 2,
                 .last_term = 4,
                 .last = 95,
                 .role = ReplicaRole::superseded,
                 .refounded = 1,
                 .superseded = 1,
                 .awaits_successor = 1});
  cluster.survey.groups.front().replicas.at(n1).voters = {n1};
  cluster.survey.groups.front().leader = n1;
  const auto plan = plan_loss(cluster.survey, {n3});
  ASSERT_TRUE(plan.has_value()) << plan.error().detail;
  EXPECT_TRUE(plan->loss.survivors.empty());
}

TEST(PlanLoss, JoinsThePartitionsThatHaveTheSameOutcome) {
  Cluster cluster({n1});
  std::vector<Group>& groups = cluster.survey.groups;
  groups.front().mode = Mode::ap;
  for (const char* name : {"bank/1", "bank/2"}) groups.emplace_back(groups.front()).name = name;
  const auto lines = [&] { return plan_loss(cluster.survey, {n2, n3})->consequences; };
  EXPECT_THAT(lines(), ElementsAre(HasSubstr("bank (all 3 partitions): 1 of 3 replicas are left")));
  groups[1].owners = {n2, n3};
  EXPECT_THAT(lines(),
              ElementsAre(HasSubstr("bank (partitions 0, 2): 1 of 3"), HasSubstr("bank/1: no replica is left")));
}

TEST(PlanLoss, SaysWhatBecomesOfAnApPartition) {
  Cluster cluster({n1});
  cluster.survey.groups.front().mode = Mode::ap;
  EXPECT_THAT(plan_loss(cluster.survey, {n2, n3})->consequences, ElementsAre(HasSubstr("1 of 3 replicas are left")));
  cluster.survey.groups.front().owners = {n2, n3};
  EXPECT_THAT(plan_loss(cluster.survey, {n2})->consequences, ElementsAre(HasSubstr("0 of 2 replicas are left (n3 is")));
  EXPECT_THAT(plan_loss(cluster.survey, {n2, n3})->consequences, ElementsAre(HasSubstr("no replica is left")));
}

}  // namespace
}  // namespace rift::admin::test
