// The lab on keyspaces that merge.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/file.h"
#include "chaos/lab/operator.h"
#include "chaos/lab/why.h"

namespace rift::chaos::lab {
namespace {

using namespace std::chrono_literals;
using history::Kind;
using testing::HasSubstr;
using topology::Merge;

TEST(LabMerges, ASavedFileHasThePoliciesAndLoadsThatFitThem) {
  experiment::Experiment lesson = MUST(experiment::find_experiment("merges"));
  lesson.keyspaces.front().grace = true;
  Journal journal;
  journal.note(settings_at(lesson, 0s), Time());
  journal.note(Situation{{NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)}, {}}, Time());
  const auto saved = MUST(experiment::parse_experiment(journal.as_experiment(lesson.keyspaces, Time(9s)), "saved"));
  EXPECT_EQ(why_not_playable(saved, 5, lesson.keyspaces), "");
  EXPECT_EQ(saved.operations(), 4 * 100 * to_seconds(saved.length)) << "each keyspace gets the whole rate";
  lesson.keyspaces.front().merge = Merge::set;
  EXPECT_THAT(why_not_playable(saved, 5, lesson.keyspaces), HasSubstr("needs the keyspace carts"));
}

class LabMergedKey : public testing::Test {
 protected:
  // Returns whether a read was stale.
  bool answer(Kind kind, history::Value value) {
    history::Operation asked;
    asked.keyspace = "ks";
    asked.key = "k";
    asked.kind = kind;
    asked.invoke = now_ += 1s;
    asked.amount = kind == Kind::increment ? 1 : 0;
    history::Operation op = asked;
    op.index = judge_.begin(asked, {.name = "ks", .mode = Mode::ap, .merge = merge_});
    op.value = std::move(value);
    op.complete = now_;
    op.outcome = Outcome::done;
    return judge_.end(op) != nullptr;
  }
  std::vector<LostWrite> audit(const std::string& value) {
    return judge_.end_audit(judge_.due_audits(now_, 1).at(0), value);
  }
  Merge merge_ = Merge::set;
  Judge judge_;
  Time now_{};
};

TEST_F(LabMergedKey, ASetIsOldIfItLacksAConfirmedItem) {
  answer(Kind::add, "milk.1");
  answer(Kind::add, "tea.2");
  EXPECT_TRUE(answer(Kind::read, "tea.2"));
  EXPECT_FALSE(answer(Kind::read, "milk.1 tea.2"));
  const auto lost = audit("tea.2");
  ASSERT_EQ(lost.size(), 1U);
  EXPECT_THAT(explain(lost[0]).sentence, HasSubstr("acknowledged milk in k, but no replica has it"));
}

TEST_F(LabMergedKey, ACounterIsOldIfItIsTooSmall) {
  merge_ = Merge::counter;
  answer(Kind::increment, std::nullopt);
  answer(Kind::increment, std::nullopt);
  EXPECT_TRUE(answer(Kind::read, "1"));
  EXPECT_FALSE(answer(Kind::read, "2"));
  EXPECT_TRUE(audit("2").empty());
  answer(Kind::increment, std::nullopt);
  const auto lost = audit("2");
  ASSERT_EQ(lost.size(), 1U);
  EXPECT_EQ(explain(lost[0]).sentence, "k is missing an acknowledged increment.");
}

}  // namespace
}  // namespace rift::chaos::lab
