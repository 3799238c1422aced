#include "chaos/experiment/injection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/file.h"
#include "chaos/experiment/services.h"
#include "tests/unit/chaos_check/build.h"

namespace rift::chaos::experiment {
namespace {

using ::testing::HasSubstr;

const NodeId clients, cache(fault::first_instance), shop1(fault::first_instance + 1), shop2(fault::first_instance + 2);

Result<Experiment> with_services(const std::string& step, const std::string& more = "") {
  return parse_experiment(R"(nodes = 2
    check = 'true'
    service = [{name = "cache", command = "a", ready = "b"}, {name = "shop", on = "all", command = "a", ready = "b"})" +
                              more + "]\nstep = [{at = '1s', for = '1s', " + step + "}]",
                          "e");
}

std::vector<Injection> injected(const std::string& step) {
  const Experiment experiment = MUST(with_services(step));
  fault::Facts cluster;
  cluster.nodes = {NodeId(1), NodeId(2)};
  Rng rng(1);
  return MUST(injections_of(experiment.steps.front(), experiment, cluster, rng));
}

bool hits(const std::string& step, NodeId from, NodeId to) {
  return std::ranges::count(fault::links_hit_by(injected(step).front().applied), fault::Link{from, to}) > 0;
}

TEST(Injection, AnInstanceIsOnItsNodesSide) {
  for (const char* step : {"cut = 'n1 / rest'", "delay = 'n1 / rest', by = '1s'"}) {
    EXPECT_TRUE(hits(step, shop1, NodeId(2)));
    EXPECT_TRUE(hits(step, shop2, cache));
    EXPECT_FALSE(hits(step, shop1, NodeId(1)));
    EXPECT_FALSE(hits(step, shop1, cache));
    EXPECT_FALSE(hits(step, clients, shop2));
    EXPECT_EQ(fault::links_hit_by(injected(step).front().shown).size(), 2U);
  }
}

TEST(Injection, AnInstanceIsAClientOfEveryNode) {
  for (const char* step : {"cut = 'all > c'", "loss = 'all > c', share = 0.1"}) {
    EXPECT_TRUE(hits(step, NodeId(1), shop2));
    EXPECT_FALSE(hits(step, shop2, NodeId(1)));
    EXPECT_FALSE(hits(step, cache, shop2));
  }
}

TEST(Injection, AStepThatNamesAServiceLeavesTheNodesLinksAlone) {
  const std::string step = "cut = 'shop(n2) / rest'";
  EXPECT_TRUE(hits(step, shop2, shop1));
  EXPECT_TRUE(hits(step, NodeId(2), shop2));
  EXPECT_FALSE(hits(step, NodeId(1), NodeId(2)));
  EXPECT_EQ(fault::describe(injected(step).front().shown), "cut shop(n2) / cache, shop(n1), n1, n2");
  EXPECT_FALSE(hits("cut = 'all > shop'", cache, shop1));
}

TEST(Injection, AKillOfANodeAndAServiceIsOneFaultOfEach) {
  const std::vector<Injection> both = injected("kill = 'n2, shop'");
  ASSERT_EQ(both.size(), 2U);
  EXPECT_EQ(fault::nodes_of(both[0].applied), (fault::Nodes{shop1, shop2}));
  EXPECT_EQ(fault::describe(both[0].shown), "kill shop");
  EXPECT_EQ(fault::describe(both[1].applied), "kill n2");
}

TEST(ServiceFile, NamesEachMistake) {
  const std::array<std::string, 3> mistakes[] = {
      {"kill = 'shpo'", "", "did you mean 'shop'"},
      {"kill = 'cache(n2)'", "", "did you mean 'cache(n1)'"},
      {"clock = 'shop', by = '1s'", "", "a service can be killed"},
      {"cut = 'shop, n1 / n2'", "", "a step of their own"},
      {"kill = 'n1'", ", {name = 'leader', command = 'a', ready = 'b'}", "already means nodes"},
      {"kill = 'n1'", ", {name = 'shop', command = 'a', ready = 'b'}", "two services"},
      {"kill = 'n1'", ", {name = 'a b', command = 'a', ready = 'b'}", "needs a name"},
      {"kill = 'n1'", ", {name = 'web', command = 'a'}", "ready = "},
      {"kill = 'n1'", ", {name = 'web', on = 'n3', command = 'a', ready = 'b'}", "from n1 to n2"},
      {"kill = 'n1'", ", {name = 'web', on = 'leader', command = 'a', ready = 'b'}", "from n1 to n2"}};
  for (const auto& [step, more, message] : mistakes) {
    const auto parsed = with_services(step, more);
    ASSERT_FALSE(parsed) << message;
    EXPECT_THAT(parsed.error().detail, HasSubstr(message));
  }
}

TEST(ServiceFile, RefusesTooManyInstancesAndServicesThatNothingJudges) {
  std::string more;
  for (int i = 0; i < 14; ++i)
    more += ", {name = 's" + std::to_string(i) + "', on = 'all', command = 'a', ready = 'b'}";
  EXPECT_TRUE(with_services("kill = 'n1'", more + ", {name = 'x', command = 'a', ready = 'b'}"));
  const auto crowded = with_services("kill = 'n1'", more + ", {name = 'x', on = 'all', command = 'a', ready = 'b'}");
  ASSERT_FALSE(crowded);
  EXPECT_THAT(crowded.error().detail, HasSubstr("more than 32 instances"));
  const auto unjudged = parse_experiment("service = [{name = 'x', command = 'a', ready = 'b'}]", "e");
  ASSERT_FALSE(unjudged);
  EXPECT_THAT(unjudged.error().detail, HasSubstr("nothing would judge the services"));
}

TEST(Lane, CountsOnlyShortPausesAsWork) {
  Lane lane;
  for (std::int64_t ms = 0; ms <= 3000; ms += 100) {
    const bool is_idle = (ms > 500 && ms < 900) || (ms > 1500 && ms < 2500);
    lane.note(is_idle ? Activity::idle : Activity::working, check::at_ms(ms));
  }
  const Lane shifted = lane.counted_from(check::at_ms(200));
  EXPECT_EQ(shifted.periods.size(), 3U);
  EXPECT_TRUE(shifted.has_worked(check::at_ms(400), check::at_ms(500)));
  EXPECT_FALSE(shifted.has_worked(check::at_ms(1400), check::at_ms(2100)));
}

}  // namespace
}  // namespace rift::chaos::experiment
