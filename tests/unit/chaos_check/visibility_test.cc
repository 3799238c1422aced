#include "chaos/check/visibility.h"

#include <algorithm>
#include <bit>

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/rng.h"
#include "build.h"
#include "chaos/check/owed_writes.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Every set of nine replicas, three in each region, that meets the level. A set is a bit mask.
std::vector<unsigned> replica_sets(Level level, NodeId node) {
  std::vector<unsigned> sets;
  for (unsigned set = 0; set < 512; ++set) {
    const auto has = [set](unsigned region) { return std::popcount(set >> 3 * region & 7U) >= 2; };
    const int size = std::popcount(set);
    const bool is_local = node == any_node ? has(0) || has(1) || has(2) : has((node.value() - 1) / 3);
    if (level == Level::any || (level == Level::one && size >= 1) || (level == Level::majority && size >= 5) ||
        (level == Level::local_majority && is_local) || (level == Level::each_majority && has(0) && has(1) && has(2)) ||
        size == 9)
      sets.push_back(set);
  }
  return sets;
}

// A superset of a quorum is one too, so it is enough to look for the complement.
bool must_share_a_replica(const Operation& a, const Operation& b) {
  const std::vector<unsigned> others = replica_sets(b.level, b.node);
  return std::ranges::none_of(replica_sets(a.level, a.node),
                              [&](unsigned set) { return std::ranges::binary_search(others, set ^ 511U); });
}

// Operation::revision holds the number of the version, for the model.
std::vector<Operation> arbitrary_answers(Rng& rng, SeenBy seen_by) {
  const Kind writes = seen_by == SeenBy::sum ? Kind::increment : seen_by == SeenBy::element ? Kind::add : Kind::write;
  std::vector<Operation> ops;
  for (int i = 0; i < 14; ++i) {
    const auto from = static_cast<std::int64_t>(rng.below(30));
    const auto to = from + static_cast<std::int64_t>(rng.below(5));
    Operation op = make(i % 2 == 0 ? writes : Kind::read, fmt::format("e{}", i), {from, to});
    op.node = NodeId(static_cast<std::uint32_t>(rng.below(10)));
    op.level = static_cast<Level>(1 + rng.below(6));
    op.revision = 1 + rng.below(20);
    op.version = fmt::format("{:x}.1.1.1", op.revision);
    if (op.kind == Kind::increment) op.amount = static_cast<std::int64_t>(rng.below(4));
    if (op.kind == Kind::read) {
      std::string value = std::to_string(rng.below(6));
      for (int added = 0; added < 14 && seen_by == SeenBy::element; added += 2)
        value += rng.chance(0.7) ? fmt::format(" e{} ", added) : "";
      op.value = value;
      if (rng.chance(0.1)) op.held = Level::one;
      if (seen_by == SeenBy::revision) op.max_staleness = std::chrono::milliseconds(rng.below(10));
    }
    ops.push_back(rng.chance(0.1) ? unknown(op) : op);
  }
  return history(std::move(ops));
}

bool is_owed_by_model(const Operation& written, const Operation& got, SeenBy seen_by) {
  if (!is_done_write(written) || got.kind != Kind::read || got.outcome != Outcome::done) return false;
  if (written.complete + got.max_staleness >= got.invoke) return false;
  if (seen_by == SeenBy::revision) return got.max_staleness > Duration();
  return got.held == Level::unspecified && must_share_a_replica(written, got);
}

VisibilityReport compare_all_pairs(const std::vector<Operation>& ops, SeenBy seen_by) {
  VisibilityReport report;
  for (const Operation& got : ops) {
    bool is_judged = false, has_missed = false;
    std::int64_t sum = 0;
    for (const Operation& written : ops) {
      if (!is_owed_by_model(written, got, seen_by)) continue;
      is_judged = true;
      sum += written.amount;
      has_missed |= seen_by == SeenBy::sum ? std::stoll(got.value->str()) < sum
                    : seen_by == SeenBy::element
                        ? got.value->str().find(written.value->str() + ' ') == std::string::npos
                        : got.revision < written.revision;
    }
    report.judged += is_judged ? 1 : 0;
    if (has_missed) report.missed.push_back(got.index);
  }
  return report;
}

