#include "admin/damage.h"

#include <gtest/gtest.h>

#include "tests/unit/admin/surveyed.h"

namespace rift::admin::test {
namespace {

TEST(DamagePlan, ChoosesTheLongestLogOnceAMajorityHasGivenUp) {
  Cluster cluster({n1, n2, n3});
  cluster.holds({.node = 1, .last_term = 2, .last = 8});
  cluster.holds({.node = 2, .last_term = 2, .last = 8});
  cluster.holds({.node = 3, .last_term = 2, .last = 8, .role = ReplicaRole::repair});
  EXPECT_FALSE(plan_damage(cluster.survey)) << "the others can still elect a leader";

  cluster.holds({.node = 2, .role = ReplicaRole::repair});
  Group& group = cluster.survey.groups.front();
  EXPECT_TRUE(diagnose_damage(group).at(0).remedy.ends_with("rift members recover --damaged"));
  EXPECT_EQ(MUST(plan_damage(cluster.survey)).at(0).node, n1) << "of equal logs, the sound one";

  group.replicas.at(n2).counters.set({{Counter::kept_term, 2}, {Counter::kept_index, 9}});
  EXPECT_EQ(MUST(plan_damage(cluster.survey)).at(0).node, n2);
  EXPECT_EQ(MUST(plan_damage(cluster.survey, n1)).at(0).node, n1);
}

TEST(DamagePlan, TheDoctorNamesTheNodeOfARepairedRecord) {
  Cluster cluster({n1, n2, n3});
  cluster.holds({.node = 2});
  Group& group = cluster.survey.groups.front();
  EXPECT_TRUE(diagnose_damage(group).empty());
  group.replicas.at(n2).counters.set(Counter::damaged_records, 1);
  EXPECT_TRUE(diagnose_damage(group).at(0).cause.ends_with("on n2, and has none left"));
}

TEST(DamagePlan, WaitsForAnUnreachableMember) {
  Cluster cluster({n1, n2});
  cluster.holds({.node = 1, .role = ReplicaRole::repair});
  cluster.holds({.node = 2, .role = ReplicaRole::repair});
  EXPECT_FALSE(plan_damage(cluster.survey));
}

}  // namespace
}  // namespace rift::admin::test
