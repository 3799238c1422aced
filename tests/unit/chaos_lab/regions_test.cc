#include "chaos/lab/regions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/file.h"
#include "chaos/lab/scene.h"
#include "chaos/lab/sim/scenario.h"
#include "chaos/lab/sim/session.h"

namespace rift::chaos::lab {
namespace {
namespace regions_test {

using namespace std::chrono_literals;
using nlohmann::json;
using ::testing::HasSubstr;

fault::Nodes from_to(std::uint32_t first, std::uint32_t last) {
  fault::Nodes nodes;
  for (std::uint32_t n = first; n <= last; ++n) nodes.emplace_back(n);
  return nodes;
}

Situation world_with(fault::Fault fault) {
  return {.nodes = from_to(1, 9), .troubles = {{"1", std::move(fault)}}, .geography = lab_world(9)};
}

Why why_n9_refuses(Level level, const Situation& situation) {
  history::Operation op;
  op.node = NodeId(9);
  op.kind = history::Kind::write;
  op.outcome = Outcome::not_done;
  op.code = Code::level_unreachable;
  caller::Operation request;
  request.verb = Verb::put;
  request.level = level;
  return explain({.op = op, .request = request, .response = Response()},
                 {.mode = Mode::ap, .owners = situation.nodes, .situation = situation});
}

TEST(LabRegions, ARegionalLevelIsExplainedByItsOwnQuorums) {
  Situation two_down = world_with(fault::Kill{from_to(7, 8)});
  const Why local = why_n9_refuses(Level::local_majority, two_down);
  EXPECT_EQ(local.owners, from_to(7, 9));
  EXPECT_EQ(local.arithmetic,
            "1 of 3 replicas in sydney can be reached from n9. This write at LOCAL_MAJORITY needs 2.");
  EXPECT_THAT(local.moral, HasSubstr("Other regions cannot stand in"));
  const Why each = why_n9_refuses(Level::each_majority, two_down);
  EXPECT_THAT(each.arithmetic, HasSubstr("3 of 3 replicas in virginia, 3 of 3 in frankfurt and 1 of 3 in sydney"));
  EXPECT_THAT(each.moral, HasSubstr("A single region can block"));

  two_down.geography = {};
  const Why plain = why_n9_refuses(Level::local_majority, two_down);
  EXPECT_THAT(plain.arithmetic, HasSubstr("needs 5."));
  EXPECT_THAT(plain.moral, HasSubstr("Enough replicas are reachable"));
}

TEST(LabRegions, OnlyAWholeRegionIsCalledByItsName) {
  const auto cut = [](fault::Nodes some, fault::Nodes others) {
    return in_words(world_with(fault::Cut{{std::move(some), std::move(others)}}));
  };
  EXPECT_EQ(cut(from_to(7, 9), from_to(1, 6)), "sydney is cut off");
  EXPECT_EQ(cut(from_to(6, 9), from_to(1, 5)), "sydney and n6 are cut off");
  EXPECT_EQ(cut(from_to(1, 3), from_to(8, 9)), "virginia cannot reach n8 and n9");
}

TEST(LabRegions, TheirLessonsNeedTheLabsWorld) {
  EXPECT_FALSE(default_cluster(lab_nodes_max + 1, {}));
  const auto cluster = MUST(default_cluster(world_nodes, lab_world(world_nodes)));
  fault::Geography nearer = cluster.geography;
  nearer.round_trips.begin()->second = 1ms;
  for (const char* name : {"lesson-sydney", "lesson-ocean-cable"}) {
    const auto lesson = MUST(experiment::find_experiment(name));
    EXPECT_EQ(why_not_playable(lesson, world_nodes, cluster.keyspaces, cluster.geography), "");
    for (const auto& other : {nearer, fault::three_continents(world_nodes), fault::Geography()})
      EXPECT_THAT(why_not_playable(lesson, world_nodes, cluster.keyspaces, other), HasSubstr("regions or round trips"));
  }
}

TEST(LabRegions, RefusesALessonWhoseReadsItWouldNotMake) {
  auto lesson = MUST(experiment::find_experiment("lesson-sydney"));
  lesson.loads.at(0).shape.max_staleness = 1s;
  EXPECT_THAT(why_not_playable(lesson, world_nodes, lesson.keyspaces, lesson.geography), HasSubstr("max_staleness"));
}

TEST(LabRegions, ALinkOpensTheSameClusterInEveryLab) {
  for (const bool has_regions : {false, true}) {
    const std::string text = to_json(Link{.scenario = {.nodes = 6, .has_regions = has_regions}});
    const Body body = MUST(Body::parse(text));
    const Link link = MUST(read_link(body, {.has_regions = !has_regions}));
    EXPECT_EQ(link.scenario.has_regions, has_regions);
    EXPECT_EQ(link.scenario.nodes, 6U);
  }
}

TEST(LabRegions, MediansForgetOldRequests) {
  ResponseTimes times;
  const ResponseTimes::Of reads{"bank", "sydney"};
  for (const auto took : {100ms, 200ms, 900ms}) times.note(reads, Time(1s), Time(1s + took));
  EXPECT_EQ(times.median(reads, Time(2s)), 200ms);
  EXPECT_EQ(times.median(reads, Time(4500ms)), 900ms);
  EXPECT_EQ(times.median(reads, Time(5s)), std::nullopt);
}

TEST(LabRegions, ASessionShowsTheirLatencyAndSavesThem) {
  Session session({.nodes = 3, .has_regions = true});
  const auto call = [&](const char* name, const json& body) { return json::parse(session.call(name, body.dump())); };
  EXPECT_THAT(call("settings", {{"keyspace", "bank"}, {"write", "each_majority"}}).dump(),
              HasSubstr("is a cp keyspace"));
  call("settings", {{"keyspace", "carts"}, {"write", "each_majority"}});
  const json lanes = call("advance", {{"by", 2'000'000}}).at("lanes");
  const auto in_sydney = [&](std::size_t lane, const char* verb) {
    return lanes.at(lane).at("medians").at(2).at(verb).get<double>();
  };
  EXPECT_NEAR(in_sydney(0, "write"), 290, 29);
  EXPECT_NEAR(in_sydney(0, "read"), 200, 20);  // with three voters, one round trip to the leader
  EXPECT_NEAR(in_sydney(1, "write"), 280, 28);
  EXPECT_LT(in_sydney(1, "read"), 10);
  EXPECT_EQ(lanes.at(0).at("service"), "bank serves all clients.");  // distance is not slowness

  const auto saved = MUST(experiment::parse_experiment(call("experiment", json::object()).at("text"), "saved"));
  EXPECT_TRUE(are_alike(saved.geography, lab_world(3)));
  EXPECT_EQ(saved.keyspaces.front().leader_region, "virginia");
  EXPECT_EQ(saved.traffic.back().settings.levels.at("carts").write, Level::each_majority);
}

}  // namespace regions_test
}  // namespace
}  // namespace rift::chaos::lab