OverlapRules three_in_each_region() {
  return {.are_replicas_fixed = true,
          .local_counts_as = Level::local_majority,
          .regions = regions_by_node(fault::three_continents(9), {})};
}

void expect_as_model(SeenBy seen_by) {
  OverlapRules rules = three_in_each_region();
  rules.merges = seen_by != SeenBy::version;
  std::uint64_t judged = 0, missed = 0;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    Rng rng(seed);
    const std::vector<Operation> ops = arbitrary_answers(rng, seen_by);
    const VisibilityReport expected = compare_all_pairs(ops, seen_by);
    const VisibilityReport found =
        seen_by == SeenBy::revision ? check_bounded_reads(ops, "bank") : check_overlaps(ops, "bank", rules);
    ASSERT_EQ(found.missed, expected.missed) << "seed " << seed;
    ASSERT_EQ(found.judged, expected.judged) << "seed " << seed;
    judged += found.judged;
    missed += found.missed.size();
    if (found.missed.empty()) continue;
    ASSERT_EQ(found.witness.back(), found.missed.front());
    ASSERT_TRUE(is_owed_by_model(ops[found.witness[0] / 10 - 1], ops[found.witness[1] / 10 - 1], seen_by));
  }
  EXPECT_GT(missed, 200U);
  EXPECT_GT(judged - missed, 200U);
}

TEST(BoundedReads, AgreeWithAComparisonOfAllPairs) { expect_as_model(SeenBy::revision); }
TEST(Overlaps, OfRegistersAgreeWithAllQuorums) { expect_as_model(SeenBy::version); }
TEST(Overlaps, OfSetsAgreeWithAllQuorums) { expect_as_model(SeenBy::element); }
TEST(Overlaps, OfCountersAgreeWithAllQuorums) { expect_as_model(SeenBy::sum); }

TEST(BoundedReads, AreJudgedByValueWithoutRevisions) {
  auto ops = history({write("a", {0, 1}), write("b", {2, 3}), read("a", {103, 104}), read("a", {104, 105})});
  ops[2].max_staleness = ops[3].max_staleness = std::chrono::milliseconds(100);
  const VisibilityReport report = check_bounded_reads(ops, "bank");
  EXPECT_THAT(report.missed, ElementsAre(40));
  EXPECT_THAT(report.witness, ElementsAre(20, 40));
}

TEST(Overlaps, AnAbsentKeyNeedsADeleteThatMayBeNewer) {
  const auto missed_after = [](Operation removal) {
    const auto ops = history({std::move(removal), versioned(write("a", {2, 3}), "5.1.1.1"), absent("", {8, 9})});
    return check_overlaps(ops, "bank", {.read_level = Level::majority, .write_level = Level::majority}).missed;
  };
  EXPECT_THAT(missed_after(erase("6.1.1.1", {4, 5})), IsEmpty());
  EXPECT_THAT(missed_after(unknown(erase("", {4, 5}))), IsEmpty());
  EXPECT_THAT(missed_after(expiring(versioned(write("b", {4, 5}), "6.1.1.1"), 1)), IsEmpty());
  EXPECT_THAT(missed_after(erase("4.1.1.1", {0, 1})), ElementsAre(30));
  EXPECT_THAT(missed_after(not_done(erase("", {4, 5}))), ElementsAre(30));
}

// A comparison of all pairs would take ten billion steps.
TEST(Overlaps, AndBoundsFindOneMissAmongManyOperationsOfOneKey) {
  std::vector<Operation> ops;
  for (std::int64_t i = 1; i <= 100'000; ++i) {
    const std::int64_t number = i == 77'777 ? 1 : (i + 2) / 2;
    Operation op = make(i % 2 == 0 ? Kind::write : Kind::read, std::to_string(number), {10 * i, 10 * i + 1});
    op.revision = static_cast<std::uint64_t>(number);
    op.level = Level::local_majority;
    op.max_staleness = std::chrono::milliseconds(i % 2);
    ops.push_back(versioned(op, fmt::format("{:x}.1.1.1", number)));
  }
  ops = history(std::move(ops));
  EXPECT_THAT(check_overlaps(ops, "bank", three_in_each_region()).missed, ElementsAre(777'770));
  EXPECT_THAT(check_bounded_reads(ops, "bank").missed, ElementsAre(777'770));
}

}  // namespace
}  // namespace rift::chaos::check
