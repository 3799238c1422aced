// Follows a transfer, and plays the lesson that cuts one, through the calls of the page.
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/file.h"
#include "chaos/experiment/run.h"
#include "chaos/lab/sim/session.h"
#include "chaos/run/sim_system.h"
#include "tests/kit/seeds.h"

namespace rift::chaos::lab {
namespace {
namespace transfer_test {

using nlohmann::json;
using testing::ContainsRegex;
using testing::HasSubstr;

struct Page {
  explicit Page(const json& link, const Session::Options& options = {}) : session(options) {
    scene = call("open", {{"link", link}});
    while (scene["sim"]["now"] < scene["sim"]["target"]) pass(0);
  }
  json call(const char* name, const json& body = json::object()) {
    return json::parse(session.call(name, body.dump()));
  }
  void pass(int milliseconds) { scene = call("advance", {{"by", milliseconds * 1000}}); }
  void pass_until_told(const std::string& words) {
    while (scene["transfer"].dump().find(words) == std::string::npos) {
      if (scene["playing"]["name"] == "") throw std::runtime_error(words + " is not in " + scene["transfer"].dump());
      pass(250);
    }
  }
  json& account(std::size_t position) { return scene["transfer"]["accounts"][position]; }
  // The labels of what nodes did by themselves, and of the client's messages.
  std::string own_steps() {
    std::string labels;
    for (const json& step : scene["sim"]["trails"][0]["steps"]) {
      if (step["id"] == 0) labels += step["label"].get<std::string>() + " ";
    }
    return labels;
  }

