#include "chaos/check/stale_values.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

Operation add_to(const char* cart, const char* item, Span span) {
  Operation op = add(item, span);
  op.expected = cart;
  return op;
}

TEST(StaleValues, AnOlderCartIsStaleButALostItemIsNot) {
  const auto ops = history({add_to("", "bread", {0, 1}), add_to("bread", "milk", {2, 3}), read("bread", {10, 11}),
                            add_to("bread", "tea", {12, 13}), read("bread tea", {20, 21})});
  const StalenessReport report = find_stale_values(ops, "bank", NewerBy::time);
  EXPECT_EQ(report.reads, 2U);
  EXPECT_THAT(report.indexes, ::testing::ElementsAre(ops[2].index));
  EXPECT_EQ(report.worst, std::chrono::milliseconds(7));
  EXPECT_EQ(report.offenders.at(0).newer, ops[1].index);
}

TEST(StaleValues, LeavesOtherSetsToTheirChecker) {
  const auto judged = [](std::vector<Operation> ops) {
    const StalenessReport report = find_stale_values(history(std::move(ops)), "bank", NewerBy::time);
    return report.reads + report.phantoms.size();
  };
  EXPECT_EQ(judged({add("tea", {0, 1}), read({}, {2, 3})}), 0U);
  EXPECT_EQ(judged({add_to("", "tea", {0, 1}), add_to("tea", "milk", {2, 3}), read("milk tea", {4, 5})}), 0U);
}

}  // namespace
}  // namespace rift::chaos::check
