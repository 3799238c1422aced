#include "chaos/report/story.h"

#include <cstdlib>
#include <fstream>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/report/comparison.h"
#include "chaos/report/junit.h"
#include "example_story.h"
#include "history/lines.h"
#include "tests/json_schema.h"
#include "tests/places.h"

namespace rift::chaos::report {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

nlohmann::json schema(const std::string& name) {
  std::ifstream file(places::source_dir() + "/docs/schemas/" + name);
  return nlohmann::json::parse(file);
}

const std::string bad = "</text></style><script>alert('x')</script>\" onload=\"\x01\xFF&\xE2\x80\xAE";

// Everything that comes from outside is hostile, and some of it has a megabyte.
Story hostile_story(std::size_t bytes = 1'000'000) {
  const std::string long_bad = bad + std::string(bytes, '\xFE') + bad;
  experiment::Experiment experiment = example_experiment();
  experiment.name = experiment.title = bad;
  experiment.source = long_bad + "\n" + bad;
  experiment::Outcome outcome = example_outcome();
  outcome.results.replay = bad;
  for (auto& row : outcome.results.rows) {
    row.keyspace = row.id = row.witness_reason = bad;
    row.verdict = check::Verdict::fail;
    row.witness = {1};
    row.reasons = {long_bad};
    row.measured.objects.findings.push_back(
        {check::Model::counter,
         {.answer = check::Linearizable::no, .key = long_bad, .reason = long_bad, .witness = {}}});
    for (auto& lost : row.measured.elements.lost) lost.key = lost.element = long_bad;
    for (auto& loss : row.measured.losses) loss.row.key = bad, loss.row.loser.value = loss.row.winner.value = long_bad;
  }
  for (auto& op : outcome.history.operations) {
    op.keyspace = bad;
    if (op.index >= milk_index) op.key = long_bad, op.value = long_bad;
  }
  for (auto& change : outcome.leaders) change.keyspace = bad;
  outcome.claims = {{bad, NodeId(1), at_ms(0), at_ms(9000)}, {bad, NodeId(3), at_ms(6000), at_ms(35000)}};
  outcome.why_inconclusive = long_bad;
  experiment::InjectedFault skipped{.text = bad, .skipped = long_bad};
  experiment::InjectedFault odd{
      .text = "pause " + bad, .fault = fault::Pause{{NodeId(3)}}, .begin = at_ms(6000), .end = at_ms(7000)};
  odd.effect.proofs = {{.what = bad, .count = 1}};
  outcome.injected.push_back(skipped);
  outcome.injected.push_back(odd);
  return make_story(experiment, outcome);
}

// What is left of the example if it ends before the cut.
Story broken_off_story() {
  experiment::Outcome outcome = example_outcome();
  for (auto& row : outcome.results.rows) {
    row.verdict = check::Verdict::error;
    row.measured = {};
    row.links.clear();
  }
  outcome.timeline = {.start = at_ms(0), .end = at_ms(5000)};
  outcome.injected.clear();
  return make_story(example_experiment(), outcome);
}

std::size_t widest_line(const std::string& text) {
  std::istringstream lines(text);
  std::size_t widest = 0;
  for (std::string line; std::getline(lines, line);) {
    const auto tails = std::count_if(line.begin(), line.end(), [](char c) { return (c & 0xC0) == 0x80; });
    widest = std::max(widest, line.size() - static_cast<std::size_t>(tails));
  }
  return widest;
}

TEST(Table, StandsSideBySide) {
  const std::string text = table(example_story());
  EXPECT_THAT(text, HasSubstr("verdict                           PASS                  EXPECTED\n"));
  EXPECT_THAT(text, HasSubstr("served, 2-node side               0 %                   99.9 %\n"));
  EXPECT_THAT(text, HasSubstr("stale reads                       0                     1,456\n"));
  EXPECT_THAT(text, HasSubstr("acknowledged writes lost          0                     2\n"));
  EXPECT_THAT(text, Not(HasSubstr("\x1b")));
  EXPECT_THAT(table(example_story(), {.colour = true}), HasSubstr("\x1b[1;32mPASS"));
}

TEST(Latency, IsInEveryReport) {
  const Story story = example_story();
  EXPECT_THAT(table(story), HasSubstr("cut n1 n4 / n2 n3 n5 at 5.0 s\n"
                                      "  bank, majority, MAJORITY        2.0/2.0    2.0/2.0    2.0/2.0    2.0/2.0\n"
                                      "  bank, minority, MAJORITY        2.0/2.0    none       2.0/2.0    none\n"));
  EXPECT_THAT(html(story), HasSubstr("<td>none <small>0 of "));
  const auto minority = nlohmann::json::parse(results_json(story))["rows"][0]["latency"][1];
  EXPECT_EQ(minority["side"], "minority");
  EXPECT_EQ(minority["level"], "majority");
  EXPECT_EQ(minority["before"]["reads"]["p99_us"], "2000");
  EXPECT_TRUE(minority["during"]["writes"]["p50_us"].is_null());
}

TEST(Table, CountsTheCutLinksThatBlockedTraffic) {
  Story story = example_story();
  story.results.rows[1].links.front().bytes_held = 0;
  EXPECT_THAT(table(story), HasSubstr("cut links that blocked traffic    12 of 12              11 of 12\n"));
}

TEST(Table, FitsATerminalWhateverItHolds) {
  Story story = example_story();
  auto& rows = story.results.rows;
  rows.push_back(rows[0]);
  rows[0].keyspace = "the-keyspace-with-the-longest-name-of-all";
  rows[1].keyspace = "\xE5\xB8\xB3\xE7\xB0\xBF\xE5\xB8\xB3\xE7\xB0\xBF\xE5\xB8\xB3\xE7\xB0\xBF";
  rows[1].reasons = {"a long reason with many words, and a word that is even longer: " + std::string(300, 'x')};
  rows[2].measured.majority.outcomes = {.ok = 3'600'000, .not_done = 1'234'567, .unknown = 98'765};
  rows[2].measured.staleness.stale = 123'456'789;
  const std::string text = table(story);
  EXPECT_LE(widest_line(text), 78U);
  EXPECT_THAT(text, HasSubstr("the-keyspace-with\xE2\x80\xA6"));
  EXPECT_THAT(text, HasSubstr("3600000/1234567/98765"));
  EXPECT_LE(widest_line(table(hostile_story())), 78U);
}

TEST(Table, SendsNoControlCharactersToATerminal) {
  Story story = example_story();
  story.results.rows[0].reasons = {
      "a\x1b[31m b\xC2\x9B"
      "31m c\x9B"
      "31m \xC3\xA9"};
  EXPECT_THAT(table(story), HasSubstr("a?[31m b?31m c?31m \xC3\xA9\n"));
  for (const std::string& text : {table(hostile_story()), summarize(hostile_story()).text()}) {
    EXPECT_THAT(text, Not(HasSubstr("\x01")));
    EXPECT_THAT(text, Not(HasSubstr("\xFF")));
    EXPECT_THAT(text, Not(HasSubstr("\xE2\x80\xAE")));  // writes backwards
  }
}

TEST(ResultsJson, FitsItsSchema) {
  const rift::test::JsonSchema expected(schema("results.json"));
  for (const Story& story : {example_story(), hostile_story(10'000), broken_off_story()}) {
    EXPECT_EQ(expected.check(nlohmann::json::parse(results_json(story))), "");
    EXPECT_EQ(expected.check(nlohmann::json::parse(results_json(story.results))), "");
  }
  check::Results bare;
  bare.rows.emplace_back();
  bare.rows[0].measured.linearizability.answer = check::Linearizable::inconclusive;
  EXPECT_EQ(expected.check(nlohmann::json::parse(results_json(bare))), "");
  EXPECT_NE(
      expected.check(nlohmann::json::parse("{\"schema\":\"rift.results/1\",\"seed\":42,\"replay\":\"\",\"rows\":[]}")),
      "");
}

TEST(ResultsJson, GivesNumbersAsStringsAndSharesAsNumbers) {
  const auto json = nlohmann::json::parse(results_json(example_story()));
  EXPECT_EQ(json["seed"], "42");
  const auto& cp = json["rows"][0];
  EXPECT_EQ(cp["verdict"], "PASS");
  EXPECT_EQ(cp["linearizable"], true);
  EXPECT_EQ(cp["sides"]["minority"]["not_done"], "1588");
  EXPECT_EQ(cp["availability"]["minority"], 0.0);
  EXPECT_EQ(cp["fault_proof"], "14");
  EXPECT_FALSE(cp.contains("witness"));
  const auto& ap = json["rows"][1];
  EXPECT_EQ(ap["stale_reads"], "1456");
  EXPECT_EQ(ap["worst_staleness_ms"], "19780");
  EXPECT_EQ(ap["converged_ms"], "900");
  EXPECT_EQ(ap["witness"][2], "2402");
}

TEST(ResultsJson, NamesTheExperimentItsFaultsAndWhatWasLost) {
  const auto json = nlohmann::json::parse(results_json(example_story()));
  EXPECT_EQ(json["experiment"], "split-brain");
  EXPECT_EQ(json["faults"][0]["text"], "cut n1 n4 / n2 n3 n5");
  EXPECT_EQ(json["faults"][0]["end_ms"], "25020");
  EXPECT_EQ(json["faults"][0]["links"].size(), 12U);
  EXPECT_EQ(json["rows"][0]["lost"].size(), 0U);
  const auto& milk = json["rows"][1]["lost_elements"][0];
  EXPECT_EQ(milk["name"], "milk");
  EXPECT_EQ(milk["confirmed_ms"], "8200");
  EXPECT_EQ(milk["winner"]["node"], "n5");
  ASSERT_EQ(json["rows"][1]["lost"].size(), 1U);
  const auto& lost = json["rows"][1]["lost"][0];
  EXPECT_EQ(lost["key"], "k7");
  EXPECT_EQ(lost["value"], "c1,4");
  EXPECT_EQ(lost["node"], "n1");
  EXPECT_EQ(lost["winner"]["value"], "c3,8");
  // As `rift conflicts` writes it: the history has these two in hex.
  EXPECT_EQ(lost["version"]["hlc"], std::to_string(0x1a2aa1fe1b70000));
  EXPECT_EQ(lost["version"]["dot_incarnation"], std::to_string(0x1d0c83f41));
  EXPECT_EQ(lost["version"]["dot_node"], 1);
  EXPECT_EQ(lost["version"]["dot_sequence"], "3");
}

TEST(ResultsJson, SaysNothingOfWhatNobodyCouldLookAt) {
  experiment::Outcome outcome = example_outcome();
  for (auto& row : outcome.results.rows) {
    row.verdict = check::Verdict::error;
    row.measured.has_final_state = row.measured.has_digests = row.measured.has_ledger = false;
    row.measured.lost = {};
    row.measured.elements = {};
    row.measured.losses.clear();
  }
  const Story story = make_story(example_experiment(), outcome);
  const auto json = nlohmann::json::parse(results_json(story));
  EXPECT_EQ(rift::test::JsonSchema(schema("results.json")).check(json), "");
  EXPECT_TRUE(json["rows"][1]["lost_writes"].is_null());
  EXPECT_TRUE(json["rows"][1]["foreign_values"].is_null());
  EXPECT_THAT(table(story, {.colour = false}),
              HasSubstr("acknowledged writes lost          -                     -\n"));
  EXPECT_THAT(full_summary(story), HasSubstr("lost writes could not be determined"));
  EXPECT_THAT(html(story), HasSubstr("Lost writes could not be determined"));
}

TEST(HistorySchema, FitsEveryLine) {
  check::History history = example_history();
  history.operations.resize(20);
  check::Operation cas;
  cas.index = 900;
  cas.process = 77;
  cas.kind = check::Kind::cas;
  cas.value = "b";
  cas.complete = at_ms(1);
  cas.outcome = Outcome::not_done;
  cas.has_seen = true;
  cas.error = "no";
  cas.version = "7";
  cas.revision = 9;
  history.operations.push_back(cas);
  history.faults[1].groups = {{NodeId(1)}, {NodeId(2)}};
  history.faults[1].links = {{NodeId(1), NodeId(2), 5, 6, 7}};
  const rift::test::JsonSchema expected(schema("history.json"));
  std::istringstream lines(history::write_history(history));
  std::string line;
  std::size_t count = 0;
  for (; std::getline(lines, line); ++count) ASSERT_EQ(expected.check(nlohmann::json::parse(line)), "") << line;
  EXPECT_EQ(count, 45U);
}

TEST(Junit, IsXmlForAnyText) {
  const std::string text = junit(hostile_story().title, test_cases(hostile_story()));
  for (const char* wrong : {"<script", "\x01", "\xFF", "\xFE"}) EXPECT_THAT(text, Not(HasSubstr(wrong)));
  EXPECT_THAT(junit("", test_cases(example_story())), HasSubstr("tests='2' failures='0'"));
}

TEST(Html, IsOneSmallFileThatNeedsNothingElse) {
  const std::string page = html(example_story());
  EXPECT_LT(page.size(), 300'000U);
  for (const char* outside : {"http://", "https://", "src=", "@import", "<script"})
    EXPECT_THAT(page, Not(HasSubstr(outside)));
  EXPECT_THAT(page, HasSubstr("default-src 'none'"));
  EXPECT_THAT(page, HasSubstr("For 20.0 s the network was split 3|2, with the CP leader on the 2-node side."));
  EXPECT_THAT(page, HasSubstr("prefers-color-scheme:dark"));
  EXPECT_THAT(page, HasSubstr("rift chaos run split-brain --seed 42"));
  EXPECT_THAT(page, HasSubstr("n3 became leader at 6.1 s"));
  EXPECT_THAT(page, HasSubstr("12 of 12 links"));
  // Set RIFT_REPORT_OUT to look at the page in a browser.
  if (const char* path = std::getenv("RIFT_REPORT_OUT")) std::ofstream(path) << page;
}

TEST(Html, NamesWhatWasLostFirst) {
  const std::string page = html(example_story());
  EXPECT_THAT(page, HasSubstr("cart 7: <em>milk</em>, acknowledged to n1&#39;s client at 8.2 s, is missing: n5&#39;s "
                              "client overwrote it without having seen it</h2>"));
  std::size_t last = 0;
  for (const char* part :
       {"Data loss", "Guarantees and observed", "Throughput of", "Injected faults", "The experiment<"}) {
    const std::size_t at = page.find(part);
    ASSERT_NE(at, std::string::npos) << part;
    EXPECT_GT(at, last) << part;
    last = at;
  }
}

TEST(Html, EscapesWhateverTheHistoryHolds) {
  const std::string page = html(hostile_story());
  for (const char* wrong : {"<script", "alert('x')", "\" onload", "\x01", "\xFF", "\xFE", "\xE2\x80\xAE"})
    EXPECT_THAT(page, Not(HasSubstr(wrong)));
  EXPECT_LT(page.size(), 600'000U);
}

TEST(Html, DrawsAStoryWithoutNodesOrRows) {
  EXPECT_THAT(html(Story{}), HasSubstr("</html>"));
  EXPECT_THAT(html(make_story({}, {})), HasSubstr("</html>"));
  EXPECT_THAT(html(broken_off_story()), HasSubstr("</html>"));
  experiment::Outcome endless = example_outcome();
  endless.timeline.end = endless.timeline.start;
  EXPECT_THAT(html(make_story(example_experiment(), endless)), HasSubstr("</html>"));
}

// An hour, in which a node pauses every few seconds and everything is lost.
TEST(Html, DoesNotGrowWithTheRun) {
  experiment::Outcome outcome = example_outcome();
  outcome.timeline.end = outcome.timeline.heal = at_ms(3'600'000);
  for (std::int64_t second = 30; second < 3600; second += 5) {
    outcome.injected.push_back({.text = "pause n3",
                                .fault = fault::Pause{{NodeId(3)}},
                                .begin = at_ms(second * 1000),
                                .end = at_ms(second * 1000 + 2000)});
    outcome.leaders.push_back({at_ms(second * 1000), "bank", NodeId(3)});
  }
  Rng rng(5);
  auto& operations = outcome.history.operations;
  operations.resize(operations.size() - example_losses().size());
  for (std::size_t i = 0; i < operations.size(); ++i) {
    operations[i].scheduled = operations[i].invoke = at_ms(static_cast<std::int64_t>(i) * 240);
    operations[i].complete = operations[i].invoke + Duration(1'000'000 + rng.below(1'000'000'000));
    operations[i].outcome = rng.chance(0.5) ? Outcome::done : Outcome::unknown;
    outcome.results.rows[1].measured.elements.lost.push_back(
        {.added = operations[i].index, .key = "cart:1", .element = "milk.1.1", .overwritten_by = 0});
  }
  EXPECT_LT(html(make_story(example_experiment(), outcome)).size(), 1'000'000U);
}

// A program that printed no history, and whose check failed.
Story application_story(const std::string& output) {
  experiment::Outcome outcome = example_outcome();
  outcome.results.rows.clear();
  outcome.history = {};
  outcome.results.subject = {
      .store = "PostgreSQL", .version = "15.8", .failure_timeout = "20 s", .network = check::NetworkKind::packets};
  outcome.results.application = {.verdict = check::Verdict::fail,
                                 .reasons = {"the check exited with 1"},
                                 .command = "./audit",
                                 .output = output,
                                 .has_check_run = true};
  for (check::LinkProof& link : outcome.injected[0].effect.links) link.packets = 2;
  outcome.claims = {{"sync", NodeId(1), at_ms(0), at_ms(9000)}, {"sync", NodeId(3), at_ms(12000), at_ms(35000)}};
  return make_story(example_experiment(), outcome);
}

TEST(Application, IsInEveryReportOfARunWithoutRows) {
  const std::vector<Story> stories{application_story("order 7 was charged twice\n")};
  const Story& story = stories[0];
  for (const std::string& text :
       {table(story), html(story), results_json(story), junit("", test_cases(story)), comparison_table(stories),
        comparison_html(stories), comparison_markdown(stories), comparison_json(stories)}) {
    for (const char* part : {"FAIL", "check exited with 1", "./audit", "order 7 was charged twice"})
      EXPECT_THAT(text, HasSubstr(part));
  }
  for (const std::string& text : {table(story), html(story)}) {
    for (const char* part :
         {"PostgreSQL", "15.8", "Network: packets", "dropped 24 packets", "n3 from 12.0 s to the end"})
      EXPECT_THAT(text, HasSubstr(part));
    EXPECT_THAT(text, Not(HasSubstr("RiftKV")));
  }
  const rift::test::JsonSchema expected(schema("results.json"));
  for (const std::string& text : {results_json(story), comparison_json(stories)})
    EXPECT_EQ(expected.check(nlohmann::json::parse(text)), "");
  if (const char* path = std::getenv("RIFT_APPLICATION_OUT")) std::ofstream(path) << html(story);
}

TEST(Application, HasRunEvenWithoutRowsAndFaults) {
  Story story = application_story("");
  story.injected.clear();
  EXPECT_EQ(summarize(story).opening, "The cluster ran for 35.0 s without faults.");
}

TEST(Application, KeepsTheEndOfItsOutputAsText) {
  const std::vector<Story> stories{
      application_story("first" + std::string(50, '\n') + "```\n" + bad + "\xEF\xBF\xBF\nlast")};
  for (const std::string& text : {html(stories[0]), junit("", test_cases(stories[0]))}) {
    for (const char* wrong : {"<script", "\x01", "\xFF", "\xEF\xBF\xBF"}) EXPECT_THAT(text, Not(HasSubstr(wrong)));
  }
  EXPECT_THAT(table(stories[0]), AllOf(HasSubstr("    last\n"), Not(HasSubstr("first")), Not(HasSubstr("\x01"))));
  EXPECT_THAT(comparison_markdown(stories), HasSubstr("\n    ```\n    </text>"));
}

TEST(Table, ExplainsEveryNetworkButTheSimulated) {
  Story story = example_story();
  EXPECT_THAT(table(story), Not(HasSubstr("Network")));
  story.results.subject = {.network = check::NetworkKind::proxies, .why_not_packets = "forbidden"};
  EXPECT_THAT(table(story),
              AllOf(HasSubstr("Network: proxies"), HasSubstr("forbidden"), Not(HasSubstr("TCP_USER_TIMEOUT"))));
  EXPECT_THAT(html(story), AllOf(HasSubstr("TCP_USER_TIMEOUT"), HasSubstr("which leaves time for an election")));
}

TEST(Html, BeginsWithTheTheoremAndADoubtAndEndsWithTheSettings) {
  Story story = example_story();
  story.results.subject = {.settings = "pre-vote", .network = check::NetworkKind::proxies};
  story.why_inconclusive = "this machine was busy";
  const std::string page = html(story);
  std::size_t at = 0;
  for (const char* part : {"CAP theorem", "was busy", "Network topology", "The experiment<", "pre-vote", "TCP_USER"}) {
    EXPECT_GT(page.find(part), at) << part;
    ASSERT_NE(at = page.find(part), std::string::npos) << part;
  }
  for (check::Row& row : story.results.rows) row.store = "etcd";
  EXPECT_THAT(html(story), Not(HasSubstr("CAP theorem")));
}

TEST(Html, ShowsEachOutsideTextEscapedOnce) {
  Story story = example_story();
  story.results.subject = {.store = "<store>&", .settings = "<settings>&"};
  for (check::Row& row : story.results.rows) row.store = "<store>&", row.keyspace = "<level>&";
  story.costs.back().elements.at(0).key = "<key>&";
  story.lanes.push_back({.service = "", .name = "<lane>&", .logs = {"<log>&"}});
  story.control = std::make_shared<Story>(story);
  for (const std::string& page : {html(story), comparison_html(std::span(&story, 1))}) {
    for (const std::string name : {"store", "settings", "level", "key", "lane", "log"}) {
      EXPECT_THAT(page, HasSubstr("&lt;" + name + "&gt;&amp;"));
      EXPECT_THAT(page, Not(HasSubstr('<' + name + '>')));
    }
    EXPECT_THAT(page, Not(HasSubstr("&amp;lt;")));
  }
}

TEST(Comparison, TreatsARecipeAsText) {
  std::vector<Story> stories{example_story(), hostile_story(10'000), broken_off_story()};
  for (check::Row& row : stories[1].results.rows)
    row.store = row.store_version = row.store_settings = row.level_description = bad + "|";
  stories[1].results.replay = "rift";
  stories[1].results.subject = {bad, bad, bad, bad, bad, check::NetworkKind::proxies, bad};
  for (const std::string& text :
       {comparison_html(stories), html(stories[1]), comparison_svg(stories), comparison_markdown(stories)}) {
    for (const char* wrong : {"<script", "\x01", "\xFF"}) EXPECT_THAT(text, Not(HasSubstr(wrong)));
  }
  EXPECT_THAT(comparison_markdown(stories), HasSubstr("\\|"));
  EXPECT_THAT(comparison_table(stories), Not(HasSubstr("\x01")));
  const auto json = nlohmann::json::parse(comparison_json(stories));
  EXPECT_EQ(rift::test::JsonSchema(schema("results.json")).check(json), "");
  EXPECT_EQ(json["rows"].size(), 6U);
  EXPECT_EQ(json["runs"].size(), 3U);
}

}  // namespace
}  // namespace rift::chaos::report
