// The simulated lab, through the calls of the page.
#include "chaos/lab/sim/session.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "chaos/experiment/file.h"
#include "chaos/experiment/run.h"
#include "chaos/run/sim_system.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;
using testing::HasSubstr;

class Tab {
 public:
  json call(const std::string& name, const json& body = json::object()) {
    return json::parse(session_.call(name, body.dump()));
  }
  json pass(std::uint64_t milliseconds) {
    for (; milliseconds > 1000; milliseconds -= 1000) call("advance", {{"by", 1'000'000}});
    return call("advance", {{"by", milliseconds * 1000}});
  }
  json go(const std::string& name, const json& body) {
    json scene = call(name, body);
    while (scene["sim"]["now"] < scene["sim"]["target"]) scene = pass(0);
    return scene;
  }
  json strike(const std::string& action, const std::string& where) {
    return call("strike", {{"action", action}, {"where", where}});
  }

  // Many of these are refused, and some only look.
  void do_anything(Rng& rng) {
    const auto pick = [&rng](const std::vector<std::string>& words) { return words[rng.below(words.size())]; };
    const std::string node = pick({"n1", "n2", "n3"});
    const std::string keyspace = pick({"bank", "carts"});
    const std::string level = pick({"one", "majority", "all"});
    const std::string links =
        pick({"n1, n2 / rest", "leader / rest", "n3 > n1", "any > rest", "each", "n2 / n3", "c / n1"});
    const std::vector<std::pair<std::string, json>> calls = {
        {"strike", {{"action", "cut"}, {"where", links}}},
        {"strike", {{"action", "delay"}, {"where", links}, {"by", "70ms"}}},
        {"strike",
         {{"action", pick({"kill", "pause", "restart"})}, {"where", pick({node, node, "leader", "minority"})}}},
        {"strike", {{"action", "clock"}, {"where", node}, {"by", pick({"+60s", "-2s"})}}},
        {"heal", json::object()},
        {"heal", {{"troubles", {pick({"1", "2", "3"})}}}},
        {"settings", {{"rate", rng.below(150)}, {"keyspace", keyspace}, {"write", level}}},
        {"key", {{"keyspace", keyspace}, {"key", "k\"\n\x7f é"}, {"value", node}, {"node", node}, {"level", level}}},
        {"key", {{"keyspace", keyspace}, {"key", "my-cart"}, {"node", node}, {"level", level}}},
        {"follow", {{"node", node}}},
        {"node", {{"node", node}}},
        {"copies", {{"keyspace", keyspace}, {"key", "lab/cart:3"}}},
        {"step", {{"heartbeats", true}}}};
    const auto& [name, body] = calls[rng.below(calls.size())];
    call(name, body);
    if (rng.chance(0.7)) pass(rng.below(900));
  }

 private:
  Session session_{Session::Options()};
};

// Without the numbers and sides that only a whole history has.
std::vector<std::string> completions_in(const std::string& history) {
  std::vector<std::string> lines;
  std::istringstream stream(history);
  for (std::string line; std::getline(stream, line);) {
    json event = json::parse(line);
    if (event["type"] == "invoke" || event["process"] == "nemesis") continue;
    for (const char* field : {"index", "process", "side"}) event.erase(field);
    lines.push_back(event.dump());
  }
  return lines;
}

std::string labels_of(const json& trail) {
  std::string labels;
  for (const json& step : trail["steps"]) labels += step["label"].get<std::string>() + ",";
  return labels;
}

class LabScenario : public testing::TestWithParam<int> {};

TEST_P(LabScenario, ItsLinkAndItsExperimentFileGiveTheSameHistory) {
  Tab tab;
  const bool is_lesson = GetParam() % 3 == 0;
  tab.call("open",
           {{"link",
             {{"seed", GetParam()}, {"nodes", 3 + GetParam() % 4}, {"lesson", is_lesson ? "lesson-4-leader" : ""}}}});
  tab.pass(500);
  if (GetParam() == 2) {
    tab.call("split-vote");
    EXPECT_THAT(tab.pass(2000)["sim"]["raft"].dump(), HasSubstr("is split"));
  }
  Rng rng(static_cast<std::uint64_t>(GetParam()));
  for (int i = 0; i < 25; ++i) tab.do_anything(rng);
  json seen = tab.pass(1);
  EXPECT_EQ(seen["wrong"], "");
  json opened = Tab().go("open", {{"link", seen["sim"]["link"]}});
  opened["sim"]["notice"] = seen["sim"]["notice"];  // tells of actions that were partly done
  EXPECT_EQ(json::diff(seen, opened).dump().substr(0, 500), "[]");

  const auto saved = MUST(experiment::parse_experiment(tab.call("experiment")["text"], "saved"));
  std::string history;
  run::SimSystem system(saved.seed);
  const auto outcome = MUST(experiment::run_experiment(
      saved, system, {.seed = saved.seed, .history = [&](std::string_view line) { history += line; }}));
  for (const check::Row& row : outcome.results.rows)
    EXPECT_THAT(row.verdict, testing::Not(testing::AnyOf(check::Verdict::fail, check::Verdict::error)))
        << row.reasons.at(0);
  const auto in_lab = completions_in(tab.call("history")["text"]);
  const auto in_run = completions_in(history);
  ASSERT_GT(in_lab.size(), 50U);
  ASSERT_GE(in_run.size(), in_lab.size());
  for (std::size_t i = 0; i < in_lab.size(); ++i) ASSERT_EQ(in_lab[i], in_run[i]) << i;
}
INSTANTIATE_TEST_SUITE_P(Seeds, LabScenario, testing::Range(1, 7));

