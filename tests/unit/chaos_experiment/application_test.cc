#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/file.h"
#include "chaos/experiment/leader_log.h"
#include "memory_system.h"
#include "tests/unit/chaos_check/build.h"

namespace rift::chaos::experiment {
namespace {

using check::Verdict;
using ::testing::HasSubstr;

class ApplicationTest : public ::testing::Test {
 protected:
  ApplicationTest() { system_.runs_programs = true; }

  check::Results results(const std::string& hooks = "setup = 's'\ncheck = 'c'") {
    const Experiment shop = MUST(parse_experiment(hooks + R"(
      nodes = 2
      length = "6s"
      keyspace = [{name = "bank"}]
      load = [{command = "shop", on_stores = true}]
      step = [{at = "2s", for = "2s", cut = "n1 / n2"}])",
                                                  "shop"));
    return MUST(run_experiment(shop, system_, options_)).results;
  }
  void exit_at(std::int64_t ms, const std::vector<int>& statuses) {
    system_.on_time = [=, this](Time now) {
      if (now != check::at_ms(ms)) return;
      for (const int status : statuses) system_.exits.push_back({.node = NodeId(1), .status = status, .output = "bye"});
    };
  }
  // A program adds tea before the cut and milk during it, and then reads.
  check::Row row_after(const check::Operation& read) {
    ProgramHistory& printed = system_.recorded.emplace_back(ProgramHistory{.history = {}, .is_self_reported = true});
    printed.history.operations = {check::add("tea", {1000, 1001}), check::add("milk", {3000, 3001}), read};
    system_.memory.maps["bank"]["shop:orders"].value = "in the shop's own layout";
    return results("").rows.at(0);
  }

  MemorySystem system_;
  RunOptions options_;
};

TEST_F(ApplicationTest, PassesByItsCheckAlone) {
  const check::Results passed = results();
  EXPECT_THAT(system_.commands, ::testing::ElementsAre("setup", "shop", "check"));
  EXPECT_TRUE(passed.rows.empty());
  EXPECT_EQ(check::exit_code(passed), 0);
}

TEST_F(ApplicationTest, GetsAVerdictForEachEndOfItsCheck) {
  const std::pair<std::optional<int>, int> exit_codes[] = {{1, 4},  {134, 4}, {137, 1},
                                                           {77, 2}, {127, 1}, {std::nullopt, 1}};
  for (const auto& [status, code] : exit_codes) {
    system_.nodes.clear();
    system_.check_status = status;
    EXPECT_EQ(check::exit_code(results()), code) << status.value_or(-1);
  }
}

TEST_F(ApplicationTest, DoesNotPassIfTheCutBlockedNothing) {
  system_.bytes_held = 0;
  EXPECT_EQ(results().application->verdict, Verdict::inconclusive);
}

TEST_F(ApplicationTest, DoesNotPassIfItsProgramsMissedTheFault) {
  exit_at(1000, {0, 0});
  EXPECT_EQ(results().application->verdict, Verdict::inconclusive);
}

TEST_F(ApplicationTest, DoesNotPassIfItsProgramsSleptThroughTheFault) {
  system_.activity = {{.service = "", .name = "program", .logs = {}}};
  system_.activity.front().periods = {{check::at_ms(4500), check::at_ms(6000), Activity::working}};
  EXPECT_THAT(results().application->reasons,
              ::testing::ElementsAre(HasSubstr("no program ran during the fault at 2.0 s")));
  system_.nodes.clear();
  system_.activity.front().periods.front().from = check::at_ms(3500);
  EXPECT_EQ(results().application->verdict, Verdict::pass);
}

TEST_F(ApplicationTest, PassesIfTheRunnerStandsStillUntilAfterTheEnd) {
  system_.stands_still_at = check::at_ms(5000);
  system_.stands_still_for = std::chrono::seconds(20);
  system_.on_check_programs = [this] {
    if (system_.now() >= check::at_ms(4500)) system_.run_until(system_.now() + std::chrono::seconds(1));
  };
  EXPECT_EQ(results().application->verdict, Verdict::pass);
}

TEST_F(ApplicationTest, HearsOfASkippedStepBeforeTheNodesStart) {
  system_.cannot = {Action::cut};
  std::vector<std::string> told;
  options_.will_skip = [&](const Step& step, const std::string& why) {
    if (system_.nodes.empty()) told.push_back(step.text + ": " + why);
  };
  results();
  EXPECT_THAT(told, ::testing::ElementsAre(R"(cut = "n1 / n2": no such fault here)"));
}

TEST_F(ApplicationTest, DoesNotPassWithoutItsFault) {
  system_.cannot = {Action::cut};
  EXPECT_EQ(results().application->verdict, Verdict::skipped);
}

TEST_F(ApplicationTest, DoesNotPassIfAFaultFailed) {
  system_.fault_error = "no";
  EXPECT_EQ(results().application->verdict, Verdict::error);
}

TEST_F(ApplicationTest, FailsIfAProgramFailsDuringAFault) {
  exit_at(3000, {1});
  const check::ApplicationVerdict failed = *results().application;
  EXPECT_EQ(failed.verdict, Verdict::fail);
  EXPECT_THAT(failed.output, HasSubstr("bye"));
}

TEST_F(ApplicationTest, IsAnErrorIfAProgramFailsBeforeAnyFault) {
  exit_at(1000, {1});
  EXPECT_EQ(results().application->verdict, Verdict::error);
}

TEST_F(ApplicationTest, NeedsACheckOrAHistory) {
  exit_at(5000, {0, 0});
  EXPECT_EQ(check::exit_code(results("")), 2);
}

TEST_F(ApplicationTest, DoesNotPassIfAProgramHadToBeKilled) {
  system_.exits = {{.status = 137, .after = CommandExit::After::sigkill}};
  EXPECT_EQ(results("check = 'c'").application->verdict, Verdict::inconclusive);
}

TEST_F(ApplicationTest, KeepsWhatItsFinalReadShows) {
  const check::Row row = row_after(check::read("tea milk", {5000, 5001}));
  EXPECT_EQ(row.verdict, Verdict::pass) << ::testing::PrintToString(row.reasons);
}

TEST_F(ApplicationTest, LosesWhatItsFinalReadLacks) {
  const check::Row row = row_after(check::read("tea", {5000, 5001}));
  EXPECT_EQ(row.verdict, Verdict::fail);
  EXPECT_EQ(row.measured.elements.lost.at(0).element, "milk");
}

TEST_F(ApplicationTest, HasNoFinalReadBeforeTheHeal) {
  const check::Row row = row_after(check::read("tea milk", {3500, 3501}));
  EXPECT_EQ(row.verdict, Verdict::inconclusive);
  EXPECT_THAT(row.reasons.at(0), HasSubstr("losses were not checked on 1 key"));
}

TEST(LeaderLog, KeepsOverlappingAndRepeatedClaimsApart) {
  const NodeId a(1), b(2);
  LeaderLog log;
  std::int64_t now = 0;
  for (const fault::Nodes& claimants : std::vector<fault::Nodes>{{a}, {a, b}, {b}, {a}})
    log.observe(check::at_ms(now++),
                {.groups = {{"k", {.leader = claimants.back(), .voters = {}, .claimants = claimants}}}});
  using check::at_ms;
  const std::vector<LeaderClaim> claims{
      {"k", a, at_ms(0), at_ms(1)}, {"k", b, at_ms(1), at_ms(2)}, {"k", a, at_ms(3), at_ms(3)}};
  EXPECT_EQ(log.claims(), claims);
}

}  // namespace
}  // namespace rift::chaos::experiment