  Session session;
  json scene;
};

std::string completions_of(const std::string& history) {
  std::string all;
  std::istringstream lines(history);
  for (std::string line; std::getline(lines, line);) {
    json event = json::parse(line);
    for (const char* field : {"index", "side"}) event.erase(field);
    if (std::exchange(event["process"], 0) != "nemesis" && event["type"] != "invoke") all += event.dump() + "\n";
  }
  return all;
}

void expect_link_and_file_repeat(Page& page) {
  EXPECT_EQ(json::diff(page.scene, Page(page.scene["sim"]["link"]).scene).dump(), "[]");
  const auto saved = MUST(experiment::parse_experiment(page.call("experiment")["text"], "saved"));
  std::string history;
  run::SimSystem system(saved.seed);
  const auto outcome = MUST(experiment::run_experiment(
      saved, system, {.seed = saved.seed, .history = [&](std::string_view line) { history += line; }}));
  const check::Row& bank = outcome.results.rows.front();
  EXPECT_THAT(bank.verdict, testing::Not(testing::AnyOf(check::Verdict::fail, check::Verdict::error)))
      << bank.reasons.at(0);
  const std::string in_lab = completions_of(page.call("history")["text"]);
  EXPECT_THAT(in_lab, HasSubstr("-30"));
  EXPECT_EQ(completions_of(history).substr(0, in_lab.size()), in_lab);
}

void expect_lesson_holds(int seed) {
  SCOPED_TRACE(seed);
  Page page({{"seed", seed}, {"lesson", "lesson-transfer"}});
  for (const char* words : {"Both keys are locked", "Read bob at ONE"}) {
    page.pass_until_told(words);
    EXPECT_EQ(page.account(0)["has_quorum"], false);
    EXPECT_FALSE(page.account(0)["locked"].empty());
    EXPECT_NE(page.account(1)["leader"], "");
    EXPECT_EQ(page.account(1)["locked"], page.account(1)["owners"]);
  }
  EXPECT_THAT(page.call("node", {{"node", page.account(1)["leader"]}}).dump(),
              ContainsRegex(R"("intents":1,"keyspace":"bank/1".*prepare bob)"));
  EXPECT_THAT(page.call("follow", {{"node", "n1"}}).dump(), HasSubstr("its own transfer"));
  page.pass_until_told("has unlocked bob");
  EXPECT_EQ(page.scene["troubles"].size(), 1U) << "the coordinator is still cut off";
  while (page.scene["playing"]["name"] != "") page.pass(1000);
  for (const char* claim : {"tells its client “not done”",
                            "Read bob at MAJORITY → Not done: [^\"]* in bank/1 [^\"]* waits for the decision of bank/0",
                            "Write erin, also in bank/1 → Done", "Read bob at ONE → n. returned: “100”"})
    EXPECT_THAT(page.scene["transfer"]["story"].dump(), ContainsRegex(claim));
  EXPECT_EQ(page.scene["finished"]["measured"][1], "alice has 100 and bob has 100: the total is 200.");
  EXPECT_TRUE(page.account(0)["locked"].empty() && page.account(1)["locked"].empty());
  EXPECT_THAT(page.own_steps(), ContainsRegex(" lock .*lock .*refused .*inquire .*unlock .*release .*unlock "));
  if (seed <= 3) expect_link_and_file_repeat(page);
}

TEST(LabTransfer, AHealthyPartitionsKeyWaitsForTheQuorumOfTheHomePartition) { expect_lesson_holds(1); }

TEST(LabWholeCourseOfTransfers, TheCutHitsWithEverySeed) {
  for (int seed = 1; seed <= scaled_seeds(20); ++seed) expect_lesson_holds(seed);
}

TEST(LabTransfer, IsFollowedThroughPrepareDecideAndFinish) {
  Page page({{"seed", 2}, {"sharded", true}});
  for (const char* node : {"n1", "n2", "n3"}) {
    page.call("follow", {{"node", node}, {"transfer", true}});
    for (int i = 0; i < 4; ++i) page.pass(7);
    page.pass(1000);
    EXPECT_THAT(
        page.own_steps(),
        ContainsRegex("^transfer prepare (prepare lock|lock prepare) lock decide commit finish apply done forget $"));
    EXPECT_THAT(page.scene["transfer"]["trace"].dump(),
                ContainsRegex("has locked.*has locked.*bank/0 has committed.*bank/1 has applied"));
  }
  EXPECT_THAT(page.scene["sim"]["trails"].dump(), HasSubstr("alice has 10, and bob has 190"));
  expect_link_and_file_repeat(page);
}

TEST(LabTransfer, SaysWhyItCannotRun) {
  EXPECT_THAT(Page(json::object()).call("follow", {{"node", "n1"}, {"transfer", true}}).dump(),
              HasSubstr("several partitions"));
  auto lesson = MUST(experiment::find_experiment("lesson-transfer"));
  lesson.keyspaces.front().copies = 5;
  EXPECT_THAT(Page({{"lesson", lesson.name}}, {.file = lesson}).scene["error"].dump(),
              HasSubstr("share only one node"));
  for (const char* rest : {"to = 'b'", "amount = 1", "to = 'a'\namount = 1", "to = 'b'\namount = 1\nvalue = ''"}) {
    const auto parsed = experiment::parse_experiment(
        std::string("[[request]]\nat = '1s'\nkeyspace = 'bank'\nnode = 'n1'\nkey = 'a'\n") + rest, "file");
    EXPECT_THAT(parsed ? "" : parsed.error().detail, HasSubstr("a transfer needs"));
  }
}

TEST(LabTransfer, ALessonWhoseCutMissesGivesNoAnswer) {
  Page page(json{{"lesson", "lesson-transfer"}});
  page.pass_until_told("Both keys are locked");
  page.call("heal", {{"troubles", {"2", "3"}}});
  for (int i = 0; i < 3; ++i) page.pass(2000);
  EXPECT_THAT(page.scene["error"].dump(), HasSubstr("the cut missed"));
  EXPECT_EQ(page.scene["playing"]["name"], "");
  EXPECT_EQ(page.scene["finished"]["name"], "");
}

}  // namespace transfer_test
}  // namespace
}  // namespace rift::chaos::lab
