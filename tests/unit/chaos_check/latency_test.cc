#include "chaos/check/latency.h"

#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

Latency latency_of(std::uint64_t requests, std::uint64_t served, int p50_ms, int p99_ms) {
  return {requests, served, std::chrono::milliseconds(p50_ms), std::chrono::milliseconds(p99_ms)};
}

TEST(Latency, TakesPercentilesOfTheServedRequests) {
  std::vector<Operation> ops{unknown(read({}, {0, 5000})), not_done(write("a", {0, 1}))};
  for (int took = 200; took > 0; --took) ops.push_back(read({}, {0, took}));
  const auto all = measure_latency(ops, "bank", {});
  ASSERT_EQ(all.size(), 1U);
  EXPECT_FALSE(all[0].fault);
  EXPECT_EQ(all[0].sides.at(0).before.reads, latency_of(201, 200, 100, 198));
  EXPECT_EQ(all[0].sides.at(0).before.writes, latency_of(1, 0, 0, 0));
  EXPECT_TRUE(measure_latency(ops, "carts", {}).at(0).sides.empty());
}

TEST(Latency, GivesEachFaultItsOwnSidesAndRequests) {
  const std::vector<FaultSpan> faults{{"kill n1", at_ms(100), at_ms(200), {NodeId(1)}},
                                      {"delay", at_ms(300), at_ms(400), {}}};
  const std::vector ops{read({}, {0, 1}, 1),     read({}, {0, 2}, 2),     read({}, {90, 250}, 1),
                        read({}, {150, 153}, 2), read({}, {260, 290}, 2), read({}, {399, 404}, 1),
                        read({}, {400, 450}, 1), read({}, {310, 317}, 0)};
  const auto all = measure_latency(ops, "bank", {.faults = faults});
  ASSERT_EQ(all.size(), 2U);
  ASSERT_EQ(all[0].sides.size(), 2U);
  EXPECT_EQ(all[0].sides[0].side, ClientSide::majority);
  EXPECT_EQ(all[0].sides[0].before.reads, latency_of(1, 1, 2, 2));
  EXPECT_EQ(all[0].sides[0].during.reads, latency_of(1, 1, 3, 3));
  EXPECT_EQ(all[0].sides[1].during.reads, latency_of(1, 1, 160, 160));
  ASSERT_EQ(all[1].sides.size(), 2U);
  EXPECT_EQ(all[1].sides[0].side, ClientSide::all);
  EXPECT_EQ(all[1].sides[0].before.reads, latency_of(2, 2, 1, 2));
  EXPECT_EQ(all[1].sides[0].during.reads, latency_of(1, 1, 5, 5));
  EXPECT_EQ(all[1].sides[1].side, ClientSide::roaming);
}

TEST(Latency, KeepsLevelsApart) {
  std::vector ops{read({}, {0, 1}), read({}, {0, 2}), write("a", {0, 3})};
  ops[1].level = Level::all;
  const auto sides = measure_latency(ops, "bank", {.read_level = Level::one, .write_level = Level::all}).at(0).sides;
  ASSERT_EQ(sides.size(), 2U);
  EXPECT_EQ(sides[0].level, Level::one);
  EXPECT_EQ(sides[0].before.writes.requests, 0U);
  EXPECT_EQ(sides[1].before.reads, latency_of(1, 1, 2, 2));
  EXPECT_EQ(sides[1].before.writes, latency_of(1, 1, 3, 3));
}

}  // namespace
}  // namespace rift::chaos::check
