// Runs the rows of the experiment matrix in the simulator: two seeds each, and up to five if the
// expected effect has not shown yet. scripts/nightly runs all five. A failure prints the command
// that replays it.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/file.h"
#include "chaos/experiment/run.h"
#include "chaos/run/sim_system.h"
#include "tests/kit/seeds.h"

namespace rift::chaos::sim {
namespace {

using check::Verdict;

class MatrixRows : public ::testing::TestWithParam<const experiment::BuiltIn*> {};

TEST_P(MatrixRows, HoldsFromEverySeed) {
  const experiment::Experiment row = experiment::parse(*GetParam());
  run::SimSystem probe(1);
  for (const experiment::Step& step : row.steps) {
    if (!probe.why_not(step).empty()) GTEST_SKIP() << probe.why_not(step);
  }
  std::vector<Verdict> verdicts;
  const auto is_shown = [&] {
    const Verdict all = check::judge_seeds(verdicts);
    return all == Verdict::expected || (all == Verdict::pass && !check::wants_a_violation(row.demands.begin()->second));
  };
  const auto seeds = static_cast<std::uint64_t>(scaled_seeds(5));
  for (std::uint64_t seed = 1; seed <= seeds && (seed <= 2 || !is_shown()); ++seed) {
    run::SimSystem system(seed);
    const auto outcome = experiment::run_experiment(row, system, {.seed = seed});
    ASSERT_TRUE(outcome.has_value()) << outcome.error().detail;
    const check::Row& result = outcome->results.rows.front();
    verdicts.push_back(result.verdict);
    const bool is_good =
        result.verdict == Verdict::pass || result.verdict == Verdict::expected || result.verdict == Verdict::not_shown;
    std::string reasons;
    for (const std::string& reason : result.reasons) reasons += "\n  " + reason;
    EXPECT_TRUE(is_good) << check::to_string(result.verdict) << ", replay with: rift chaos run " << row.name
                         << " --on sim --seed " << seed << reasons;
  }
  EXPECT_TRUE(is_shown()) << check::to_string(check::judge_seeds(verdicts));
}

std::vector<const experiment::BuiltIn*> all_rows() {
  std::vector<const experiment::BuiltIn*> rows;
  for (const experiment::BuiltIn& one : experiment::built_ins()) {
    if (experiment::is_row(one)) rows.push_back(&one);
  }
  return rows;
}

std::string name_of(const ::testing::TestParamInfo<const experiment::BuiltIn*>& info) {
  std::string name = info.param->name;
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

INSTANTIATE_TEST_SUITE_P(All, MatrixRows, ::testing::ValuesIn(all_rows()), &name_of);

TEST(Loads, BeginAndEndWhenTheFileSays) {
  run::SimSystem system(1);
  const auto file = MUST(experiment::parse_experiment("length = \"6s\"\n[[load]]\nat = \"2s\"\nfor = \"1s\"", "part"));
  const auto operations = MUST(experiment::run_experiment(file, system, {})).history.operations;
  ASSERT_EQ(operations.size(), static_cast<std::size_t>(file.operations()));
  EXPECT_GE(operations.front().scheduled, Time(std::chrono::seconds(2)));
  EXPECT_LT(operations.back().scheduled, Time(std::chrono::seconds(3)));
}

// The demands of a lesson state its answer.
TEST(Lessons, TheirAnswersAreWhatHappens) {
  std::size_t lessons = 0;
  for (const experiment::BuiltIn& one : experiment::built_ins()) {
    const experiment::Experiment lesson = experiment::parse(one);
    if (lesson.lesson.question.empty()) continue;
    ++lessons;
    run::SimSystem system(1);
    const experiment::Outcome outcome = MUST(experiment::run_experiment(lesson, system, {}));
    for (const check::Row& row : outcome.results.rows) {
      EXPECT_TRUE(row.verdict == Verdict::pass || row.verdict == Verdict::expected)
          << one.name << ", " << row.keyspace << ": " << ::testing::PrintToString(row.reasons);
    }
  }
  EXPECT_GE(lessons, 14U);
}

TEST(MatrixRow, TheSameSeedGivesTheSameTrace) {
  for (const char* name : {"leader-in-minority", "ap-sticky-clients"}) {
    const experiment::Experiment row = MUST(experiment::find_experiment(name));
    std::vector<std::uint64_t> traces;
    for (int i = 0; i < 2; ++i) {
      run::SimSystem system(1);
      EXPECT_TRUE(experiment::run_experiment(row, system, {.seed = 1}).has_value());
      traces.push_back(system.world().trace_hash());
    }
    EXPECT_EQ(traces[0], traces[1]) << name;
  }
}

}  // namespace
}  // namespace rift::chaos::sim
