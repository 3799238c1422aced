// Plays each lesson as the page does, and compares what was measured with the lesson's answer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "chaos/experiment/built_in.h"
#include "chaos/lab/course/lessons.h"
#include "chaos/lab/course/measures.h"
#include "chaos/lab/scene.h"
#include "chaos/lab/sim/session.h"

namespace rift::chaos::lab {
namespace {
namespace course_test {

using nlohmann::json;

struct Support {
  std::string right;                   // the choice
  std::vector<std::string> sentences;  // a regular expression for each
};

// All times are simulated, so they do not depend on the machine.
std::map<std::string, Support> supports() {
  const std::string many = "[1-9][0-9,]+";
  const std::string most = "[1-9][0-9,]{2,} of " + many;
  const auto everywhere = [&](const std::string& what) { return " served " + most + " " + what + " during the fault"; };
  const auto nowhere = [&](const std::string& what) {
    return " served 0 of " + many + " " + what + " during the fault";
  };
  const auto except = [&](const std::string& what) { return " served 0 of " + many + " " + what + ", and " + most; };
  const std::string stale = " had " + many + " stale reads";
  return {
      {"lesson-replicas",
       {"all of it",
        {"Each of the 5 replicas of carts held " + many + ".* n. is down", "bank" + except("reads at n."),
         "carts" + except("reads at n.")}}},
      {"lesson-4-leader",
       {"a pause of about a second",
        {"in term [12]; then n. led in term [3-9]", "was (0.[3-9]|1..) s in bank, and .. ms in carts"}}},
      {"lesson-1-sides", {"carts only", {"bank" + except("requests at n1 and n2"), "carts" + everywhere("requests")}}},
      {"lesson-5-no-majority", {"none", {"bank" + nowhere("requests"), "carts" + everywhere("requests")}}},
      {"lesson-overwritten-entries",
       {"they are overwritten",
        {"in term [12]; then n. led in term [3-9]", "bank" + except("writes at n."), "bank lost 0 acknowledged"}}},
      {"lesson-2-old-reads", {"in both", {"bank" + stale, "carts" + stale}}},
      {"lesson-overlap", {"yes", {"carts" + except("writes at n5"), "carts" + stale}}},
      {"lesson-6-majority", {"no", {"carts" + except("requests at n1 and n2"), "carts had 0 stale"}}},
      {"lesson-7-all", {"none", {"carts" + nowhere("writes"), "carts" + except("reads at n5")}}},
      {"lesson-hints",
       {"the other nodes deliver them", {"stored " + many + " hints and delivered " + many, "had caught up"}}},
      {"lesson-repair", {"reads", {"sent " + many + " repairs, while " + many + " hints", "carts had 0 stale"}}},
      {"lesson-3-milk",
       {"those of the side that wrote last",
        {"carts lost " + many + " .*n[12].*n[345]\\.", "bank lost 0 acknowledged items\\."}}},
      {"lesson-siblings",
       {"the items of both sides",
        {"carts" + everywhere("writes"), "carts lost 0 acknowledged items\\.", "carts" + stale}}},
      {"lesson-9-clock",
       {"carts", {"carts served ..? of " + many + " writes at n3, and " + most, "bank" + everywhere("writes")}}},
      {"lesson-8-slow",
       {"quick responses, some of them stale",
        {"bank at n5 took 6..\\.. ms", "carts at n5 took .\\.. ms", "carts" + stale}}}};
}

std::vector<std::string> measured_in(const experiment::Experiment& lesson) {
  Session session({});
  const json played = json::parse(session.call("play", json{{"name", lesson.name}}.dump()));
  EXPECT_FALSE(played.contains("failed")) << played;
  for (Duration at{}; at < 2 * lesson.length; at += std::chrono::seconds(1)) {
    const json scene = json::parse(session.call("advance", R"({"by": 1000000})"));
    EXPECT_EQ(scene.at("wrong"), "");
    if (scene.at("finished").at("name") == lesson.name) return scene.at("finished").at("measured");
  }
  return {};
}

TEST(LabCourse, TheMeasuredFiguresSupportEachAnswer) {
  for (const experiment::Experiment& lesson : course_lessons()) {
    SCOPED_TRACE(lesson.name);
    const Support support = supports().at(lesson.name);
    EXPECT_EQ(lesson.lesson.choices.at(lesson.lesson.right), support.right);
    std::vector<::testing::Matcher<std::string>> expected;
    for (const std::string& pattern : support.sentences) expected.push_back(::testing::ContainsRegex(pattern));
    EXPECT_THAT(measured_in(lesson), ::testing::ElementsAreArray(expected));
  }
}

TEST(LabCourse, HasEveryBuiltInLessonOnce) {
  const auto lessons = course_lessons();
  for (const experiment::BuiltIn& one : experiment::built_ins())
    EXPECT_EQ(std::ranges::count(lessons, one.name, &experiment::Experiment::name),
              one.name.starts_with("lesson-") ? 1 : 0)
        << one.name;
}

TEST(LabCourse, InventsNoFigures) {
  Scene scene;
  Measures measures;
  EXPECT_TRUE(measures.sentences("lesson-1-sides", scene).empty());
  scene.desk.situation.troubles.push_back({.id = "cut", .fault = fault::Cut{}});
  measures.note({}, scene);
  measures.look(scene);
  EXPECT_TRUE(measures.sentences("my-own", scene).empty());
  EXPECT_THAT(measures.sentences("lesson-1-sides", scene),
              ::testing::Contains("bank got no requests during the fault."));
}

}  // namespace course_test
}  // namespace
}  // namespace rift::chaos::lab
