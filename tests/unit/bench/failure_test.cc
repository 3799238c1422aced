#include "bench/failure.h"

#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/percentile.h"
#include "chaos/experiment/file.h"
#include "chaos/run/sim_system.h"

namespace rift::bench {
namespace {

using chaos::check::Verdict;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;

TEST(FailureBench, TheMedianLiesInTheMiddle) {
  EXPECT_EQ(median({}), 0);
  EXPECT_EQ(median({3}), 3);
  EXPECT_EQ(median({9, 1}), 5);
  EXPECT_EQ(median({9, 1, 2}), 2);
  EXPECT_EQ(median({4, 100, 1, 2}), 3);
}

TEST(FailureBench, AQuantileIsOneOfTheValues) {
  const auto of = [](double q) { return percentile({Duration(40), Duration(10), Duration(30), Duration(20)}, q); };
  EXPECT_EQ(of(0), Duration(10));
  EXPECT_EQ(of(0.5), Duration(20));
  EXPECT_EQ(of(0.51), Duration(30));
  EXPECT_EQ(of(1), Duration(40));
  EXPECT_EQ(percentile({}, 0.5), Duration());
}

TEST(FailureBench, IsTooSlowAboveItsLimitOnly) {
  const auto judged = [](int slowest, int limit) {
    Figure figure{.name = "outage", .title = "outage", .values = std::vector<Duration>(18, milliseconds(1))};
    figure.values.push_back(milliseconds(slowest));
    // The p95 ignores one value in twenty.
    figure.values.push_back(milliseconds(9000));
    return too_slow(figure, milliseconds(limit)).value_or("");
  };
  EXPECT_EQ(judged(300, 300), "");
  EXPECT_EQ(judged(301, 300), "too slow: outage: p95 is 301.0 ms, at most 300.0 ms are allowed");
  EXPECT_EQ(judged(301, 0), "") << "nobody asked";
}

TEST(FailureBench, TheLimitsOfTheFlagsGiveValidExperiments) {
  for (const Failure kind : {Failure::failover, Failure::rolling, Failure::catch_up, Failure::split, Failure::heal}) {
    const std::uint32_t rate_min = kind == Failure::split ? 10 : 1;
    for (const FailureOptions& options :
         {FailureOptions{
              .kind = kind, .nodes = 9, .rate = rate_min, .value_size = 0, .writes = 0, .cut = Duration(1000)},
          FailureOptions{.kind = kind, .rate = 100'000, .value_size = 100'000, .writes = 1000, .cut = seconds(10)}}) {
      const auto experiment = chaos::experiment::parse_experiment(experiment_file(options), "bench");
      EXPECT_TRUE(experiment) << experiment.error().detail;
    }
  }
}

// One round, with a fault from 1,000 to 2,000 ms.
class FailureRound : public testing::Test {
 protected:
  FailureRound() {
    outcome.results.rows.emplace_back().verdict = Verdict::pass;
    outcome.timeline.cut = at(1000);
    outcome.timeline.heal = at(2000);
    outcome.injected = {{.text = "fault", .begin = at(1000), .end = at(2000)}};
  }
  static Time at(int ms) { return Time(milliseconds(ms)); }
  history::Operation& put(int due, int ended, Outcome result = Outcome::done) {
    history::Operation& op = outcome.history.operations.emplace_back();
    op.keyspace = "bench";
    op.kind = history::Kind::write;
    op.scheduled = op.invoke = at(due);
    op.complete = at(ended);
    op.outcome = result;
    return op;
  }
  // Returns the error, if there is one.
  std::string add(Failure kind) {
    const auto added = add_round(report, {{.kind = kind}, outcome, usage});
    return added ? "" : added.error().detail;
  }
  Duration value(const char* name) const {
    return std::ranges::find(report.figures, name, &Figure::name)->values.back();
  }

