#include "cp/members/lag_meter.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "kv/health_limits.h"

namespace rift::cp {
namespace {

using namespace std::chrono_literals;

TEST(LagMeter, NeverUnderstatesALagAndIsCloseNearTheLimits) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Rng random(seed);
    const Duration gap_max = random.between(Duration(1ms), Duration(300ms));
    const std::uint64_t size_max = seed % 2 == 0 ? 100 : 300'000;
    LagMeter meter;
    std::vector<std::pair<Time, std::uint64_t>> entries;  // with the bytes before each
    Time now{};
    std::uint64_t total = 0;
    for (std::uint64_t index = 1; index <= 2000; ++index) {
      const std::uint64_t size = random.below(size_max);
      entries.emplace_back(now, total);
      total += size;
      meter.applied(LogIndex(index), size, now);
      meter.update(LogIndex(index), now += random.between(Duration(0), gap_max));
      const std::uint64_t match = index - 1 - random.below(index % 2 == 0 ? index : std::min<std::uint64_t>(index, 40));
      const Lag truth{.time = now - entries[match].first, .bytes = total - entries[match].second};
      const Lag told = meter.lag_behind(LogIndex(match));
      ASSERT_GE(told.time, truth.time) << seed;
      ASSERT_GE(told.bytes, truth.bytes) << seed;
      ASSERT_LE(told.bytes, 2 * truth.bytes + LagMeter::span_bytes) << seed;
      if (truth.time > limits::lag_time_max || truth.bytes > limits::lag_bytes_max) continue;
      ASSERT_LE(told.time, truth.time + LagMeter::span_time) << seed;
      ASSERT_LE(told.bytes, truth.bytes + LagMeter::span_bytes) << seed;
    }
  }
}

TEST(LagMeter, KnowsNothingOfEntriesBeforeASnapshot) {
  LagMeter meter;
  meter.applied(LogIndex(1), 10, Time());
  meter.update(LogIndex(50), Time());
  EXPECT_TRUE(meter.lag_behind(LogIndex(49)).is_more);
  meter.applied(LogIndex(51), 10, Time());
  EXPECT_TRUE(meter.lag_behind(LogIndex(49)).is_more);
  EXPECT_EQ(meter.lag_behind(LogIndex(50)), Lag{.bytes = 10});
}

TEST(LagMeter, AReplicaLagsUntilItKeepsPace) {
  LagMeter meter;
  const auto lags = [&](Duration at, std::uint64_t applied, std::uint64_t committed) {
    meter.heard_commit(LogIndex(committed));
    meter.update(LogIndex(applied), Time(at));
    return meter.lags();
  };
  EXPECT_TRUE(lags(10s, 0, 100));
  EXPECT_TRUE(lags(12s, 50, 120));
  EXPECT_TRUE(lags(14s, 100, 140));
  EXPECT_FALSE(lags(14800ms, 140, 148));
  EXPECT_TRUE(lags(16s, 145, 160));
}

}  // namespace
}  // namespace rift::cp
