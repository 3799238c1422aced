#include "admin/diagnosis.h"

#include <algorithm>

#include <gtest/gtest.h>

namespace rift::admin {
namespace {

TEST(Diagnosis, NamesAFollowerThatIsFarBehind) {
  StatusReply leader;
  ReplicaStatus& replica = leader.status.replicas.emplace_back();
  replica.commit = LogIndex(5000);
  replica.peers = {{.node = NodeId(2), .match = LogIndex(4990), .lives = true},
                   {.node = NodeId(3), .match = LogIndex(10), .lives = true}};
  Survey survey;
  survey.catalog.members[NodeId(1)].node = NodeId(1);
  survey.nodes.emplace(NodeId(1), leader);
  const auto found = diagnose(survey);
  EXPECT_EQ(std::ranges::count(found, "n2 is catching up", &Diagnosis::cause), 0);
  EXPECT_EQ(std::ranges::count(found, "n3 is catching up", &Diagnosis::cause), 1);
}

}  // namespace
}  // namespace rift::admin
