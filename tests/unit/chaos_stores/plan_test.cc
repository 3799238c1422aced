#include "chaos/stores/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/file.h"

namespace rift::chaos::stores {
namespace {

using ::testing::HasSubstr;

using check::Violation;

Result<std::vector<Plan>> plans_of(const std::string& text) {
  return make_plans(TRY(experiment::parse_experiment(text, "e.toml")));
}

TEST(StorePlan, PromisesReplaceTheExpectationsOfKeyspaces) {
  const auto plans = MUST(make_plans(experiment::find_experiment("split-brain", {"rift", "etcd"}).value()));
  EXPECT_TRUE(plans.at(0).experiment.demands.at("bank").first_success_within);
  const experiment::Experiment& etcd = plans.at(1).experiment;
  EXPECT_FALSE(etcd.demands.at("linearizable").first_success_within);
  EXPECT_EQ(etcd.demands.at("linearizable").stale, Violation::forbidden);
  EXPECT_EQ(etcd.demands.at("serializable").stale, Violation::ignored);
  EXPECT_EQ(etcd.demands.at("serializable").lost, Violation::forbidden);
  EXPECT_EQ(etcd.steps.front().where, MUST(fault::parse_where("leader, any / rest")));
}

TEST(StorePlan, LevelsHaveExpectationsOfTheirOwn) {
  const std::string etcd = "store = 'etcd'\n";
  const auto plans = MUST(plans_of(etcd + "expect = {serializable.stale = 'some', w1.lost = 'some'}"));
  EXPECT_EQ(plans.front().experiment.demands.at("serializable").stale, Violation::must_show);
  EXPECT_THAT(plans_of(etcd + "[expect.serialisable]").error().detail, HasSubstr("did you mean 'serializable'?"));
  EXPECT_THAT(plans_of(etcd + "expect.serializable.raft = false").error().detail, HasSubstr("does not apply"));
  EXPECT_THAT(plans_of("store = 'etcd, etcd'").error().detail, HasSubstr("two stores"));
}

TEST(StorePlan, ARedisKeyspaceRepeatsTheFaultsOfTheFirstRun) {
  const fault::Fault cut = fault::Cut{.groups = {{NodeId(3)}, {NodeId(1), NodeId(2)}}};
  experiment::Outcome first;
  first.results.rows.emplace_back().keyspace = "bank";
  first.leaders = {{.keyspace = "bank", .node = NodeId(3)}};
  first.injected = {{.text = "cut", .fault = cut}};
  const Plan plan = MUST(plan_redis_keyspace(experiment::find_experiment("redis").value(), first));
  EXPECT_EQ(plan.first, NodeId(3));
  EXPECT_EQ(plan.experiment.steps.front().repeated, std::vector{cut});
  EXPECT_EQ(plan.experiment.demands.at("redis").lost, Violation::must_show);
}

}  // namespace
}  // namespace rift::chaos::stores
