// What the user is told after a survey of the nodes.
#include "admin/members.h"

#include <gtest/gtest.h>

namespace rift::admin {
namespace {

const std::vector<NodeId> three = {NodeId(1), NodeId(2), NodeId(3)};

// Two partitions of three copies each, on five nodes: n1 to n3 and n3 to n5.
Survey spread() {
  Survey survey;
  const std::vector<std::vector<NodeId>> owners = {three, {NodeId(3), NodeId(4), NodeId(5)}};
  for (std::size_t i = 0; i < owners.size(); ++i) {
    Group group;
    group.keyspace = "bank";
    group.name = "bank/" + std::to_string(i);
    group.owners = group.voters = owners[i];
    group.leader = owners[i].front();
    survey.groups.push_back(group);
  }
  return survey;
}

std::string handed_over(const Survey& survey, const std::string& which, NodeId to) {
  const auto groups = groups_to_transfer(survey, which, to);
  if (!groups) return std::string(to_string(groups.error().code)) + ": " + groups.error().detail;
  std::string names;
  for (const Group& group : *groups) names += group.name + " ";
  return names;
}

// The only copy of bank/1 is down, so nobody leads it. That concerns no other node.
TEST(GroupsWith, AGroupWithoutALeaderIsThatOfTheNodesWithAReplica) {
  Survey survey = spread();
  survey.groups.erase(survey.groups.begin());
  Group& dead = survey.groups.front();
  dead.leader = NodeId();
  dead.owners = dead.voters = {NodeId(4)};
  StatusReply reply;
  reply.status.epoch = survey.catalog.epoch;
  survey.nodes.emplace(NodeId(5), reply);
  EXPECT_EQ(groups_with(survey, NodeId(5)).size(), 0U);
  dead.replicas[NodeId(5)].role = ReplicaRole::follower;
  EXPECT_EQ(groups_with(survey, NodeId(5)).size(), 1U);
  dead.replicas.clear();
  survey.nodes.at(NodeId(5)) = rift::fail(Code::unreachable, "no answer");
  EXPECT_EQ(groups_with(survey, NodeId(5)).size(), 1U) << "who knows what it has?";
}

TEST(GroupsWith, AMemberThatKeepsWritesForOwnersIsStillNeeded) {
  Survey survey = spread();
  survey.groups.erase(survey.groups.begin());
  Group& kept = survey.groups.front();
  kept.mode = Mode::ap;
  kept.voters.clear();
  EXPECT_EQ(groups_with(survey, NodeId(2)).size(), 0U);
  survey.catalog = MUST(topology::found(ClusterId{.high = 1, .low = 2}, [] {
    std::vector<topology::Member> members;
    for (std::uint32_t n = 1; n <= 5; ++n)
      members.push_back({.node = NodeId(n), .client_address = "c", .peer_address = "p", .disk = {.high = 1, .low = n}});
    return members;
  }()));
  survey.catalog.keyspaces["bank"].mode = Mode::ap;
  StatusReply reply;
  survey.nodes.emplace(NodeId(2), reply);
  EXPECT_EQ(groups_with(survey, NodeId(2)).size(), 1U) << "it keeps nothing, and has not heard that it is leaving";
  reply.status.epoch = survey.catalog.epoch;
  survey.nodes.at(NodeId(2)) = reply;
  EXPECT_EQ(groups_with(survey, NodeId(2)).size(), 0U) << "it answers, and keeps nothing";
  survey.nodes.at(NodeId(2)) = rift::fail(Code::unreachable, "no answer");
  EXPECT_EQ(groups_with(survey, NodeId(2)).size(), 1U) << "who knows what it keeps?";
  survey.nodes.at(NodeId(2)) = reply;
  kept.replicas[NodeId(2)].role = ReplicaRole::stopped;
  EXPECT_EQ(groups_with(survey, NodeId(2)).size(), 1U);
  kept.replicas[NodeId(2)].role = ReplicaRole::fallback;
  EXPECT_EQ(groups_with(survey, NodeId(2)), std::vector<std::string>{"bank/1"});
  kept.replicas[NodeId(2)].role = ReplicaRole::owner;
  EXPECT_EQ(groups_with(survey, NodeId(2)).size(), 1U) << "its replica has yet to see that it has moved";
}

TEST(Transfer, TellsNobodyWhereTheTargetHasNoVoteInOneOfThem) {
  EXPECT_EQ(handed_over(spread(), "bank", NodeId(2)),
            "invalid: n2 is not a voter in bank/1, so no transfer was started; specify a partition where it is a "
            "voter, in the form bank/0");
  EXPECT_EQ(handed_over(spread(), "bank/0", NodeId(2)), "bank/0 ");
  EXPECT_EQ(handed_over(spread(), "bank", NodeId(3)), "bank/0 bank/1 ") << "it leads one, and is asked to stay";
  Survey learning = spread();
  learning.groups[0].voters = {NodeId(1), NodeId(3)};
  EXPECT_EQ(handed_over(learning, "bank/0", NodeId(2)).substr(0, 29), "invalid: n2 is not a voter in");
}

TEST(Transfer, IsRefusedWhereNothingCanBeLed) {
  EXPECT_EQ(handed_over(spread(), "bank/7", NodeId(3)), "unknown_keyspace: there is no keyspace or partition 'bank/7'");
  Survey survey = spread();
  survey.groups[1].leader = NodeId();
  EXPECT_EQ(handed_over(survey, "bank", NodeId(3)), "no_leader: bank/1 has no leader at the moment");
  survey.groups[0].mode = Mode::ap;
  EXPECT_EQ(handed_over(survey, "bank", NodeId(3)), "invalid: an ap keyspace has no leaders");
}

}  // namespace
}  // namespace rift::admin
