#include "chaos/runner/storms.h"

#include <chrono>

#include <gtest/gtest.h>

namespace rift::chaos::runner {
namespace {

StormTally tally_of_one_seed() {
  return run_storms({.length = std::chrono::seconds(1)}, [](const FailedSeed* failed) { EXPECT_EQ(failed, nullptr); });
}

TEST(Storms, AreInconclusiveIfTheNewProcessGivesNoTrace) {
  StormTally tally = tally_of_one_seed();
  EXPECT_FALSE(compare_with_new_process(tally, {"/bin/false"}));
  EXPECT_EQ(tally.verdict(), check::Verdict::inconclusive);
  EXPECT_TRUE(tally.is_repeatable);
}

TEST(Storms, PassOnlyIfTheNewProcessGivesTheSameTrace) {
  StormTally tally = tally_of_one_seed();
  EXPECT_TRUE(compare_with_new_process(tally, {"/bin/echo", hash_text(tally.first_hash)}));
  EXPECT_EQ(tally.verdict(), check::Verdict::pass);
  EXPECT_TRUE(compare_with_new_process(tally, {"/bin/echo", "0"}));
  EXPECT_EQ(tally.verdict(), check::Verdict::fail);
  EXPECT_FALSE(tally.is_repeatable);
}

}  // namespace
}  // namespace rift::chaos::runner
