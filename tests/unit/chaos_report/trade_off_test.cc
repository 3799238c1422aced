#include "chaos/report/trade_off.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "example_story.h"

namespace rift::chaos::report::trade_off_test {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(TradeOff, HasTheFiguresOfTheReportAndNamesTheTheorem) {
  const std::string text = trade_off_text(example_story());
  EXPECT_THAT(text, ContainsRegex("stale reads +0 +1,456\n"));
  EXPECT_THAT(text, ContainsRegex("writes lost to the partition +0 +2\n"));
  EXPECT_THAT(text, HasSubstr("That is the CAP trade-off"));
}

TEST(TradeOff, ExplainsWhyMergingHasMoreStaleReadsOnlyIfItHas) {
  experiment::Outcome outcome = example_outcome();
  outcome.results.rows.push_back(outcome.results.rows.back());
  check::Measured& merging = outcome.results.rows.back().measured;
  merging.merge = "set";
  EXPECT_THAT(trade_off_text(make_story(example_experiment(), outcome)), Not(HasSubstr("dropped")));
  ++merging.staleness.stale;
  EXPECT_THAT(trade_off_text(make_story(example_experiment(), outcome)), HasSubstr("dropped"));
}

TEST(TradeOff, ClaimsNoChoiceThatWasNotSeen) {
  Story story = example_story();
  story.results.rows[1].measured.staleness.stale = 0;
  EXPECT_THAT(trade_off_text(story), HasSubstr("did not force the stores to choose"));
}

TEST(TradeOff, GivesTheReasonsOfBadVerdictsInTheSameSpace) {
  std::string reason;
  while (reason.size() < 600) reason += "this machine was busy; ";
  experiment::Outcome outcome = example_outcome();
  outcome.results.rows.push_back(outcome.results.rows.back());
  for (check::Row& row : outcome.results.rows) {
    row.verdict = check::Verdict::inconclusive;
    row.reasons.assign(3, reason);
  }
  const std::string text = trade_off_text(make_story(example_experiment(), outcome));
  EXPECT_THAT(text, HasSubstr("CP store: INCONCLUSIVE"));
  EXPECT_THAT(text, ContainsRegex("the checker found +unknown +unknown +unknown\n"));
  EXPECT_THAT(text, Not(HasSubstr("trade-off")));
  EXPECT_LE(std::ranges::count(text, '\n'), 21) << text;
}

}  // namespace
}  // namespace rift::chaos::report::trade_off_test