TEST(LabSession, NothingIsLostWithoutAFaultEvenAtTheHighestRate) {
  Tab tab;
  tab.call("settings", {{"rate", 1000}});
  EXPECT_EQ(tab.pass(3000)["lanes"][1]["totals"]["lost"], 0);
  tab.call("settings", {{"rate", 100}});
  tab.strike("cut", "n1, n2 / rest");
  tab.pass(3000);
  tab.call("heal");
  const json scene = tab.pass(5000);
  EXPECT_EQ(scene["lanes"][0]["totals"]["lost"], 0);
  EXPECT_GT(scene["lanes"][1]["totals"]["lost"], 0);
}

TEST(LabSession, StepsThroughAnElectionVoteByVote) {
  Tab tab;
  tab.pass(1000);
  tab.strike("kill", "leader");
  std::string labels;
  for (int i = 0; i < 100 && !labels.ends_with("new leader,"); ++i) {
    const json sim = tab.call("step")["sim"];
    const std::size_t before = labels.size();
    for (const json& message : sim["messages"]) {
      if (message["ends"] == sim["now"]) labels += message["label"].get<std::string>() + ",";
    }
    ASSERT_GT(labels.size(), before) << "each step ends when a message does";
  }
  EXPECT_THAT(labels, testing::MatchesRegex("pre-vote\\?,.*pre-vote,.*vote\\?.*,vote,(.*,)?vote,.*new leader,"));
}

TEST(LabSession, FollowsAWriteAndItsHint) {
  Tab tab;
  tab.go("open", {{"link", {{"seed", 3}}}});  // with some seeds, anti-entropy overtakes the hint
  tab.strike("cut", "n5 / rest");
  tab.pass(3000);
  tab.call("follow", {{"node", "n2"}});
  const json trails = tab.pass(3000)["sim"]["trails"];
  EXPECT_THAT(labels_of(trails[0]), testing::MatchesRegex("put,.*log entry,.*ack,.*ack,.*commit,.*done,.*"));
  EXPECT_THAT(labels_of(trails[1]), testing::MatchesRegex("put,store,.*done,.*keep hint,"));
  const json replicas = tab.call("node", {{"node", "n2"}})["replicas"];
  EXPECT_EQ(replicas[0]["log"].back()["words"], "put my-account");
  EXPECT_EQ(replicas[0]["log"].back()["index"], replicas[0]["commit"]);
  EXPECT_EQ(replicas[1]["hints"].at(0)["owner"], "n5");
  const json key = {{"keyspace", "carts"}, {"key", "my-cart"}};
  EXPECT_EQ(tab.call("copies", key)["copies"][4]["holds"], "nothing");
  tab.call("heal");
  EXPECT_THAT(labels_of(tab.pass(5000)["sim"]["trails"][1]),
              testing::EndsWith("hint offer,hint reply,hint,ack,delete hint,"));
  EXPECT_EQ(tab.call("copies", key)["copies"][4]["holds"], "“milk”");
}

TEST(LabSession, ATrailHasNoStepsOfOtherWritesToItsKey) {
  Tab tab;
  tab.call("follow", {{"node", "n1"}});
  const json trails = tab.pass(1000)["sim"]["trails"];
  for (const char* keyspace : {"bank", "carts"})
    tab.call("key", {{"keyspace", keyspace}, {"key", "my-cart"}, {"value", "tea"}, {"node", "n2"}, {"level", "all"}});
  EXPECT_EQ(tab.pass(1000)["sim"]["trails"], trails);
}

