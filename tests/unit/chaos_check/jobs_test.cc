#include "chaos/check/jobs.h"

#include <gmock/gmock.h>

namespace rift::chaos::check {
namespace {

TEST(Jobs, AreLostOnlyIfAcknowledgedBeforeTheQueueWasEmpty) {
  std::vector<Operation> history;
  const auto add = [&](Kind kind, const char* job, Outcome outcome = Outcome::done) {
    Operation& op = history.emplace_back();
    op.kind = kind;
    op.key = "jobs";
    if (job != nullptr) op.value = job;
    op.outcome = outcome;
    op.invoke = op.complete = Time(std::chrono::seconds(history.size()));
  };
  for (const char* job : {"once", "twice", "never"}) add(Kind::enqueue, job);
  add(Kind::enqueue, "in doubt", Outcome::unknown);
  for (const char* job : {"once", "twice", "twice"}) add(Kind::run, job);
  EXPECT_EQ(check_objects(history, "", nullptr).findings.at(0).finding.answer, Linearizable::inconclusive);
  add(Kind::read, nullptr);
  add(Kind::enqueue, "late");
  const JobsReport jobs = find_jobs(history, "");
  EXPECT_THAT(jobs.lost, testing::ElementsAre("never"));
  EXPECT_THAT(jobs.repeated, testing::ElementsAre("twice"));
  EXPECT_EQ(jobs.pending, 1U);
}

}  // namespace
}  // namespace rift::chaos::check
