// The search for an order, on histories too long for brute_force_test.cc, and at its limits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/check/zone.h"
#include "random_history.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// The unknown cas may have replaced either of the last writes, so the zone test cannot decide.
std::vector<Operation> stale_after_cas() {
  return {write("3", {0, 1}), cas("3", "2", {2, 3}), unknown(cas("3", "3", {4, 5})),
          read("3", {6, 7}),  write("3", {8, 9}),    write("3", {10, 11})};
}

TEST(Search, NamesTheFirstResponseThatNoOrderExplains) {
  const LinearizabilityReport report = check_linearizable(history(stale_after_cas()), "bank");
  ASSERT_EQ(report.answer, Linearizable::no);
  EXPECT_THAT(report.findings[0].reason,
              HasSubstr(R"(read (0.006 s) found "3", but the operations before it leave "2")"));
  EXPECT_THAT(report.findings[0].witness, ElementsAre(10, 20, 30, 40));
}

TEST(Search, NamesTheLimitThatItExceeded) {
  const auto reason = [](const SearchBudget& budget) {
    const LinearizabilityReport report = check_linearizable(history(stale_after_cas()), "bank", budget);
    return report.answer == Linearizable::inconclusive ? report.findings[0].reason : "";
  };
  SearchBudget few_steps(0), no_memory;
  few_steps.steps_per_operation = 5;
  few_steps.reserve = 20;
  few_steps.bytes = std::exchange(no_memory.bytes, 0);
  EXPECT_THAT(reason(few_steps), HasSubstr("its budget of 40 steps; `rift check --search-budget`"));
  EXPECT_THAT(reason(no_memory), HasSubstr("its budget of 0 MiB"));
}

TEST(Search, SharesTheReserveAmongTheKeys) {
  std::vector<Operation> ops;
  for (int key = 0; key < 100; ++key) {
    for (const Operation& op : stale_after_cas()) ops.push_back(on(std::to_string(key), op));
  }
  SearchBudget budget;
  budget.steps_per_operation = 0;
  budget.reserve = 5'000;
  const LinearizabilityReport report = check_linearizable(history(ops), "bank", budget);
  EXPECT_EQ(report.findings.front().answer, Linearizable::no);
  EXPECT_EQ(report.findings.back().answer, Linearizable::inconclusive);
}

// Narrow runs often fail on these, so they also test the widening.
TEST(Search, FindsTheOrderOfLongHistoriesWithManyUnknownOutcomes) {
  RandomHistory random(1);
  for (int round = 0; round < 200; ++round) {
    const Drawn drawn = random.draw({.has_versions = false,
                                     .values = 5,
                                     .operations_min = 80,
                                     .operations_max = 170,
                                     .milliseconds = 150,
                                     .unknown = 0.2});
    const Linearizable answer = check_linearizable(drawn.ops, "bank").answer;
    ASSERT_NE(answer, Linearizable::inconclusive) << show(drawn);
    ASSERT_TRUE(drawn.is_damaged || answer == Linearizable::yes) << show(drawn);
  }
}

// One store carries out an operation every 10 ms. Each begins up to `slack` ms earlier, and ends up
// to as much later. So the history is linearizable.
std::vector<Operation> slow_clients(std::uint64_t seed) {
  constexpr std::uint64_t slack = 300;
  Rng rng(seed);
  std::vector<Operation> ops = {versioned(write("v", {0, 0}), "v")};
  Value value = "v";
  std::string version = "v";
  for (int i = 0; i < 200; ++i) {
    const auto early = static_cast<std::int64_t>(rng.below(slack)), late = static_cast<std::int64_t>(rng.below(slack));
    const Span span{1'000 + 10 * i - early, 1'000 + 10 * i + late};
    const std::string text = std::to_string(i);
    const std::uint64_t kind = rng.below(5);
    const bool is_unknown = kind > 1 && rng.chance(0.3);
    Operation op = kind < 2 ? read(value, span) : kind == 2 ? erase("", span) : write(text, span);
    if (kind == 3) op = cas(value, text, span);
    const bool changes = kind > 1 && (value || op.value) && (!is_unknown || rng.chance(0.5));
    if (changes) value = op.value, version = text;
    ops.push_back(is_unknown ? unknown(op) : versioned(op, version));
  }
  return history(std::move(ops));
}

// So many operations overlap that narrow runs merge configurations with different reads due.
TEST(Search, DoesNotFailSlowReadsOfWhatUnknownDeletesLeft) {
  SearchBudget budget;
  budget.reserve = 4'000'000;
  for (std::uint64_t seed = 1; seed <= 12; ++seed)
    EXPECT_NE(check_linearizable(slow_clients(seed), "bank", budget).answer, Linearizable::no) << seed;
}

// Either unknown operation explains the first read of b, and only the write explains one more. A
// narrow run that merges both choices lets the write take effect a third time.
TEST(Search, LetsEachUnknownOperationTakeEffectOnce) {
  std::vector<Operation> ops = {unknown(write("b", {0, 1})), unknown(cas("a", "b", {0, 1}))};
  auto next = [&, at = std::int64_t{0}](const char* written) mutable {
    at += 10;
    ops.push_back(write(written, {at, at + 1}));
    ops.push_back(read("b", {at + 2, at + 3}));
    return check_linearizable(history(ops), "bank").answer;
  };
  EXPECT_EQ(next("a"), Linearizable::yes);
  EXPECT_EQ(next("c"), Linearizable::yes);
  EXPECT_EQ(next("a"), Linearizable::no);
}

}  // namespace
}  // namespace rift::chaos::check
