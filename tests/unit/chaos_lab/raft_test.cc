// The lab's view of Raft, through the calls of the page.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "chaos/lab/sim/session.h"
#include "tests/kit/seeds.h"

namespace rift::chaos::lab {
namespace {
namespace raft_test {

using nlohmann::json;
using testing::HasSubstr;
using testing::MatchesRegex;
using testing::Not;

class RaftTab {
 public:
  explicit RaftTab(const json& link) { go("open", {{"link", link}}); }

  json call(const std::string& name, const json& body = json::object()) {
    return json::parse(session_.call(name, body.dump()));
  }
  json go(const std::string& name, const json& body) {
    json sim = call(name, body).at("sim");
    while (sim["now"] < sim["target"]) sim = call("advance", {{"by", 0}}).at("sim");
    return sim;
  }
  json pass(std::int64_t milliseconds) {
    const std::int64_t now = go("advance", {{"by", 0}}).at("now");
    return go("seek", {{"to", now + 1000 * milliseconds}}).at("raft");
  }
  // Returns the view at the next event of this kind, which must come within a few steps.
  json step_to(const std::string& kind) {
    for (int i = 0; i < 40; ++i) {
      const json sim = call("step", {{"raft", true}}).at("sim");
      for (const json& event : sim["raft"]["events"]) {
        if (event["kind"] == kind && event["at"] == sim["now"]) return sim["raft"];
      }
      if (sim["notice"] != "") break;
    }
    throw std::runtime_error("no event “" + kind + "”: " + pass(0)["events"].dump(1));
  }
  void cut_off_leader() { call("strike", {{"action", "cut"}, {"where", "leader / rest"}}); }

