// From a small history through the checkers to the report: users' programs and other stores.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/report/comparison.h"
#include "example_story.h"

namespace rift::chaos::report {
namespace {

using check::Kind;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class JudgedRun : public testing::Test {
 protected:
  check::Operation& record(NodeId node, Kind kind, const char* value, std::int64_t at) {
    check::Operation& op = outcome_.history.operations.emplace_back();
    op.index = outcome_.history.operations.size();
    op.keyspace = "shop";
    op.key = "k";
    op.node = node;
    op.kind = kind;
    op.value = value;
    op.scheduled = op.invoke = at_ms(at);
    op.complete = at_ms(at + 1);
    op.outcome = Outcome::done;
    return op;
  }

  Story judged(const char* final_value, const std::string& store = "") {
    check::Evidence evidence;
    evidence.keyspace = "shop";
    evidence.has_versions = store.empty();
    evidence.operations = outcome_.history.operations;
    evidence.timeline = outcome_.timeline = example_timeline();
    evidence.faults = {{"cut", evidence.timeline.cut, evidence.timeline.heal}};
    evidence.final_state = check::FinalState{{"k", {final_value}}};
    evidence.owners = 1;
    evidence.links = example_cut().effect.links;
    evidence.digests = {"same"};
    outcome_.injected = {example_cut()};
    outcome_.leaders = {{at_ms(0), "shop", NodeId(1)}};
    outcome_.results.rows = {check::judge(evidence, {}, demands_)};
    outcome_.results.rows[0].store = store;
    return make_story(example_experiment(), outcome_);
  }

  check::Demands demands_{.majority = {},
                          .minority = {},
                          .healed = check::Service::any,
                          .attempts_per_side_min = 0,
                          .contended_keys_min = 0};
  experiment::Outcome outcome_;
};

TEST_F(JudgedRun, GivesRoamingClientsALaneAndShowsTheirWaiting) {
  record(check::any_node, Kind::write, "a", -100);
  record(check::any_node, Kind::write, "b", 9000).complete = at_ms(13000);
  record(check::any_node, Kind::write, "c", 14000);
  const Story story = judged("c");
  EXPECT_EQ(story.results.rows[0].verdict, check::Verdict::pass);
  EXPECT_THAT(full_summary(story), HasSubstr("served all 2 requests; 1 served request waited up to 4.0 s"));
  for (const char* line : {"whole run +3/0/0\n", "roaming clients +100 %\n", "stale reads +-\n"})
    EXPECT_THAT(table(story), ContainsRegex(line));
  EXPECT_THAT(table(story), Not(ContainsRegex("never|node side")));
  EXPECT_THAT(html(story), AllOf(HasSubstr(">any</text>"), HasSubstr("<path class='wait'")));
  const Story lossy = judged("a");
  for (const std::string& text : {html(lossy), table(lossy), results_json(lossy)})
    EXPECT_THAT(text, Not(HasSubstr("n0")));
}

TEST_F(JudgedRun, DrawsTheCycleOfAWriteSkew) {
  record(NodeId(1), Kind::txn, R"([["r","<y>",null],["append","k",1]])", 9000);
  record(NodeId(2), Kind::txn, R"([["r","k",null],["append","<y>",2]])", 9000);
  record(NodeId(2), Kind::txn, R"([["r","k",[1]]])", 9100);
  const Story story = judged("1");
  EXPECT_EQ(story.results.rows[0].verdict, check::Verdict::fail);
  EXPECT_THAT(full_summary(story), HasSubstr("G2 (write skew), which strict-serializable forbids"));
  EXPECT_THAT(table(story), HasSubstr("rw: T1 read <y> without 2, which T2 appended"));
  EXPECT_THAT(html(story), AllOf(HasSubstr(">rw on &lt;y&gt;</text>"), Not(HasSubstr("<y>"))));
  EXPECT_THAT(results_json(story), HasSubstr("\"G2\""));
  demands_.anomalies = check::Violation::must_show;
  EXPECT_EQ(judged("1").results.rows[0].verdict, check::Verdict::expected);
  record(NodeId(2), Kind::txn, R"([["append","k",3]])", 9200);
  EXPECT_THAT(full_summary(judged("1")), HasSubstr("an append from transaction 4"));
}

TEST_F(JudgedRun, ExplainsWhyADoneRequestWasNotServedDuringTheFault) {
  record(NodeId(1), Kind::write, "a", 9000).complete = at_ms(26000);
  EXPECT_THAT(table(judged("a")), ContainsRegex(" 0 %\n.* 1/0/0\n  served only after the fault +1\n"));
}

TEST_F(JudgedRun, CountsByTheTimesOfTheRunThatARowComesFrom) {
  record(NodeId(1), Kind::write, "a", 9000);
  record(NodeId(1), Kind::write, "b", 24000);
  judged("b");
  outcome_.timeline.heal = at_ms(20000);
  EXPECT_THAT(full_summary(make_story(example_experiment(), outcome_)), HasSubstr("served all 2 requests"));
}

TEST_F(JudgedRun, NeitherPassesNorFailsASideWithoutClients) {
  record(check::any_node, Kind::write, "a", 9000);
  demands_.minority.writes = check::Service::none;
  EXPECT_EQ(judged("a").results.rows[0].verdict, check::Verdict::inconclusive);
  demands_.minority = {};
  demands_.first_success_within = std::chrono::seconds(1);
  EXPECT_EQ(judged("a").results.rows[0].verdict, check::Verdict::inconclusive);
}

TEST_F(JudgedRun, IsInconclusiveIfUnknownCommandsLeaveNothingToCheck) {
  record(NodeId(2), Kind::other, "APPEND", 9000).error = "APPEND";
  record(NodeId(2), Kind::read, "a", 9100);
  const Story story = judged("a");
  EXPECT_EQ(story.results.rows[0].verdict, check::Verdict::inconclusive);
  EXPECT_THAT(full_summary(story), HasSubstr("nothing was checked; not checked: 1 APPEND and 1 read."));
  EXPECT_THAT(table(story), AllOf(ContainsRegex("linearizable +-\n"), ContainsRegex("writes lost +-\n")));
}

TEST_F(JudgedRun, IsInconclusiveIfTheLoadEndedBeforeTheCut) {
  record(NodeId(2), Kind::write, "a", 100);
  EXPECT_THAT(table(judged("a", "etcd")),
              AllOf(HasSubstr("INCONCLUSIVE"), HasSubstr("etcd shop: no request met the fault")));
}

TEST_F(JudgedRun, CountsACounterThatWasResetAsChecked) {
  record(NodeId(2), Kind::increment, "", 9000).amount = 1;
  record(NodeId(2), Kind::write, "0", 9100);
  EXPECT_THAT(full_summary(judged("0")), testing::Not(HasSubstr("not checked")));
}

TEST_F(JudgedRun, NamesTheLossOfAnotherStoreWithoutRiftsTerms) {
  record(NodeId(1), Kind::add, "milk.1", 9000);
  record(NodeId(2), Kind::add, "tea.1", 17011);
  demands_.objects = check::Violation::ignored;
  EXPECT_EQ(judged("tea.1", "Mongo").results.rows[0].verdict, check::Verdict::fail);
  demands_.lost = check::Violation::ignored;
  std::vector<Story> stories{judged("tea.1", "Mongo"), example_story()};
  const std::string page = html(stories[0]);
  EXPECT_THAT(page, HasSubstr("(1 to the network partition): milk from k"));
  for (const char* word : {"RiftKV", "CP", "keyspace", "Raft", ">guaranteed", "&#10003; EXPECTED"})
    EXPECT_EQ((page + table(stories[0])).find(word), std::string::npos) << word;
  EXPECT_THAT(comparison_markdown(stories),
              HasSubstr("| Mongo, shop | EXPECTED | 100 % | none | - | 100 % | - | 1 | broken (not guaranteed) | "
                        "broken (not guaranteed) |\n| RiftKV, bank (cp) | PASS |"));
  // The pause between two writes is an outage only if a write has failed.
  ++stories[0].results.rows[0].measured.majority_writes.outcomes.unknown;
  EXPECT_THAT(comparison_markdown(stories), HasSubstr("| 100 % | 12.0 s |"));
}

}  // namespace
}  // namespace rift::chaos::report
