// An experiment of an hour at 1,000 operations a second. A map stands in for the cluster, so the
// time and the memory are those of the driver, the checkers and the report alone.
#include <sys/resource.h>

#include <cstdio>

#include <gtest/gtest.h>

#include "chaos/experiment/file.h"
#include "chaos/report/story.h"
#include "tests/unit/chaos_experiment/memory_system.h"

namespace rift::chaos::experiment {
namespace {

constexpr const char* an_hour = R"(
  length = "60m"
  [[load]]
  workload = "register"
  rate = 25
  [[load]]
  workload = "cart"
  rate = 25
  [[step]]
  at = "1m"
  for = "20s"
  cut = "leader, any / rest"
  repeat = {times = 10, every = "5m"}
)";

TEST(AnHour, IsJudgedWithinAMinuteAndAGibibyte) {
  using Clock = std::chrono::steady_clock;
  const Experiment experiment = MUST(parse_experiment(an_hour, "hour"));
  MemorySystem system;
  Clock::time_point load_ended;
  const auto note_time = [&load_ended](const Progress&) { load_ended = Clock::now(); };
  const Outcome outcome = MUST(run_experiment(experiment, system, {.progress = note_time}));
  const report::Story story = report::make_story(experiment, outcome);
  EXPECT_FALSE(report::html(story).empty());
  EXPECT_FALSE(report::results_json(story).empty());
  const double seconds = to_seconds(Clock::now() - load_ended);
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const long mebibytes = usage.ru_maxrss / 1024;
  std::printf("judged in %.1f s, with %ld MiB\n", seconds, mebibytes);

  EXPECT_EQ(outcome.history.operations.size(), 3'600'000U);
  for (const check::Row& row : outcome.results.rows)
    EXPECT_EQ(row.verdict, check::Verdict::pass) << testing::PrintToString(row.reasons);
  EXPECT_LT(seconds, 60);
  EXPECT_LT(mebibytes, 1024);
}

}  // namespace
}  // namespace rift::chaos::experiment
