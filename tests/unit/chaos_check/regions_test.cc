// The verdicts and figures of runs with regions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"
#include "chaos/check/bare_history.h"

namespace rift::chaos::check {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

// Three regions with three replicas each. n1 writes at LOCAL_MAJORITY, and n2 misses that.
class RegionalRun : public ::testing::Test {
 protected:
  RegionalRun() {
    evidence_.keyspace = "bank";
    evidence_.mode = Mode::ap;
    evidence_.quorums_overlap = true;
    evidence_.geography = fault::three_continents(9);
    evidence_.read_level = evidence_.write_level = Level::local_majority;
    evidence_.final_state = FinalState{{"k", {Held("a", "5.1.1.1")}}};
    evidence_.owners = 9;
    evidence_.ledger.emplace();
    demands_.majority = {};
    demands_.healed = Service::any;
    demands_.attempts_per_side_min = demands_.contended_keys_min = 0;
    demands_.not_linearizable = demands_.stale = demands_.lost = demands_.objects = Violation::ignored;
  }
  Row row() {
    evidence_.operations = ops_;
    evidence_.digests.assign(evidence_.owners, "same");
    return judge(evidence_, facts_, demands_);
  }
  // The run and its history must agree.
  Verdict verdict() {
    const Verdict of_run = row().verdict;
    History recorded{.operations = ops_, .faults = visibility_records(evidence_, facts_)};
    recorded.faults.push_back(promise_record(evidence_, facts_, demands_));
    EXPECT_EQ(judge_history(recorded).keyspaces.front().verdict, of_run);
    return of_run;
  }
  void cut_off_asia() {
    evidence_.timeline = {.cut = at_ms(1000),
                          .heal = at_ms(9000),
                          .end = at_ms(9000),
                          .majority = {NodeId(1)},
                          .minority = {NodeId(7)},
                          .round_trip = std::chrono::milliseconds(220)};
    evidence_.faults = {{.name = "cut", .begin = at_ms(1000), .end = at_ms(9000)}};
  }

  std::vector<Operation> ops_ = history({versioned(write("a", {0, 2}), "5.1.1.1"), absent("", {10, 11}, 2)});
  Evidence evidence_;
  RowFacts facts_;
  Demands demands_;
};

TEST_F(RegionalRun, FailsIfALocalReadMissesAWriteOfItsOwnRegion) {
  EXPECT_EQ(verdict(), Verdict::fail);
  EXPECT_THAT(row().witness, ElementsAre(10, 20));
  EXPECT_THAT(row().witness_reason, HasSubstr("n2's read of 'k' at local_majority in us missed n1's write"));
  ops_[1].node = NodeId(4);
  EXPECT_EQ(verdict(), Verdict::expected);
  evidence_.geography = {};
  EXPECT_EQ(verdict(), Verdict::fail) << "without regions, the level is MAJORITY";
}

TEST_F(RegionalRun, DemandsNoOverlapOfSloppyOrForgetfulKeyspaces) {
  ops_[0].level = ops_[1].level = Level::each_majority;
  facts_.may_have_forgotten = true;
  EXPECT_EQ(verdict(), Verdict::expected);
  facts_.may_have_forgotten = evidence_.quorums_overlap = false;
  EXPECT_EQ(verdict(), Verdict::expected);
}

TEST_F(RegionalRun, HoldsASingleLocalReplicaToThePromiseOfOne) {
  evidence_.owners = 3;
  EXPECT_EQ(verdict(), Verdict::expected);
  ops_[1].level = Level::all;
  EXPECT_EQ(verdict(), Verdict::fail);
  facts_.have_replicas_changed = true;
  EXPECT_EQ(verdict(), Verdict::expected);
}

TEST_F(RegionalRun, ExcusesALocalWriteOnlyIfOneDiskHadIt) {
  ops_.pop_back();
  evidence_.final_state.emplace();
  facts_.disk_replaced_by = at_ms(5);
  EXPECT_EQ(row().verdict, Verdict::fail);
  evidence_.owners = 5;
  EXPECT_EQ(row().verdict, Verdict::expected);
  EXPECT_EQ(row().regions.front().lost, 1U);
}

TEST_F(RegionalRun, FailsIfAReadExceedsItsBound) {
  evidence_.mode = Mode::cp;
  ops_[1].level = Level::one;
  ops_[1].max_staleness = std::chrono::milliseconds(7);
  EXPECT_EQ(verdict(), Verdict::fail);
  EXPECT_THAT(row().witness_reason, HasSubstr("allowed a staleness of 0.007 s"));
  ops_[1].max_staleness = std::chrono::milliseconds(8);
  EXPECT_EQ(row().verdict, Verdict::expected);
}

TEST_F(RegionalRun, LetsASideThatMustRefuseAnswerWithinTheBound) {
  cut_off_asia();
  evidence_.mode = Mode::cp;
  demands_.minority.reads = Service::none;
  ops_ = history({ops_[0], read("a", {2500, 2501}, 7)});
  ops_[1].max_staleness = std::chrono::seconds(2);
  EXPECT_THAT(row().reasons, Not(Contains(HasSubstr("expected none"))));
  ops_[1].max_staleness = std::chrono::seconds(1);
  EXPECT_THAT(row().reasons, Contains(HasSubstr("expected none")));
}

TEST_F(RegionalRun, CountsEachRegionAndAllClients) {
  cut_off_asia();
  const auto refused = [](std::int64_t at) { return not_done(absent("", {at, at + 900}, 7)); };
  // The grace period ends at 5.7 s. The read at 8.9 s is in flight at the heal.
  ops_ = history({ops_[0], absent("", {52, 62}, 7), refused(5699), refused(5700), read("a", {6000, 6020}, 7),
                  read("a", {6000, 6001}, 0), read("a", {8900, 9600}, 7)});
  const std::vector<RegionFigures> all = row().regions;
  ASSERT_EQ(all.size(), 4U);
  const RegionFigures& asia = all[0];
  EXPECT_EQ(std::tie(asia.region, asia.level), std::tuple("asia", Level::local_majority));
  EXPECT_EQ(std::tie(asia.attempts, asia.served, asia.attempts_in_fault, asia.served_in_fault, asia.stale),
            std::tuple(5U, 3U, 2U, 1U, 1U));
  EXPECT_EQ(asia.median, std::chrono::milliseconds(20));
  EXPECT_EQ(asia.p99, std::chrono::milliseconds(700));
  EXPECT_EQ(asia.stale_age_max, std::chrono::milliseconds(50));
  EXPECT_EQ(std::tie(all[1].region, all[1].attempts), std::tuple("", 6U));
  EXPECT_EQ(std::tie(all[2].region, all[2].is_write, all[2].lost), std::tuple("us", true, 0U));

  evidence_.geography = {};
  evidence_.ledger.reset();
  ASSERT_EQ(row().regions.size(), 2U);
  EXPECT_EQ(row().regions.back().lost, std::nullopt);
}

}  // namespace
}  // namespace rift::chaos::check
