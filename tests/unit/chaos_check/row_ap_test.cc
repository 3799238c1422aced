#include "chaos/check/row.h"

#include "sample_run.h"

namespace rift::chaos::check {
namespace {

TEST(RowOfAnApKeyspace, BrokenSessionsAreHeldAgainstIt) {
  Sample run = ap_sample();
  run.demands.sessions = Violation::forbidden;
  EXPECT_EQ(run.judge().verdict, Verdict::pass) << ::testing::PrintToString(run.judge().reasons);
  // One key is written and read every second. This read returns what the one before it had
  // replaced.
  const Operation& old = run.first(Kind::write, 2'000);
  Operation& read = run.first(Kind::read, 4'006);
  read.value = old.value;
  read.version = old.version;
  run.demands.stale = run.demands.not_linearizable = Violation::ignored;
  expect(run.judge(), Verdict::fail, "read-your-writes (0) or monotonic reads (1): 1");
  run.demands.sessions = Violation::must_show;
  EXPECT_EQ(run.judge().verdict, Verdict::expected);
}

TEST(RowOfAnApKeyspace, SequentialLossesAreHeldAgainstIt) {
  Sample run = ap_sample();
  run.demands.sequential_lost = Violation::forbidden;
  (*run.last)["k3"] = {"v3120"};  // not the value that was written last
  expect(run.judge(), Verdict::fail, "overwritten by an earlier write");
}

// Every setting must keep a write until a newer one has taken its place.
TEST(RowOfAnApKeyspace, AWriteThatVanishedWithoutAWinnerFails) {
  Sample run = ap_sample();
  run.demands.lost = run.demands.stale = run.demands.not_linearizable = Violation::ignored;
  const Operation& old = run.first(Kind::write, 3'120);
  (*run.last)["k3"] = {Held(old.value, old.version)};
  expect(run.judge(), Verdict::fail, "missing, although no newer write replaced them");
  EXPECT_GT(run.judge().witness.front(), old.index);
  run.last->erase("k3");
  expect(run.judge(), Verdict::fail, "missing, although no newer write replaced them");
}

// The final value of an atomic keyspace counts as a last read of a register.
TEST(RowOfAnApKeyspace, AnAtomicOneIsJudgedAsARegister) {
  Sample run = ap_sample();
  run.demands.lost = Violation::ignored;
  (*run.last)["k3"] = {"v3120"};  // not the value that was read last
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
  run.atomic = true;
  expect(run.judge(), Verdict::fail, "not linearizable");
}

// After two overlapping writes, either value may be left. Last-writer-wins has thrown the other
// away.
TEST(RowOfAnApKeyspace, LosesWhatTheLedgersTell) {
  Sample run = ap_sample();
  Operation other = run.last_write("k3");
  other.value = "the other";
  other.version = "f.2.7.1";
  other.index = run.operations.size();
  run.operations.push_back(other);
  EXPECT_EQ(run.judge().verdict, Verdict::pass) << ::testing::PrintToString(run.judge().reasons);
  run.ledger = {{.key = "k3", .loser = Held(other.value, other.version), .winner = (*run.last)["k3"].front()}};
  expect(run.judge(), Verdict::fail, "acknowledged writes lost: 1");
  EXPECT_EQ(run.judge().witness, std::vector{other.index});
  run.demands.lost = Violation::must_show;
  EXPECT_EQ(run.judge().verdict, Verdict::expected);
  run.ledger.reset();
  expect(run.judge(), Verdict::inconclusive, "some lost-write logs could not be read");
}

TEST(RowOfAnApKeyspace, ElementsLostFromSetsAreCounted) {
  Sample run = ap_sample();
  run.demands.elements_lost = Violation::must_show;
  run.demands.lost = Violation::ignored;
  expect(run.judge(), Verdict::not_shown, "acknowledged elements lost");
  run.operations.push_back(on("cart", versioned(add("milk", {30'000, 30'005}), "1.1.7.1")));
  (*run.last)["cart"] = {Held("tea", "2.1.7.1")};
  EXPECT_EQ(run.judge().verdict, Verdict::expected) << ::testing::PrintToString(run.judge().reasons);
}

TEST(RowOfAnApKeyspace, TheReplicasMustHaveAgreedInTime) {
  Sample run = ap_sample();
  run.demands.converged_within = std::chrono::seconds(5);
  expect(run.judge(), Verdict::inconclusive, "no keys were sampled");
  const auto look = [&run](std::int64_t at, const char* other) {
    run.samples.push_back({.at = at_ms(at), .versions = {{"still00", {"a", other}}}});
  };
  look(heal_ms, "b");
  expect(run.judge(), Verdict::fail, "converge after the heal: never");
  look(heal_ms + 5'000, "a");
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
  run.samples.pop_back();
  look(heal_ms + 5'001, "a");
  expect(run.judge(), Verdict::fail, "converge after the heal: 5.00 s");
}

TEST(RowOfAnApKeyspace, ASideIsPromisedOnlyTheKeysThatHaveAnOwnerOnIt) {
  Sample run = ap_sample();
  run.demands.owned_keys_only = true;
  run.demands.minority = {.reads = Service::high, .writes = Service::any};
  for (const auto& [key, value] : *run.last) run.facts.homes[key] = {NodeId(1)};
  // On the side of node 2 there is no owner of any key, and it served none.
  const Row served = run.judge();
  expect(served, Verdict::inconclusive, "no reads on the minority side were scheduled");
  EXPECT_EQ(served.homes, 0);
  run.facts.homes["k3"] = {NodeId(1), NodeId(2)};
  expect(run.judge(), Verdict::fail, "reads on the minority side: 0 of ");
  EXPECT_NEAR(run.judge().homes, 1.0 / 25, 0.01);
  run.demands.minority.reads = Service::any;
  EXPECT_EQ(run.judge().verdict, Verdict::pass);
  // Node 1 wrote this key, although there is no owner of it on its side.
  run.facts.homes["k4"] = {NodeId(2)};
  expect(run.judge(), Verdict::fail, "operations on keys without a replica on the majority side");
}

TEST(RowOfAnApKeyspace, AWriteAtLevelOneMayDieWithItsDisk) {
  Sample run = ap_sample();
  run.demands.lost = run.demands.stale = run.demands.not_linearizable = Violation::ignored;
  run.last->erase("k3");
  run.facts.disk_replaced_by = at_ms(end_ms);
  expect(run.judge(), Verdict::fail, "missing, although no newer write");
  for (Operation& op : run.operations) op.level = Level::one;
  EXPECT_EQ(run.judge().verdict, Verdict::expected);
  run.facts.disk_replaced_by = at_ms(heal_ms);
  expect(run.judge(), Verdict::fail, "missing, although no newer write");
}

}  // namespace
}  // namespace rift::chaos::check
