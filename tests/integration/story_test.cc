// A shortened split-brain story by the built `rift demo`: row T1 of the experiment matrix, on five
// real processes. What must hold on any machine is always checked. What depends on speed is checked
// only without a sanitizer, which would slow the five nodes down.
#include <signal.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <thread>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cluster/child.h"
#include "cluster/plan.h"
#include "history/lines.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"

namespace rift::story_test {
namespace {

using nlohmann::json;
using test::Finished;
using test::Folder;
using test::Program;
using test::read_text;
using test::schema_error;

std::uint64_t number(const json& value) { return std::stoull(value.get<std::string>()); }

void expect_both_modes_kept_their_promises(const json& cp, const json& ap) {
  EXPECT_EQ(cp.at("linearizable"), true) << cp.at("reasons");
  EXPECT_EQ(number(cp.at("stale_reads")), 0U);
  EXPECT_EQ(number(cp.at("lost_writes")), 0U);
  EXPECT_EQ(number(cp.at("sides").at("minority").at("late_done")), 0U) << "the minority acknowledged after the cut";
  EXPECT_EQ(cp.at("digests_equal"), true);
  EXPECT_EQ(ap.at("digests_equal"), true);
  EXPECT_GT(number(ap.at("stale_reads")), 0U);
  for (const json& row : {cp, ap}) {
    EXPECT_EQ(row.at("links").size(), 12U);
    EXPECT_GT(number(row.at("fault_proof")), 0U);
  }
}

struct Told {
  Finished finished;
  json rows;
};

// Runs the story and checks everything that does not depend on the speed of the machine.
Told tell(const Folder& folder, const std::string& seed) {
  const std::string out = folder.path() + "/out";
  Told told;
  told.finished = Program(folder).run({"demo", "--story", "split-brain", "--auto", "--out", out, "--seed", seed,
                                       "--calm", "2s", "--split", "9s", "--healed", "7s", "-o", "json"});
  EXPECT_EQ(schema_error(read_text(out + "/results.json"), "results"), "") << told.finished.err;
  EXPECT_EQ(told.finished.out, read_text(out + "/results.json"));
  told.rows = json::parse(told.finished.out, nullptr, false).value("rows", json::array());
  if (told.rows.size() != 3) return told;
  expect_both_modes_kept_their_promises(told.rows[0], told.rows[1]);
  EXPECT_FALSE(told.rows[1].at("lost_elements").empty()) << "the last writer wins";
  EXPECT_EQ(told.rows[2].at("merge"), "set");
  EXPECT_EQ(told.rows[2].at("digests_equal"), true);
  EXPECT_EQ(told.rows[2].at("lost_elements"), json::array());
  EXPECT_GT(MUST(history::read_history(read_text(out + "/history.jsonl"))).operations.size(), 4000U);
  const std::string report = read_text(out + "/report.html");
  EXPECT_NE(report.find("</html>"), std::string::npos);
  // The cart story, as three real nodes have told it, comes before the figures.
  std::size_t at = 0;
  for (const char* words :
       {"It stays Consistent", "bread (tea is missing)", "The tea is lost", "bread, tea, rice", "id='load'"})
    EXPECT_NE(at = report.find(words, at), std::string::npos) << words << told.finished.err;
  return told;
}

// The 99 % of the matrix belongs to the full story of 20 s, which scripts/demo runs. In nine
// seconds, a single stall of a shared machine costs a whole percent, so this test only tells a side
// that is served from one that is not.
void expect_sides_are_served(const json& cp, const json& ap) {
  EXPECT_GE(cp.at("availability").at("majority").get<double>(), 0.9);
  EXPECT_EQ(cp.at("availability").at("minority").get<double>(), 0.0);
  EXPECT_GE(ap.at("availability").at("majority").get<double>(), 0.9);
  EXPECT_GE(ap.at("availability").at("minority").get<double>(), 0.9);
}

TEST(Story, ASplitOfFiveNodesIsJudgedFromWhatTheClientsSaw) {
  const Folder folder;
  const Told told = tell(folder, "11");
  ASSERT_EQ(told.rows.size(), 3U) << told.finished.err;
  if (!test::is_sanitized) expect_sides_are_served(told.rows[0], told.rows[1]);
}

// Returns the folder that the demo named on stderr.
std::string named_folder(const std::string& said) {
  const std::size_t at = said.find("/tmp/rift-demo-");
  return at == std::string::npos ? "" : said.substr(at, std::strlen("/tmp/rift-demo-XXXXXX"));
}

// The load is too small for a verdict. The demo must keep the cluster's folder, so that the user
// can look at what the nodes left.
TEST(Story, ARunWithoutAGoodVerdictKeepsTheFolderOfTheClusterAndSaysWhere) {
  const Folder folder;
  const Finished finished = Program(folder).run({"demo", "--auto", "--nodes", "3", "--out", folder.path() + "/out",
                                                 "--calm", "1s", "--split", "1s", "--healed", "1s", "-o", "json"});
  EXPECT_TRUE(finished.exit == 2 || finished.exit == 4) << finished.exit << finished.err;
  const std::string left = named_folder(finished.err);
  EXPECT_NE(finished.err.find("logs are kept in " + left), std::string::npos) << finished.err;
  EXPECT_TRUE(std::filesystem::exists(left + "/n1/node.log") || std::filesystem::exists(left + "/cluster.json"));
  std::filesystem::remove_all(left);
}

// The load is too small for a good verdict, which makes the ending as long as it can be.
TEST(Story, TheDemoEndsInOneScreenAfterTheCartStory) {
  const Folder folder;
  const Finished finished = Program(folder).run({"demo", "--auto", "--nodes", "3", "--out", folder.path() + "/out",
                                                 "--calm", "1s", "--split", "1s", "--healed", "1s"});
  std::filesystem::remove_all(named_folder(finished.err));
  const std::size_t ending = finished.out.find("Shoppers filled carts", finished.out.find("The tea is"));
  ASSERT_NE(ending, std::string::npos) << finished.out << finished.err;
  EXPECT_LE(std::ranges::count(finished.out.substr(ending), '\n'), 25) << finished.out;
}

TEST(Story, TheDemoRefusesARateThatItCannotUse) {
  const Folder folder;
  for (const char* rate : {"0", "1001", "nan"}) {
    const Finished finished = Program(folder).run({"demo", "--auto", "--rate", rate});
    EXPECT_EQ(finished.exit, 1);
    EXPECT_NE(finished.err.find("--rate needs a number from 1 to 1000"), std::string::npos) << finished.err;
  }
}

// The demo stands still for the whole cut of its first run.
TEST(Story, ARunWithTooLittleEvidenceIsRepeatedAtHalfTheRate) {
  const Folder folder;
  const std::string out = folder.path() + "/out", said = folder.path() + "/said";
  auto demo = MUST(cluster::Child::start(
      {.command = {test::rift_binary(), "demo", "--auto", "--out", out, "-o", "json"}, .stderr_path = said}));
  ASSERT_TRUE(test::eventually([&] { return read_text(said).find("s of 35  cut") != std::string::npos; }));
  MUST(demo.signal(SIGSTOP));
  std::this_thread::sleep_for(std::chrono::seconds(21));
  MUST(demo.signal(SIGCONT));
  while (demo.read_line(std::chrono::minutes(10))) continue;
  ASSERT_TRUE(demo.wait(test::patience));
  const json results = json::parse(read_text(out + "/results.json"));
  for (const json& row : results.at("rows"))
    EXPECT_TRUE(row.at("verdict") == "PASS" || row.at("verdict") == "EXPECTED") << row;
  // Sanitized nodes may be too slow for the second run, too. The demo then halves the rate again.
  const std::string told = read_text(said), halving = "at half the rate";
  int slowdown = 1;
  for (std::size_t at = told.find(halving); at != std::string::npos; at = told.find(halving, at + 1)) slowdown *= 2;
  ASSERT_TRUE(slowdown == 2 || (test::is_sanitized && slowdown > 2)) << told;
  const double rate = 30.0 / slowdown;
  const std::string pace =
      fmt::format("--calm {}s --split {}s --healed {}s --rate {:g}", 5 * slowdown, 20 * slowdown, 10 * slowdown, rate);
  EXPECT_NE(results.dump().find(pace), std::string::npos) << told;
  EXPECT_NE(read_text(out + "/experiment.toml").find(fmt::format("\nrate = {:g}\n", rate)), std::string::npos);
  EXPECT_FALSE(std::filesystem::exists(named_folder(told))) << "the first run's folder";
}

// The test kills n3 as soon as the load runs.
TEST(Story, ANodeThatDiesBesideTheStoryMakesAnErrorWithResultsAndReport) {
  const Folder folder;
  const std::string out = folder.path() + "/out";
  Finished finished;
  std::thread telling([&] {
    finished = Program(folder).run({"demo", "--auto", "--nodes", "3", "--out", out, "--calm", "2s", "--split", "2s",
                                    "--healed", "2s", "-o", "json"});
  });
  int victim = 0;
  test::eventually([&] {
    if (read_text(out + "/history.jsonl").empty()) return false;
    const auto plan = cluster::read_plan(named_folder(read_text(folder.path() + "/stderr")));
    if (plan && plan->nodes.size() == 3) victim = plan->nodes[2].pid;
    return victim > 0;
  });
  if (victim > 0) ::kill(victim, SIGKILL);
  telling.join();
  ASSERT_GT(victim, 0) << finished.err;
  EXPECT_EQ(finished.exit, 1) << finished.err;
  EXPECT_EQ(schema_error(read_text(out + "/results.json"), "results"), "") << finished.err;
  EXPECT_NE(read_text(out + "/report.html").find("</html>"), std::string::npos);
  const json rows = json::parse(read_text(out + "/results.json"), nullptr, false).value("rows", json::array());
  ASSERT_EQ(rows.size(), 3U);
  for (const json& row : rows) {
    EXPECT_EQ(row.at("verdict"), "ERROR") << row.at("reasons");
    EXPECT_NE(row.at("reasons").dump().find("n3"), std::string::npos) << row.at("reasons");
    EXPECT_TRUE(row.at("lost_writes").is_null());
  }
  std::filesystem::remove_all(named_folder(finished.err));
}

}  // namespace
}  // namespace rift::story_test
