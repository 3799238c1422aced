// What the report says about keyspaces that merge, and about deleted keys.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "example_story.h"

namespace rift::chaos::report {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class MergedRow : public testing::Test {
 protected:
  MergedRow() {
    check::Row& row = story_.results.rows.emplace_back();
    row.keyspace = "third";
    row.mode = Mode::ap;
    row.measured.coverage.checked = row.measured.coverage.outcomes.ok = 1;
    story_.costs.emplace_back().toll = Toll();
    row.measured.has_final_state = row.measured.has_ledger = true;
  }
  check::Measured& measured() { return story_.results.rows.back().measured; }
  std::string said() const { return summarize(story_).parts.back().text; }
  Story story_ = example_story();
};

TEST_F(MergedRow, TellsWhatItsSetsKept) {
  measured().merge = "set";
  EXPECT_THAT(said(), HasSubstr("the final state could not be checked"));
  measured().elements.judged = 1200;
  measured().objects.findings = {{check::Model::set, check::violated("cart:1", "it lacked milk", {})}};
  EXPECT_THAT(said(),
              HasSubstr("1 cart returned stale results during the run; its sets kept all 1,200 acknowledged items"));
  EXPECT_THAT(table(story_), HasSubstr("acknowledged writes lost          0              2              0\n"));
  measured().elements.lost.emplace_back();
  story_.costs.back().toll = Toll{.items = 1};
  EXPECT_THAT(said(), AllOf(HasSubstr("1 acknowledged write was lost"), Not(HasSubstr("kept"))));
}

TEST_F(MergedRow, CallsOnlyExactCountersExact) {
  measured().merge = "counter";
  measured().counters.judged = 50;
  EXPECT_THAT(said(), HasSubstr("its counters are exact, with all 50 acknowledged increments"));
  measured().counters.lost = 2;
  EXPECT_THAT(said(), AllOf(HasSubstr("2 acknowledged increments are missing"), Not(HasSubstr("exact"))));
}

TEST_F(MergedRow, CountsTheDeletedKeysThatCameBack) {
  measured().zombies.judged = 40;
  EXPECT_THAT(said(), HasSubstr("no deleted key reappeared"));
  measured().zombies.lost = {1, 2};
  EXPECT_THAT(said(), AllOf(HasSubstr("2 of 40 deleted keys reappeared"), Not(HasSubstr("no acknowledged write"))));
}

}  // namespace
}  // namespace rift::chaos::report