TEST(LabSession, AFileRepeatsFaultsThatBeganWhileAllNodesWereDown) {
  Tab tab;
  tab.pass(1000);
  tab.strike("kill", "all");
  tab.strike("cut", "n1 / n2");
  EXPECT_THAT(tab.call("follow", {{"node", "n1"}}).value("failed", ""), HasSubstr("n1 is down"));
  const auto saved = MUST(experiment::parse_experiment(tab.call("experiment")["text"], "saved"));
  run::SimSystem system(saved.seed);
  EXPECT_EQ(MUST(experiment::run_experiment(saved, system, {})).injected.size(), 6U);
}

TEST(LabSession, GoingBackKeepsTheFutureUntilSomethingElseIsDone) {
  Tab tab;
  const json early = tab.pass(1000)["sim"];
  tab.strike("cut", "n1 / rest");
  const json late = tab.pass(2000)["sim"];
  EXPECT_EQ(tab.go("seek", {{"to", early["now"]}})["sim"]["digest"], early["digest"]);
  EXPECT_TRUE(tab.strike("kill", "n77").contains("failed"));
  EXPECT_EQ(tab.go("seek", {{"to", late["now"]}})["sim"], late);
  tab.go("seek", {{"to", early["now"]}});
  tab.strike("kill", "n2");
  const json other = tab.pass(2000);
  EXPECT_EQ(other["title"], "n2 is down.");
  ASSERT_EQ(other["sim"]["branches"].size(), 1U);
  const json again = tab.go("open", {{"link", other["sim"]["branches"][0]["link"]}})["sim"];
  EXPECT_EQ(again["digest"], late["digest"]);
  EXPECT_THAT(again["branches"].at(0)["words"].get<std::string>(), HasSubstr("kill n2"));
}

TEST(LabSession, RefusesBadLinksAndKeepsItsScenario) {
  Tab tab;
  const json before = tab.pass(100);
  for (const char* link :
       {"7", R"({"seed":-1})", R"({"seed":1e30})", R"({"nodes":1000})", R"({"lesson":"../x"})", R"({"at":1e12})",
        R"({"actions":{}})", R"({"actions":[1]})", R"({"actions":[{"at":3602000000,"heal":{}}]})",
        R"({"actions":[{"at":1,"open":{}}]})", R"({"actions":[{"heal":{}}]})",
        R"({"actions":[{"at":2,"heal":{}},{"at":1,"heal":{}}]})", R"({"x":[[[[[[[[1]]]]]]]]})"})
    EXPECT_TRUE(tab.call("open", {{"link", json::parse(link)}}).contains("failed")) << link;
  EXPECT_TRUE(tab.call("open", {{"link", {{"digest", std::string(20'000, 'x')}}}}).contains("failed"));
  EXPECT_EQ(tab.pass(0), before);
  const auto notice = [&](const char* link) {
    return tab.go("open", {{"link", json::parse(link)}})["sim"]["notice"].get<std::string>();
  };
  EXPECT_THAT(notice(R"({"at":9,"digest":"\""})"), HasSubstr("differs from what the link's author saw"));
  EXPECT_THAT(notice(R"({"at":9,"actions":[{"at":1,"strike":{"action":"clock","where":"n1","by":"999999h"}}]})"),
              HasSubstr("between 1ms and 24h"));
}

TEST(LabSession, BoundsDelaysFaultsAndBranches) {
  Tab tab;
  const auto delay = [&](const char* by) {
    return tab.call("strike", {{"action", "delay"}, {"where", "n1 / n2 / n3 / n4 / n5"}, {"by", by}})
        .value("failed", "");
  };
  EXPECT_THAT(delay("6s"), HasSubstr("at most 5s"));
  for (int i = 0; i < 100; ++i) ASSERT_EQ(delay("1s"), "") << "ten links each";
  EXPECT_THAT(delay("1s"), HasSubstr("at most 1,000 faults"));
  for (int rate = 1; rate <= 10; ++rate) {
    tab.call("start-again");
    tab.call("settings", {{"rate", rate}});
  }
  EXPECT_EQ(tab.pass(0)["sim"]["branches"].size(), 8U);
}

TEST(LabSession, EveryScenarioFitsIntoALink) {
  Tab tab;
  json answer;
  for (int i = 0; i < 1000 && !answer.contains("failed"); ++i)
    answer = tab.call("heal", {{"troubles", {std::string(100, 'x')}}});
  EXPECT_THAT(answer.value("failed", ""), HasSubstr("would not fit into a link"));
  const json sim = tab.pass(100)["sim"];
  EXPECT_EQ(Tab().go("open", {{"link", sim["link"]}})["sim"], sim);
}

}  // namespace
}  // namespace rift::chaos::lab
