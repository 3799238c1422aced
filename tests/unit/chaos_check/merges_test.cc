// The verdicts on keyspaces that merge, and on keys whose tombstones were purged.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"
#include "chaos/check/row.h"

namespace rift::chaos::check {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

// A run at level one that demands nothing beyond what every ap keyspace promises.
struct ApRun {
  Row ending_with(std::vector<Held> held) const {
    Evidence evidence;
    evidence.keyspace = "bank";
    evidence.mode = Mode::ap;
    evidence.merge = merge;
    evidence.grace = grace;
    evidence.read_level = evidence.write_level = Level::one;
    evidence.newer_by = NewerBy::time_and_version;
    evidence.operations = operations;
    evidence.final_state.emplace();
    if (!held.empty()) evidence.final_state->emplace("k", std::move(held));
    evidence.owners = 1;
    evidence.digests = {"same"};
    evidence.ledger.emplace();
    Demands demands;
    demands.majority = {};
    demands.healed = Service::any;
    demands.attempts_per_side_min = 0;
    demands.not_linearizable = demands.stale = demands.lost = demands.objects = Violation::ignored;
    return judge(evidence, facts, demands);
  }
  std::vector<Operation> operations;
  std::string merge{};
  bool grace = false;
  RowFacts facts{};
};

void expect_failure(const Row& row, const std::string& reason) {
  EXPECT_EQ(row.verdict, Verdict::fail);
  EXPECT_THAT(row.reasons, Contains(HasSubstr(reason)));
}

TEST(MergedSet, HasEveryConfirmedItemAndNoRefusedOne) {
  ApRun run{history({add("milk", {0, 1}), add("tea", {0, 1}, 2), unknown(add("rice", {2, 3})),
                     not_done(add("soap", {2, 3}))}),
            "set"};
  EXPECT_EQ(run.ending_with({"milk tea"}).verdict, Verdict::pass);
  EXPECT_EQ(run.ending_with({"milk rice tea"}).verdict, Verdict::pass);
  expect_failure(run.ending_with({"tea"}), "1 acknowledged write is missing");
  expect_failure(run.ending_with({"milk soap tea"}), "1 value in the final state matches no write");
  run.facts.disk_replaced_by = at_ms(5);
  EXPECT_EQ(run.ending_with({"tea"}).verdict, Verdict::expected);
}

TEST(MergedCounter, LiesBetweenItsConfirmedAndItsUnknownAdditions) {
  ApRun run{history({increment(1, {0, 1}), increment(1, {0, 1}, 2), unknown(increment(0, {2, 3})),
                     not_done(increment(0, {2, 3}))}),
            "counter"};
  for (const char* sum : {"2", "3"}) EXPECT_EQ(run.ending_with({sum}).verdict, Verdict::expected) << "both said 1";
  expect_failure(run.ending_with({"1"}), "missing 1 acknowledged increments");
  expect_failure(run.ending_with({}), "missing 2 acknowledged increments");
  expect_failure(run.ending_with({"4"}), "exceed the sum of all increments by 1");
  run.facts.may_have_forgotten = true;
  EXPECT_EQ(run.ending_with({"1"}).verdict, Verdict::expected);
  expect_failure(run.ending_with({"4"}), "exceed the sum of all increments by 1");
}

TEST(MergedCounter, AnUnknownSubtractionMayLowerIt) {
  ApRun run{history({increment(1, {0, 1}), unknown(increment(0, {2, 3}))}), "counter"};
  run.operations[1].amount = -5;
  EXPECT_EQ(run.ending_with({"-4"}).measured.counters.lost, 0U);
  EXPECT_EQ(run.ending_with({"-6"}).measured.counters.lost, 2U);
  EXPECT_EQ(run.ending_with({"2"}).measured.counters.surplus, 1U);
}

TEST(MergedValue, IsStaleIfItLacksAConfirmedWrite) {
  const ApRun set{history({add("milk", {0, 1}), add("tea", {0, 5}, 2), read("milk", {4, 6}), read("tea", {9, 10}),
                           read("milk tea", {9, 10})}),
                  "set"};
  const ApRun counter{history({increment(1, {0, 1}), increment(1, {0, 5}, 2), read("1", {4, 6}), read("1", {13, 14}),
                               read("2", {13, 14})}),
                      "counter"};
  for (const ApRun* run : {&set, &counter}) {
    const StalenessReport staleness = run->ending_with({}).measured.staleness;
    EXPECT_EQ(staleness.indexes, std::vector<std::uint64_t>{40}) << run->merge;
    EXPECT_EQ(staleness.worst, std::chrono::milliseconds(8)) << run->merge;
  }
}

TEST(MergedSiblings, AreNoRegister) {
  ApRun run{history({write("a", {0, 1}), write("b", {0, 1}, 2), read("a b", {2, 3})}), "siblings"};
  run.operations[2].has_seen = true;
  const Row row = run.ending_with({"a b"});
  EXPECT_EQ(row.verdict, Verdict::inconclusive);
  EXPECT_EQ(row.measured.coverage.unchecked.at("read"), 1U);
}

ApRun deleted_key() {
  return {history(
      {versioned(write("a", {0, 1}), "1.1.1.1"), versioned(write("b", {2, 3}), "2.1.1.2"), erase("3.1.1.3", {4, 5})})};
}

TEST(PurgedKey, IsNeitherLostNorStale) {
  ApRun run = deleted_key();
  run.operations.push_back(absent("", {90'000, 90'001}));
  const Row row = run.ending_with({});
  EXPECT_EQ(row.verdict, Verdict::pass) << testing::PrintToString(row.reasons);
  EXPECT_EQ(row.sessions.judged, 1U);
}

TEST(PurgedKey, ExcusesNoLaterWrite) {
  ApRun run = deleted_key();
  run.operations.push_back(versioned(write("c", {6, 7}), "4.1.1.4"));
  run.operations.push_back(absent("", {90'000, 90'001}));
  run.operations = history(run.operations);
  const Row row = run.ending_with({});
  expect_failure(row, "1 acknowledged write is missing");
  EXPECT_EQ(row.sessions.unread_writes, 1U);
}

TEST(PurgedKey, MayComeBackOnlyAfterAGracePeriod) {
  ApRun run = deleted_key();
  const std::vector<Held> zombie = {Held("a", "1.1.1.1")};
  expect_failure(run.ending_with(zombie), "missing, although no newer write replaced");
  run.grace = true;
  const Row row = run.ending_with(zombie);
  EXPECT_EQ(row.verdict, Verdict::expected);
  EXPECT_EQ(row.measured.zombies.lost, std::vector<std::uint64_t>{30});
}

}  // namespace
}  // namespace rift::chaos::check
