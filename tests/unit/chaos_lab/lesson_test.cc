// A lesson from its question until the student leaves it, and what it may blame on its fault.
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/file.h"
#include "chaos/lab/course/lessons.h"
#include "chaos/lab/sim/simulation.h"
#include "tests/kit/node_ids.h"
#include "tests/places.h"

namespace rift::chaos::lab {
namespace {
namespace lesson_test {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

std::unique_ptr<Simulation> start(const experiment::Experiment& lesson, bool only_asks = false) {
  return MUST(Simulation::create({.file = lesson,
                                  .settings = load::default_traffic(lesson.keyspaces),
                                  .plays_file = true,
                                  .only_asks = only_asks}));
}

Scene scene_at(Simulation& simulation, Duration time) {
  simulation.run_until(Time(time));
  return simulation.scene();
}

// By node; "-": it does not respond.
std::vector<std::string> held_of(const Scene& scene, const std::string& keyspace) {
  const Stage::Key& key = *std::ranges::find(scene.stage->keys, keyspace, &Stage::Key::keyspace);
  std::vector<std::string> held;
  for (const NodeId node : scene.desk.situation.nodes)
    held.push_back(key.held.contains(node) ? key.held.at(node).at(0) : "-");
  return held;
}

TEST(LabOwnLesson, ThePhoneIsWhereTheFaultStrikes) {
  for (const std::string fault : {"cut = 'follower / rest'", "cut = 'any, any / rest'", "kill = 'follower'"}) {
    const auto simulation = start(MUST(experiment::parse_experiment("step = [{at = '1s', " + fault + "}]", "own")));
    const Scene scene = scene_at(*simulation, 2s);
    const auto reach = [&](const Stage::Client& it) {
      return scene.desk.situation.reached_by(it.node, scene.desk.situation.nodes).size();
    };
    EXPECT_LE(reach(scene.stage->clients.front()), 2U) << fault;
    EXPECT_GE(reach(scene.stage->clients.back()), 3U) << fault;
  }
}

TEST(LabOwnLesson, TheNameOfABuiltInOneBringsNoWordsAboutOtherKeyspaces) {
  const auto simulation = start(MUST(experiment::parse_experiment(
      "length = '3s'\nkeyspace = [{name = 'shop', mode = 'ap'}]\nstep = [{at = '1s', for = '1s', cut = 'n1 / rest'}]",
      "lesson-3-milk.toml")));
  EXPECT_THAT(scene_at(*simulation, 4s).measured, ElementsAre(testing::StartsWith("shop ")));
}

TEST(LabOwnLesson, CountersHaveNoClientsToDraw) {
  const auto simulation = start(MUST(experiment::parse_experiment(
      "length = '2s'\nkeyspace = [{name = 'likes', mode = 'ap', merge = 'counter'}]", "own")));
  const Scene scene = scene_at(*simulation, 3s);
  EXPECT_TRUE(scene.stage->clients.empty());
  EXPECT_EQ(scene.finished, "own");
}

TEST(LabLesson, SetsItsSceneAndWaits) {
  const auto simulation = start(MUST(experiment::find_experiment("lesson-7-all")), /*only_asks=*/true);
  const Scene scene = scene_at(*simulation, 5s);
  EXPECT_EQ(scene.desk.settings.levels.at("carts"), (Levels{Level::one, Level::all}));
  EXPECT_THAT(held_of(scene, "carts"), testing::Each("bread"));
  EXPECT_THAT(keyspaces_shown(scene), ElementsAre("carts"));
  EXPECT_TRUE(scene.desk.situation.is_whole());
  EXPECT_EQ(simulation->operations(), 1U);
}

TEST(LabLesson, KeepsItsLevelsAndEvidenceUntilTheStudentGoesOnByHand) {
  auto lesson = MUST(experiment::find_experiment("lesson-7-all"));
  lesson.length = 4s;
  lesson.steps.front().lasts = 1s;
  const auto simulation = start(lesson);
  const Scene ended = scene_at(*simulation, 5s);
  const Scene later = scene_at(*simulation, 70s);
  EXPECT_EQ(later.desk.settings.levels.at("carts").write, Level::all);
  EXPECT_EQ(later.measured, ended.measured);
  EXPECT_EQ(later.last_moment(), ended.last_moment());
  EXPECT_TRUE(later.writes.has({"carts", n5}, 2, Mark::down));
  const Body empty = MUST(Body::parse("{}"));
  MUST(simulation->act("heal", empty));
  const Scene left = simulation->scene();
  EXPECT_EQ(left.desk.settings, load::default_traffic(lesson.keyspaces));
  EXPECT_FALSE(left.stage || left.writes.has({"carts", n5}, 2, Mark::down));
}

TEST(LabLesson, ShowsTheMilkVanishAndLookingChangesNothing) {
  const auto lesson = MUST(experiment::find_experiment("lesson-3-milk"));
  const auto watched = start(lesson);
  EXPECT_THAT(held_of(scene_at(*watched, 10s), "carts"),
              ElementsAre("bread, milk", "bread, milk", "bread, milk", "bread, tea", "bread, tea"));
  const auto unwatched = start(lesson);
  unwatched->run_until(Time(11s));
  for (Duration at = 10s; at <= 11s; at += 50ms) scene_at(*watched, at);
  EXPECT_EQ(watched->digest(), unwatched->digest());
  const Scene healed = scene_at(*watched, 18s);
  EXPECT_THAT(held_of(healed, "carts"), testing::Each("bread, tea"));
  EXPECT_THAT(held_of(healed, "bank"), testing::Each("$70"));
  const Body empty = MUST(Body::parse("{}"));
  const std::string history = MUST(*watched->inspect("history", empty));
  const auto has = [&](const char* pattern) { return testing::Value(history, testing::ContainsRegex(pattern)); };
  EXPECT_TRUE(has("deposits[^}]*bank"));
  EXPECT_FALSE(has("(cart|milk|cheese)[^}]*bank"));
}

TEST(LabLesson, WithoutClientsOfItsOwnReadsWhereTheFaultStrikes) {
  const auto lesson = MUST(experiment::parse_experiment("[[step]]\nat = '1s'\nfor = '6s'\ncut = 'n3 / rest'", "mine"));
  const Scene scene = scene_at(*start(lesson), 6s);
  EXPECT_THAT(held_of(scene, "bank"), ElementsAre("$70", "$70", "$100", "$70", "$70"));
  const Stage::Client& reader = scene.stage->clients.at(0);
  EXPECT_EQ(reader.node, n3);
  EXPECT_EQ(reader.exchanges.at(0).outcome, Outcome::not_done);
  EXPECT_THAT(reader.exchanges.at(1).values, ElementsAre("bread"));
  EXPECT_TRUE(reader.exchanges.at(1).is_stale);
}

TEST(LabLesson, AFileIsToldWhatIsWrongWithItsClients) {
  const std::string client = "[[client]]\nname = 'phone'\nnode = 'n1'\nrequests = ";
  for (const auto& [text, why] : std::vector<std::pair<std::string, std::string>>{
           {"shows = ['term']", "did you mean 'terms'"},
           {"shows = 'terms'", "a list of strings"},
           {"[[client]]\nname = 'phone'\nnode = 'n6'", "n1 to n5"},
           {"[[client]]\nnode = 'n1'", "needs a 'name'"},
           {"[[client]]\nname = 'phone'\nnode = 'leader'", "needs 'requests'"},
           {client + "[{keyspace = 'cart'}]", "one of this file's keyspaces"},
           {client + "[{keyspace = 'carts', at = '1h'}]", "after the end"},
           {client + "[{keyspace = 'carts', at = '2s'}, {keyspace = 'carts', at = '1s'}]", "order the requests"},
           {client + "[{keyspace = 'carts', add = 'green tea'}]", "one word"},
           {client + "[{keyspace = 'carts', write = ''}]", "1 to 16 bytes"},
           {client + "[{keyspace = 'carts', add = 'a', write = 'b'}]", "not both"},
           {client + "[{keyspace = 'carts', add = 'a'}, {keyspace = 'carts', write = 'b'}]", "not both"},
           {client + "[{keyspace = 'bank', write = '1'}, {keyspace = 'bank', write = '1'}]", "written twice"}}) {
    const auto parsed = experiment::parse_experiment(text, "mine");
    EXPECT_THAT(parsed ? "" : parsed.error().detail, HasSubstr(why)) << text;
  }
}

TEST(LabLesson, TheLecturersGuideListsTheCourse) {
  std::vector<std::string> expected;
  for (const auto& lesson : course_lessons())
    expected.push_back("| " + std::to_string(expected.size() + 1) + " | " + lesson.title + " | `" + lesson.name +
                       "` |");
  std::vector<std::string> listed;
  std::ifstream guide(places::source_dir() + "/docs/guides/teach.md");
  for (std::string line; std::getline(guide, line);) {
    if (line.find("| `lesson-") != std::string::npos) listed.push_back(line.substr(0, line.find("` |") + 3));
  }
  EXPECT_EQ(listed, expected);
}

std::uint64_t term_of(const Scene& scene) {
  Term newest;
  for (const NodeId node : scene.desk.situation.nodes) {
    if (const ReplicaStatus* replica = scene.replica("bank", node)) newest = std::max(newest, replica->term);
  }
  return newest.value();
}

// Every cost that the lesson draws or names, at its end.
std::map<std::string, std::uint64_t> costs_in(const experiment::Experiment& lesson) {
  const auto simulation = start(lesson);
  const Scene first = simulation->scene();
  const Scene struck = scene_at(*simulation, 4s);
  const Scene scene = scene_at(*simulation, lesson.length + 1s);
  std::map<std::string, std::uint64_t> costs;
  for (const std::string& keyspace : keyspaces_shown(scene)) {
    const Totals totals = scene.totals(keyspace);
    costs[keyspace + " unserved"] = totals.unserved();
    costs[keyspace + " slow"] = totals[Mark::waited];
    if (scene.shows("stale")) costs[keyspace + " stale"] = totals[Mark::stale];
    if (scene.shows("lost")) costs[keyspace + " lost"] = totals[Mark::lost];
  }
  for (const NodeId node : scene.desk.situation.nodes) {
    if (scene.shows("hints")) costs["hints"] += scene.replica("carts", node)->counters[Counter::hints_made];
    if (lesson.name == "lesson-repair")
      costs["repairs"] += scene.replica("carts", node)->counters[Counter::repairs_sent];
  }
  if (scene.shows("leader")) costs["elections"] = term_of(struck) - term_of(first);
  return costs;
}

// Clients share their carts only during a fault, and that alone loses items. So a second control
// run has a harmless fault for the same time.
TEST(LabWholeCourseOfControls, NoLessonBlamesItsFaultForWhatHappensWithoutIt) {
  const auto harmless =
      MUST(experiment::parse_experiment("[[step]]\nat = '2s'\nclock = 'n1'\nby = '+1ms'", "harmless"));
  for (const experiment::Experiment& lesson : course_lessons()) {
    if (lesson.steps.empty() || lesson.name == transfer_lesson) continue;
    const auto costs = costs_in(lesson);
    EXPECT_TRUE(std::ranges::any_of(costs, [](const auto& it) { return it.second > 0; })) << lesson.name;
    for (const bool has_harmless_fault : {false, true}) {
      experiment::Experiment control = lesson;
      control.steps = has_harmless_fault ? harmless.steps : std::vector<experiment::Step>();
      for (experiment::Step& step : control.steps) step.lasts = lesson.steps.front().lasts;
      for (const auto& [cost, count] : costs_in(control)) {
        if (costs.at(cost) == 0) continue;  // the lesson has nothing to blame
        EXPECT_LE(10 * count, costs.at(cost))
            << lesson.name << ": " << cost << (has_harmless_fault ? ", harmless fault" : "");
      }
    }
  }
}

// The lesson blames its cut for a lock that lasts seconds.
TEST(LabLesson, WithoutTheCutATransferUnlocksAtOnce) {
  const auto simulation = start(MUST(experiment::find_experiment(std::string(transfer_lesson))), /*only_asks=*/true);
  EXPECT_THAT(scene_at(*simulation, 3s).stage->keys.at(1).held,
              testing::Each(testing::Pair(testing::_, ElementsAre("100"))));
  const Body transfer = MUST(Body::parse(R"({"node": "n1", "transfer": true})"));
  MUST(simulation->act("follow", transfer));
  const Scene scene = scene_at(*simulation, simulation->now().time_since_epoch() + 200ms);
  EXPECT_THAT(scene.transfer->trace, testing::Contains(HasSubstr("has applied")));
  EXPECT_TRUE(state_of(scene.transfer->to, scene).locked.empty());
}

}  // namespace lesson_test
}  // namespace
}  // namespace rift::chaos::lab
