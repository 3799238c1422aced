#include "cluster/ports.h"

#include <unistd.h>

#include <gmock/gmock.h>

#include <set>

#include "tests/unit/cluster/listener.h"

namespace rift::cluster {
namespace {

using test::Listener;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const std::string me = "(pid " + std::to_string(::getpid()) + ")";

// Unreserved, 400 of the 12,000 ports would nearly always have a repeat.
TEST(FreePorts, AreNotGivenToAnotherClusterBeforeTheNodesListen) {
  std::set<unsigned> given;
  for (int call = 0; call < 400; ++call) given.insert(free_ports(1).at(0));
  EXPECT_EQ(given.size(), 400U);
}

TEST(TakenPorts, AreNamedWithWhoHasThem) {
  const NodePlan node = MUST(make_plan("test", "/nowhere", 1)).nodes.front();
  EXPECT_THAT(taken_ports(node), IsEmpty());
  const Listener other(node.http);
  EXPECT_THAT(taken_ports(node), ElementsAre(AllOf(HasSubstr(node.http + ", its address for http"), HasSubstr(me))));
}

TEST(TakenPorts, AreLeftWhereNobodyElseKnowsThem) {
  Plan plan = MUST(make_plan("test", "/nowhere", 3));
  const Plan before = plan;
  EXPECT_THAT(MUST(replace_taken_ports(plan, ClientPorts::stay)), IsEmpty());
  EXPECT_EQ(plan, before);

  const Listener http(before.nodes[0].http);
  const Listener peers(before.nodes[2].peer_listen);
  EXPECT_THAT(MUST(replace_taken_ports(plan, ClientPorts::stay)),
              ElementsAre(AllOf(HasSubstr(before.nodes[0].http), HasSubstr(plan.nodes[0].http), HasSubstr(me)),
                          AllOf(HasSubstr(before.nodes[2].peer_listen), HasSubstr(plan.nodes[2].peer_listen))));
  for (const NodePlan& node : plan.nodes) EXPECT_THAT(taken_ports(node), IsEmpty());
  EXPECT_EQ(plan.nodes[1], before.nodes[1]);
  EXPECT_EQ(plan.nodes[0].listen, before.nodes[0].listen);
}

TEST(RedisPorts, AreAddedToThePlanOfAnEarlierRelease) {
  Plan plan = MUST(make_plan("test", "/nowhere", 2));
  for (NodePlan& node : plan.nodes) node.redis.clear();
  EXPECT_THAT(MUST(replace_taken_ports(plan, ClientPorts::stay)), IsEmpty());
  for (const NodePlan& node : plan.nodes) EXPECT_THAT(config_text(plan, node, {}), HasSubstr("redis_listen"));
  EXPECT_NE(plan.nodes[0].redis, plan.nodes[1].redis);
}

TEST(TakenPorts, OfClientsAreLeftOnlyWhenThatIsSaid) {
  Plan plan = MUST(make_plan("test", "/nowhere", 2));
  const std::string known = plan.nodes[1].listen;
  const Listener other(known);
  const auto refused = replace_taken_ports(plan, ClientPorts::stay);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().detail,
              AllOf(HasSubstr("n2 needs its client address " + known), HasSubstr(me), HasSubstr("--new-ports")));
  EXPECT_EQ(plan.nodes[1].listen, known);
  EXPECT_EQ(MUST(replace_taken_ports(plan, ClientPorts::move)).size(), 1U);
  EXPECT_NE(plan.nodes[1].listen, known);
}

}  // namespace
}  // namespace rift::cluster