 private:
  Session session_{Session::Options()};
};

std::string joined(const json& raft, const char* field) {
  std::string text;
  for (const json& event : raft["events"]) text += event[field].get<std::string>() + ",";
  return text;
}

// The position of the leader of the highest term.
std::size_t leader_in(const json& raft) {
  const json& nodes = raft["nodes"];
  const auto rank = [](const json& it) { return it["role"] == "leader" ? it["term"].get<int>() : 0; };
  const auto found = std::ranges::max_element(nodes, {}, rank);
  EXPECT_EQ((*found)["role"], "leader");
  return static_cast<std::size_t>(found - nodes.begin());
}

void expect_split_vote(int seed, int nodes, int rate) {
  SCOPED_TRACE(testing::Message() << "seed " << seed << ", " << nodes << " nodes, rate " << rate);
  RaftTab tab(json{{"seed", seed}, {"nodes", nodes}});
  tab.call("settings", {{"rate", rate}});
  const int term = tab.pass(300 + 37 * (seed % 11))["nodes"][0]["term"];
  ASSERT_FALSE(tab.call("split-vote").contains("failed"));
  const json split = tab.step_to("split");
  std::map<std::string, int> votes;
  for (const json& node : split["nodes"]) {
    if (node["term"] == term + 1 && node["vote"] != "") ++votes[node["vote"]];
  }
  EXPECT_EQ(votes.size(), 2U);
  for (const auto& [candidate, count] : votes) EXPECT_LE(2 * count, nodes) << candidate;
  const json elected = tab.step_to("elected");
  EXPECT_GE(elected["nodes"][leader_in(elected)]["term"], term + 2);
  const json scene = tab.call("advance", {{"by", 0}});
  EXPECT_EQ(scene["troubles"].size(), 1U) << "only the old leader is still down";
  EXPECT_EQ(scene["wrong"], "");
}

// Compares the narration with the logs themselves.
void expect_overwritten_entries(int seed) {
  SCOPED_TRACE(testing::Message() << "seed " << seed);
  RaftTab tab(json{{"seed", seed}, {"lesson", "lesson-overwritten-entries"}});
  const std::size_t old = leader_in(tab.step_to("uncommitted"));
  tab.step_to("superseded");
  const json apart = tab.pass(2000);
  const json& leader = apart["nodes"][leader_in(apart)];
  std::map<int, json> conflicts;  // by index
  for (std::size_t row = 0; row < apart["indexes"].size(); ++row) {
    const json& own = apart["nodes"][old]["log"][row]["entry"];
    if (own.is_null() || own == leader["log"][row]["entry"]) continue;
    EXPECT_GT(apart["indexes"][row], apart["nodes"][old]["commit"]);
    EXPECT_LT(own["term"], leader["log"][row]["entry"]["term"]);
    conflicts[apart["indexes"][row]] = own;
  }
  ASSERT_FALSE(conflicts.empty());

  tab.step_to("outcome");
  const json healed = tab.pass(1000);
  const json& log = healed["nodes"][old]["log"];
  for (const auto& [index, entry] : conflicts) {
    const auto row =
        static_cast<std::size_t>(std::ranges::find(healed["indexes"], json(index)) - healed["indexes"].begin());
    EXPECT_EQ(log.at(row)["overwritten"], entry);
    EXPECT_EQ(log.at(row)["entry"], healed["nodes"][leader_in(healed)]["log"][row]["entry"]);
  }
  EXPECT_THAT(joined(healed, "kind"),
              MatchesRegex("fault,uncommitted,.*elected,.*superseded,.*fault,.*follows,overwritten,outcome,"));
  EXPECT_THAT(joined(healed, "kind"), HasSubstr("step-down"));
  EXPECT_THAT(joined(healed, "words"), testing::ContainsRegex("were told “unknown” for [1-9].* None was told “done”"));
}

TEST(LabRaft, AVoteSplitsOnDemandAndALaterTermHasALeader) {
  expect_split_vote(1, 5, 100);
  expect_split_vote(2, 6, 0);
}

TEST(LabRaft, AnIsolatedLeadersEntriesAreOverwritten) { expect_overwritten_entries(1); }

TEST(LabRaftSeeds, EveryVoteSplits) {
  for (int seed = 1; seed <= scaled_seeds(100); ++seed) expect_split_vote(seed, 5, seed % 10 == 0 ? 1000 : 100);
  for (int seed = 1; seed <= scaled_seeds(20); ++seed) expect_split_vote(seed, 6 + seed % 4, seed % 5 == 0 ? 0 : 100);
}

TEST(LabRaftSeeds, TheLessonAlwaysOverwritesEntries) {
  for (int seed = 1; seed <= scaled_seeds(20); ++seed) expect_overwritten_entries(seed);
}

TEST(LabRaft, ASplitVoteRepeatsInALinkAndAfterGoingBack) {
  RaftTab tab(json{{"seed", 3}, {"at", 500'000}});
  tab.call("split-vote");
  const json split = tab.step_to("split");
  const json sim = tab.go("advance", {{"by", 0}});
  EXPECT_EQ(sim["actions"][0]["words"], "split the vote");
  const json opened = RaftTab(sim["link"]).go("advance", {{"by", 0}});
  EXPECT_EQ(opened["raft"], split);
  EXPECT_EQ(opened["digest"], sim["digest"]);
  tab.pass(1500);
  EXPECT_EQ(tab.go("seek", {{"to", sim["now"]}})["raft"], split);
}

TEST(LabRaft, ASplitVoteIsRefusedOrGivenUpWithoutLeftovers) {
  EXPECT_THAT(RaftTab(json{{"nodes", 4}}).call("split-vote").value("failed", ""), HasSubstr("needs five replicas"));
  RaftTab tab(json{{"at", 500'000}});
  tab.call("split-vote");
  EXPECT_THAT(tab.call("split-vote").value("failed", ""), HasSubstr("heal everything first"));
  tab.pass(300);
  EXPECT_EQ(tab.call("advance", {{"by", 0}})["troubles"].size(), 6U) << "a cut, a kill and four pauses";
  tab.call("heal", {{"troubles", {"3"}}});
  tab.pass(300);
  EXPECT_EQ(tab.call("advance", {{"by", 0}})["troubles"].size(), 1U);
}

TEST(LabRaft, HeartbeatsResetTheTimersWhichOtherwiseRunDown) {
  RaftTab tab(json{{"seed", 1}});
  tab.call("settings", {{"rate", 0}});
  json raft = tab.pass(2000);
  const std::size_t leader = leader_in(raft);
  const std::size_t follower = (leader + 1) % 5;
  EXPECT_TRUE(raft["nodes"][leader]["timer"].is_null());
  EXPECT_GT(raft["nodes"][follower]["timer"], 400'000);
  EXPECT_EQ(joined(raft, "kind"), "");
  tab.cut_off_leader();  // or the followers would notice the kill at once
  tab.call("strike", {{"action", "kill"}, {"where", "leader"}});
  const int before = tab.pass(20)["nodes"][follower]["timer"];
  raft = tab.pass(300);
  EXPECT_NEAR(before - raft["nodes"][follower]["timer"].get<int>(), 300'000, 1000);
  EXPECT_EQ(raft["nodes"][leader]["role"], "down");
  EXPECT_EQ(raft["nodes"][leader]["log"], raft["nodes"][follower]["log"]);
  EXPECT_FALSE(raft["nodes"][leader]["log"].back()["entry"].is_null());
}

TEST(LabRaft, EntriesThatAreCommittedLateAreNotCalledOverwritten) {
  RaftTab tab(json{{"seed", 1}});
  tab.call("settings", {{"rate", 500}});
  const json before = tab.pass(500);
  const std::size_t leader = leader_in(before);
  tab.call("strike", {{"action", "delay"}, {"where", "leader > rest"}, {"by", "250ms"}});
  tab.step_to("uncommitted");
  tab.call("heal");
  EXPECT_THAT(joined(tab.pass(1500), "kind"), Not(HasSubstr("overwritten")));
  EXPECT_EQ(leader_in(tab.pass(0)), leader);
}

// The first put times out at the paused leader, which appends it after the heal.
TEST(LabRaft, ALaterWriteOfTheSameValueDoesNotAcknowledgeAnOverwrittenEntry) {
  json link = json::parse(R"({"nodes": 3, "at": 13068968, "actions": [
      {"at": 600000, "strike": {"action": "delay", "by": "300ms", "where": "leader / rest"}},
      {"at": 2600004, "strike": {"action": "pause", "where": "n2"}},
      {"at": 2900007,
       "key": {"key": "my-cart", "keyspace": "bank", "level": "majority", "node": "n1", "value": "milk"}},
      {"at": 4868959, "heal": {}},
      {"at": 5868964, "follow": {"node": "n2"}}]})");
  // Which node leads, and whether it is deposed, depends on the seed.
  for (int seed = 23; seed <= 99; ++seed) {
    link["seed"] = seed;
    const std::string words = joined(RaftTab(link).pass(0), "words");
    ASSERT_THAT(words, Not(HasSubstr("has lost an acknowledged write"))) << seed;
    if (words.find("deletes its uncommitted") != std::string::npos) return;
  }
  FAIL() << "no seed overwrote an entry";
}

TEST(LabRaft, RequestsFailInAnElectionDuringASplitVote) {
  RaftTab tab(json{{"seed", 3}, {"nodes", 5}, {"at", 1'000'000}});
  tab.call("split-vote");
  for (int look = 0; look < 10; ++look) {
    tab.pass(250);
    const json bank = tab.call("advance", {{"by", 0}})["lanes"][0];
    EXPECT_EQ(bank["totals"]["refused"], 0) << bank["service"];
  }
  EXPECT_GT(tab.call("advance", {{"by", 0}})["lanes"][0]["totals"]["election"], 0);
}

TEST(LabRaftSeeds, ASnapshotOverwritesEntriesInFreePlay) {
  RaftTab tab(json{{"seed", 1}});
  tab.call("settings", {{"rate", 1000}});
  tab.pass(500);
  tab.cut_off_leader();
  tab.pass(40'000);
  tab.call("heal");
  EXPECT_THAT(joined(tab.step_to("outcome"), "words"), testing::ContainsRegex("takes the snapshot.*None was told"));
}

}  // namespace raft_test
}  // namespace
}  // namespace rift::chaos::lab
