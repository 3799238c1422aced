#include "chaos/report/region_table.h"

#include <fstream>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "chaos/report/comparison.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/html_parts.h"
#include "example_story.h"
#include "tests/json_schema.h"
#include "tests/places.h"

namespace rift::chaos::report {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

Story story_with_region(const std::string& name) {
  Story story;
  story.geography = fault::three_continents(9);
  story.geography.regions.back().name = name;
  story.timeline = example_timeline();
  story.timeline.round_trip = story.geography.longest_round_trip();
  check::Row& row = story.results.rows.emplace_back(example_row(Mode::ap));
  row.regions.assign(2, {.level = Level::local_majority,
                         .attempts = 8,
                         .served = 6,
                         .attempts_in_fault = 4,
                         .served_in_fault = 2,
                         .median = std::chrono::milliseconds(3),
                         .p99 = std::chrono::milliseconds(221),
                         .stale = 5});
  row.regions.front().region = name;
  return story;
}

TEST(RegionTable, ShowsRoundTripsAndEachLevel) {
  Story story = story_with_region("asia");
  const std::string text = region_table(story);
  EXPECT_THAT(text, HasSubstr("  eu              90 ms     -         160 ms\n"));
  EXPECT_THAT(
      text,
      HasSubstr(
          "carts: reads at LOCAL_MAJORITY\n  asia            3.0 ms    221 ms    75.0 %    50.0 %    5         -\n"));
  EXPECT_THAT(text, Not(HasSubstr("all regions")));
  EXPECT_THAT(regions_html(story).str(), HasSubstr("the first 4.7 s"));
  ++story.results.rows[0].regions.back().attempts;
  EXPECT_THAT(region_table(story), HasSubstr("all regions")) << "a client without a region";
  story.results.rows[0].store = "etcd";
  EXPECT_THAT(region_table(story), HasSubstr("carts: reads\n"));
  story.geography = {};
  EXPECT_EQ(region_table(story) + regions_html(story).str(), "");
}

TEST(RegionTable, TakesAnyNamesAndManyRegions) {
  Story story = story_with_region("<b>\x1b[2J");
  for (std::uint32_t i = 10; i < 20; ++i)
    story.geography.regions.push_back({"ap-southeast-" + std::to_string(i), {NodeId(i)}});
  EXPECT_THAT(regions_html(story).str(), Not(HasSubstr("<b>")));
  EXPECT_THAT(region_table(story), Not(HasSubstr("\x1b")));
  std::istringstream lines(region_table(story));
  for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 78U) << line;
}

TEST(RegionTable, IsInTheResultsOfRunsAndComparisons) {
  const Story story = story_with_region("asia");
  std::ifstream file(places::source_dir() + "/docs/schemas/results.json");
  const rift::test::JsonSchema expected(nlohmann::json::parse(file));
  const auto json = nlohmann::json::parse(results_json(story));
  EXPECT_EQ(expected.check(json), "");
  EXPECT_EQ(expected.check(nlohmann::json::parse(comparison_json({&story, 1}))), "");
  EXPECT_EQ(json["regions"][2]["round_trip_us"]["us"], "220000");
  EXPECT_EQ(json["rows"][0]["by_region"][0]["p99_us"], "221000");
}

TEST(RegionNames, DescribeFaults) {
  const auto told = [](fault::Fault fault) {
    return tell({.text = {}, .fault = std::move(fault)}, fault::three_continents(6));
  };
  const NodeId n1(1), n2(2), n3(3), n4(4), n5(5), n6(6);
  EXPECT_EQ(told(fault::Cut{.groups = {{n1, n2, n3, n4}, {n5, n6}}}), "the network cut asia off from us and eu");
  EXPECT_EQ(told(fault::Cut{.groups = {{n1, n2}, {n3, n4}, {n5, n6}}}), "the network was split into us | eu | asia");
  EXPECT_EQ(told(fault::Cut{.groups = {{n1, n2, n3}, {n4, n5, n6}}}), "the network was split 3|3");
  EXPECT_EQ(told(fault::Kill{.nodes = {n3, n4}}), "the nodes in eu were killed");
  EXPECT_EQ(told(fault::Pause{.nodes = {n3}}), "n3 (eu) was paused");
}

}  // namespace
}  // namespace rift::chaos::report