  chaos::experiment::Outcome outcome;
  std::vector<Usage> usage = {Usage()};
  FailureReport report;
};

TEST_F(FailureRound, OnlyAPutThatWasSentAfterTheKillEndsTheOutage) {
  put(999, 1001);
  put(1002, 1100, Outcome::unknown);
  put(1003, 1200).kind = history::Kind::read;
  EXPECT_THAT(add(Failure::failover), HasSubstr("no write was acknowledged"));
  put(1004, 1700);
  put(1500, 1600);
  ASSERT_EQ(add(Failure::failover), "");
  EXPECT_EQ(value("outage"), milliseconds(600));
  EXPECT_FALSE(report.is_violation) << "requests may fail";
}

TEST_F(FailureRound, AGapReachesToTheEdgesOfItsStepAndNoRequestMayFail) {
  outcome.injected.push_back({.text = "second", .begin = at(3000), .end = at(4000)});
  for (const int ended : {-700, 900, 1900, 1300, 1700, 3100, 4500}) put(ended - 1, ended);
  ASSERT_EQ(add(Failure::rolling), "");
  EXPECT_EQ(value("calm_gap"), milliseconds(1600));
  EXPECT_EQ(value("leader_gap"), milliseconds(400));
  EXPECT_EQ(value("follower_gap"), milliseconds(900));
  EXPECT_FALSE(report.is_violation);
  put(1400, 1500, Outcome::unknown);
  outcome.why_inconclusive = "this machine was busy";
  EXPECT_THAT(add(Failure::rolling), HasSubstr("INCONCLUSIVE: 1 request failed, but this machine was busy"));
  EXPECT_FALSE(report.is_violation);
  outcome.why_inconclusive.clear();
  report = {};
  ASSERT_EQ(add(Failure::rolling), "");
  EXPECT_EQ(value("leader_gap"), milliseconds(400));
  EXPECT_TRUE(report.is_violation);
  EXPECT_EQ(report.complaints.size(), 1U);
}

TEST_F(FailureRound, OnlyACatchUpByASnapshotCounts) {
  put(500, 502);
  put(2100, 2106);
  put(2400, 2900);
  outcome.moments = {{.at = at(1900)}};
  EXPECT_THAT(add(Failure::catch_up), HasSubstr("had not caught up"));
  outcome.results.rows.front().caught_up_after = milliseconds(300);
  EXPECT_THAT(add(Failure::catch_up), HasSubstr("without a snapshot"));
  outcome.moments.push_back({.at = at(2300), .snapshots = 1});
  ASSERT_EQ(add(Failure::catch_up), "");
  EXPECT_EQ(value("catch_up"), milliseconds(300));
  EXPECT_THAT(report.numbers["p99_factor"], ElementsAre(testing::DoubleEq(3)));
}

TEST_F(FailureRound, TheWorstNodeOfAllRoundsDecidesTheAvailability) {
  put(900, 901, Outcome::not_done).node = NodeId(1);
  put(1100, 1101).node = NodeId(1);
  put(1100, 1101).node = NodeId(2);
  ASSERT_EQ(add(Failure::split), "");
  EXPECT_FALSE(report.is_violation);
  put(1200, 1201, Outcome::not_done).node = NodeId(2);
  ASSERT_EQ(add(Failure::split), "");
  EXPECT_THAT(report.numbers["available_worst"], ElementsAre(0.5));
  EXPECT_TRUE(report.is_violation);
}

TEST_F(FailureRound, ASilentNodeMayStillHaveHints) {
  put(1100, 1101);
  put(1200, 1201);
  usage = {{at(0), seconds(0), 0},
           {at(1900), seconds(1), 100},
           {at(2150), seconds(2), 200},
           {at(2400), seconds(3), 700},
           {at(2650), seconds(4), 800}};
  outcome.moments = {{.at = at(900), .nodes = 5},
                     {.at = at(2000), .pending = 1, .nodes = 5},
                     {.at = at(2050), .hints = 1, .nodes = 5},
                     {.at = at(2100), .nodes = 4}};
  EXPECT_THAT(add(Failure::heal), HasSubstr("pending hints"));
  outcome.moments.push_back({.at = at(2200), .nodes = 5});
  ASSERT_EQ(add(Failure::heal), "");
  EXPECT_EQ(value("converged"), milliseconds(200));
  EXPECT_THAT(report.numbers["cpu_seconds"], ElementsAre(2));
  EXPECT_THAT(report.numbers["bytes_per_key"], ElementsAre(300));
}

TEST_F(FailureRound, TheJudgeDecidesWhetherTheFiguresCount) {
  put(1100, 1600);
  chaos::check::Row& row = outcome.results.rows.front();
  row.reasons = {"a reason"};
  row.verdict = Verdict::inconclusive;
  EXPECT_EQ(add(Failure::failover), "the experiment ended with INCONCLUSIVE: a reason");
  row.verdict = Verdict::fail;
  row.measured.lost.lost = {0};
  EXPECT_EQ(add(Failure::failover), "");
  EXPECT_TRUE(report.is_violation);
  EXPECT_EQ(report.lost, 1U);
  EXPECT_THAT(report.complaints, ElementsAre("a reason"));
}

class SimulatedFailure : public FailureRound {
 protected:
  void run(const FailureOptions& options) {
    const auto experiment = MUST(chaos::experiment::parse_experiment(experiment_file(options), "bench"));
    outcome = MUST(run_experiment(experiment, system, {}));
    const auto added = add_round(report, {options, outcome, usage});
    ASSERT_TRUE(added) << added.error().detail;
    EXPECT_FALSE(report.is_violation) << testing::PrintToString(report.complaints);
    EXPECT_EQ(report.failed + report.stale + report.lost, 0U);
  }

  chaos::run::SimSystem system{1};
};

TEST_F(SimulatedFailure, FailoverTakesNoElectionTimeout) {
  ASSERT_NO_FATAL_FAILURE(run({.kind = Failure::failover, .nodes = 3, .rate = 40}));
  EXPECT_GT(value("outage"), milliseconds(1));
  EXPECT_LT(value("outage"), milliseconds(100));
  EXPECT_EQ(report.requests, 6 * 60U);
  EXPECT_TRUE(outcome.results.rows.front().caught_up_after);
}

// The history holds such large values by their hash, and the judge must still find them.
TEST_F(SimulatedFailure, EveryKeyOfAHealHasReplicasOnBothSides) {
  ASSERT_NO_FATAL_FAILURE(run({.kind = Failure::heal, .value_size = 2000, .writes = 50, .cut = seconds(3)}));
  EXPECT_EQ(report.counts["diverged_keys"], 50U);
  EXPECT_LT(outcome.history.operations.front().value->size(), 100U);
  const topology::Keyspace keyspace = *system.keyspace("bench");
  for (const topology::Partition& partition : keyspace.partitions) {
    std::set<history::Side> sides;
    for (const NodeId owner : partition.owners) sides.insert(outcome.timeline.side_of(owner));
    EXPECT_EQ(sides.size(), 2U);
  }
}

}  // namespace
}  // namespace rift::bench
