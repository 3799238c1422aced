#include "chaos/check/row.h"

#include "sample_run.h"

namespace rift::chaos::check {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(Row, PassesWhenEverythingIsAsDemanded) {
  const Row run = Sample().judge();
  EXPECT_EQ(run.verdict, Verdict::pass);
  EXPECT_THAT(run.reasons, IsEmpty());
  EXPECT_GT(run.healed.attempts, 300U);
}

TEST(Row, ACutWithoutProofProvesNothing) {
  Sample run;
  run.proof = 0;
  expect(run.judge(), Verdict::inconclusive, "from n1 to n2");
}

TEST(Row, AFaultThatNeverCameToPassProvesNothing) {
  Sample run;
  run.facts.proofs = {{.what = "paused leaders", .count = 0}};
  expect(run.judge(), Verdict::inconclusive, "paused leaders");
}

TEST(Row, TooFewAttemptsOnASideProveNothing) {
  Sample run;
  run.demands.attempts_per_side_min = 501;
  expect(run.judge(), Verdict::inconclusive, "only 500 attempts on the minority side");
}

TEST(Row, AMajoritySideThatIsNotServedFails) {
  Sample run;
  run.silence(10'000, 10'500);
  expect(run.judge(), Verdict::fail, "writes on the majority side");
  run.demands.majority = {.reads = Service::any, .writes = Service::any};
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
}

TEST(Row, WhoIsPinnedToANodeWhoseWayIsJammedIsPromisedNothingMeanwhile) {
  Sample run;
  run.silence(10'000, 10'500);
  run.facts.jams = {{.node = NodeId(1), .from = at_ms(9'000), .to = at_ms(10'500)}};
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
  run.facts.jams.front().to = at_ms(10'250);
  expect(run.judge(), Verdict::fail, "writes on the majority side");
  run.facts.jams.front() = {.node = NodeId(2), .from = at_ms(9'000), .to = at_ms(10'500)};
  expect(run.judge(), Verdict::fail, "writes on the majority side");
}

TEST(Row, OneOperationDoneOnTheSideThatMustBeSilentFails) {
  Sample run;
  for (Operation& op : run.operations) {
    if (op.node == NodeId(2) && op.scheduled == at_ms(15'001)) {
      const Operation& put = *(&op - 1);
      op.outcome = Outcome::done;
      op.code = Code::ok;
      op.value = put.value;
      op.version = put.version;
      op.invoke = put.complete;
      op.complete = put.complete + Duration(1);
      break;
    }
  }
  expect(run.judge(), Verdict::fail, "reads on the minority side: 1 served");
}

TEST(Row, WhatMustBeShownAndIsNotIsNotShown) {
  Sample run;
  run.demands.lost = Violation::must_show;
  expect(run.judge(), Verdict::not_shown, "acknowledged writes lost");
  (*run.last)["k3"] = {"v0"};  // not the value that was written last
  run.demands.not_linearizable = Violation::ignored;
  run.last->erase("k3");
  const Row lost = run.judge();
  EXPECT_EQ(lost.verdict, Verdict::expected) << ::testing::PrintToString(lost.reasons);
  run.demands.lost = Violation::forbidden;
  expect(run.judge(), Verdict::fail, "acknowledged writes lost: ");
}

TEST(Row, GapsAndLatenessFail) {
  Sample run;
  run.silence(5'000, 6'000);  // within the grace period
  run.demands.first_success_within = std::chrono::milliseconds(1'100);
  run.demands.majority_gap_max = std::chrono::milliseconds(1'100);
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
  run.demands.first_success_within = std::chrono::milliseconds(900);
  expect(run.judge(), Verdict::fail, "first success after the cut: 1.0");
  run.demands.first_success_within.reset();
  run.demands.majority_gap_max = std::chrono::milliseconds(900);
  expect(run.judge(), Verdict::fail, "longest outage on the majority side");
}

TEST(Row, WhatTheClusterShowedIsHeldAgainstTheDemands) {
  Sample run;
  run.demands.step_down_within = std::chrono::seconds(1);
  expect(run.judge(), Verdict::fail, "step down: never");
  run.facts.stepped_down_after = std::chrono::milliseconds(800);
  run.demands.caught_up_within = std::chrono::seconds(3);
  expect(run.judge(), Verdict::fail, "catch up after the heal: never");
  run.facts.caught_up_after = std::chrono::milliseconds(100);
  run.demands.terms_grow_max = 1;
  run.facts.terms_grown = 1;
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
  run.facts.terms_grown = 2;
  expect(run.judge(), Verdict::fail, "the Raft term grew by 2");
  run.facts.terms_grown = 0;
  run.demands.same_leader = true;
  run.facts.leader_changed = true;
  expect(run.judge(), Verdict::fail, "the leader changed");
  run.facts.leader_changed = false;
  run.facts.broken = {"two leaders"};
  expect(run.judge(), Verdict::fail, "two leaders");
}

TEST(Row, ReplicasThatDifferAndSlowHealsFail) {
  Sample run;
  run.digests.back() = "other";
  expect(run.judge(), Verdict::fail, "the replicas differ");
  run.digests.back() = "same";
  run.silence(heal_ms, end_ms);
  const Row silent = run.judge();
  EXPECT_EQ(silent.verdict, Verdict::fail);
  EXPECT_THAT(silent.reasons, Contains(HasSubstr("after the heal, ")));
}

TEST(Row, AnswersAtTheVeryEndDoNotShowARecovery) {
  Sample run;
  for (Operation& op : run.operations) {
    const bool is_refused = op.scheduled >= at_ms(heal_ms) && op.scheduled < at_ms(end_ms) - run.facts.timeout;
    if (is_refused) op.outcome = Outcome::not_done;
  }
  Evidence evidence = run.evidence();
  evidence.faults = {{.name = "cut", .begin = at_ms(cut_ms), .end = at_ms(heal_ms)}};
  const Row late = judge(evidence, run.facts, run.demands);
  EXPECT_THAT(late.reasons, Contains(HasSubstr("none of the " + std::to_string(late.healed.attempts) + " requests")));
}

TEST(Row, WritesFasterThanTheNetworkFail) {
  Sample run;
  run.demands.write_p50_min = std::chrono::milliseconds(6);
  expect(run.judge(), Verdict::fail, "below the expected minimum");
  run.demands.write_p50_min = std::chrono::milliseconds(4);
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
}

TEST(Row, AttemptsThatTakeMuchLongerThanBeforeFail) {
  Sample run;
  run.demands.p99_factor_max = 2;
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
  EXPECT_DOUBLE_EQ(run.judge().p99_factor.value(), 1);
  std::size_t slowed = 0;
  for (Operation& op : run.operations) {
    if (op.node == NodeId(1) && op.scheduled >= at_ms(cut_ms) && slowed++ < 6)
      op.complete += std::chrono::milliseconds(6);
  }
  expect(run.judge(), Verdict::fail, "a factor of 2.2 (limit: 2.0)");
  run.demands.p99_factor_max = 2.3;
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
}

TEST(RowSeeds, AViolationHasToBeShownByOneSeedOnly) {
  const auto over = [](std::vector<Verdict> runs) { return judge_seeds(runs); };
  EXPECT_EQ(over({Verdict::not_shown, Verdict::expected, Verdict::not_shown}), Verdict::expected);
  EXPECT_EQ(over({Verdict::not_shown, Verdict::not_shown}), Verdict::not_shown);
  EXPECT_EQ(over({Verdict::pass, Verdict::pass}), Verdict::pass);
  EXPECT_EQ(over({Verdict::expected, Verdict::inconclusive}), Verdict::inconclusive);
  EXPECT_EQ(over({Verdict::expected, Verdict::fail}), Verdict::fail);
  EXPECT_EQ(over({}), Verdict::inconclusive);
}

TEST(Row, ASideThatMayDoNothingSaysSoAtOnce) {
  Sample run;
  run.demands.refused_within = std::chrono::milliseconds(5);
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
  EXPECT_EQ(run.judge().slowest_refusal, std::chrono::milliseconds(5));
  run.demands.refused_within = std::chrono::milliseconds(4);
  expect(run.judge(), Verdict::fail, "slowest refusal: ");
  run.demands.minority = {.reads = Service::any, .writes = Service::any};
  expect(run.judge(), Verdict::inconclusive, "cannot check 'refused_within': no request had to be refused");
}

TEST(Row, TooFewContendedKeysProveNothing) {
  Sample run;
  run.demands.contended_keys_min = 26;
  expect(run.judge(), Verdict::inconclusive, "only 25 keys were contended");
}

TEST(Row, ForbidsAValueFromNowhereInBothModes) {
  for (const bool is_ap : {false, true}) {
    Sample read = is_ap ? ap_sample() : Sample();
    read.first(Kind::read, 1'000).value = "from nowhere";
    read.first(Kind::read, 1'000).version = "99";
    expect(read.judge(), Verdict::fail, "1 read returned a value that matches no write");
    Sample left = is_ap ? ap_sample() : Sample();
    (*left.last)["never written"] = {"from nowhere"};
    expect(left.judge(), Verdict::fail, "1 value in the final state matches no write");
  }
}

TEST(Row, NamesTheRefusedWriteWhoseValueIsThere) {
  Sample run;
  run.operations.push_back(on("refused", not_done(write("x", {30'000, 30'001}))));
  run.operations.back().index = run.operations.size();
  (*run.last)["refused"] = {"x"};
  EXPECT_EQ(run.judge().verdict, Verdict::fail);
  EXPECT_EQ(run.judge().witness, std::vector{run.operations.back().index});
}

TEST(Row, FailsForWrongAnswersEvenIfTheFaultIsUnproven) {
  Sample run;
  run.proof = 0;
  run.last->erase("k3");
  expect(run.judge(), Verdict::fail, "not linearizable");
}

TEST(Row, NeedsTheDigestOfEveryOwnerAndTheFinalState) {
  Sample few;
  few.digests.pop_back();
  expect(few.judge(), Verdict::inconclusive, "the final state of the replicas could not be read");
  Sample blind;
  blind.last.reset();
  expect(blind.judge(), Verdict::inconclusive, "the final state of the replicas could not be read");
  EXPECT_FALSE(blind.judge().measured.has_final_state);
}

// A node died for another reason. The verdict says nothing about the service, but wrong answers
// stay wrong.
TEST(Row, AnInterruptedRunIsAnErrorUnlessItsAnswersAreWrong) {
  Sample run;
  run.trouble = "n2: unreachable";
  run.last.reset();
  run.silence(10'000, 20'000);
  expect(run.judge(), Verdict::error, "n2: unreachable");
  run.first(Kind::read, 1'000).value = "from nowhere";
  run.first(Kind::read, 1'000).version = "99";
  EXPECT_EQ(run.judge().verdict, Verdict::fail);
}

TEST(Row, AnExcuseCoversMissingAnswersAndNeverWrongOnes) {
  Sample late;
  late.why_inconclusive = "the machine was busy";
  EXPECT_EQ(late.judge().verdict, Verdict::pass);
  late.silence(10'000, 11'000);
  late.demands.majority_gap_max = std::chrono::milliseconds(500);
  expect(late.judge(), Verdict::inconclusive, "the machine was busy");
  late.why_inconclusive.clear();
  expect(late.judge(), Verdict::fail, "only availability or timing expectations failed; consistency expectations held");

  Sample wrong;
  wrong.why_inconclusive = "the machine was busy";
  wrong.last->erase("k3");
  expect(wrong.judge(), Verdict::fail, "not linearizable");
  Sample served;
  served.why_inconclusive = "the machine was busy";
  Operation& read = served.first(Kind::read, 15'000);
  read = failed(versioned(cas("a", "b", {15'001, 15'006}, 2), "1"), "v0");
  read.key = "k0";
  expect(served.judge(), Verdict::fail, "on the minority side: 1 served");
}

TEST(Row, MapsToExitCodes) {
  const auto code = [](std::initializer_list<Verdict> verdicts) {
    Results results;
    for (const Verdict verdict : verdicts) results.rows.emplace_back().verdict = verdict;
    return exit_code(results);
  };
  EXPECT_EQ(code({Verdict::pass, Verdict::expected, Verdict::skipped}), 0);
  EXPECT_EQ(code({Verdict::pass, Verdict::not_shown}), 2);
  EXPECT_EQ(code({Verdict::inconclusive}), 2);
  EXPECT_EQ(code({Verdict::error, Verdict::inconclusive}), 1);
  EXPECT_EQ(code({Verdict::error, Verdict::fail}), 4);
  EXPECT_EQ(code({}), 1);
}

TEST(Row, OnlyReadsAtLevelOneMayBeStale) {
  Sample run;
  run.demands.not_linearizable = run.demands.stale = run.demands.sessions = Violation::promised;
  const auto make_stale = [&run](std::int64_t at) -> Operation& {
    const Operation& old = run.first(Kind::write, at - 2'000);
    Operation& stale = run.first(Kind::read, at + 6);
    stale.value = old.value;
    stale.version = old.version;
    return stale;
  };
  Operation& weak = make_stale(3'000);
  expect(run.judge(), Verdict::fail, "stale reads");
  weak.level = Level::one;
  EXPECT_EQ(run.judge().verdict, Verdict::expected);
  const std::vector<Held> kept = std::exchange((*run.last)["k3"], {Held("v120", "4")});
  expect(run.judge(), Verdict::fail, "not linearizable even without the reads at ONE");
  (*run.last)["k3"] = kept;
  make_stale(4'200);
  expect(run.judge(), Verdict::fail, "not linearizable even without the reads at ONE");
}

TEST(Row, NobodyOwesTheClientsOfARemovedNodeAnAnswer) {
  Sample run;
  for (Operation& op : run.operations) {
    if (op.node == NodeId(2) && op.scheduled > at_ms(heal_ms)) op.outcome = Outcome::not_done;
  }
  expect(run.judge(), Verdict::fail, "after the heal");
  run.facts.removed = {NodeId(2)};
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
}

TEST(Row, AWrongTotalFailsOnlyIfTheIsolationForbidsIt) {
  Sample run;
  for (const Operation& op : {transfer("0-to-1", {0, 1}), read("5 5", {2, 3}), read("5 6", {4, 5})})
    run.operations.push_back(on("wallet", op));
  for (std::size_t i = 0; i < run.operations.size(); ++i) run.operations[i].index = i;
  run.demands.totals = TotalsRule::anomalies;
  expect(run.judge(), Verdict::fail, "transfers violate strict-serializable");
  run.demands.lost = Violation::ignored;  // as after a failover of a store that is not durable
  expect(run.judge(), Verdict::expected, "money was created");
  run.demands.lost = Violation::forbidden;
  run.demands.totals = TotalsRule::none;
  expect(run.judge(), Verdict::expected, "money was created");
}

}  // namespace
}  // namespace rift::chaos::check
