#include "cp/storage/compaction.h"

#include <gtest/gtest.h>

#include <deque>
#include <numeric>

#include "base/rng.h"

namespace rift::cp {
namespace {

LogMeter filled(CompactionLimits limits, std::uint64_t entries, std::size_t bytes) {
  LogMeter meter(limits, LogIndex(0), LogIndex(0));
  for (std::uint64_t i = 1; i <= entries; ++i) meter.applied(LogIndex(i), bytes);
  return meter;
}

TEST(LogMeter, HalfOfTheEntriesGoWhenThereAreTooMany) {
  const CompactionLimits limits{.entries_max = 100};
  EXPECT_FALSE(filled(limits, 100, 1).is_due());
  const LogMeter meter = filled(limits, 101, 1);
  EXPECT_TRUE(meter.is_due());
  EXPECT_EQ(meter.excess(), LogIndex(51));
}

TEST(LogMeter, HalfOfTheBytesGoWhenThereAreTooMany) {
  const CompactionLimits limits{.bytes_max = 1600};
  EXPECT_FALSE(filled(limits, 16, 100).is_due());
  const LogMeter meter = filled(limits, 17, 100);
  EXPECT_TRUE(meter.is_due());
  EXPECT_EQ(meter.excess(), LogIndex(9));  // eight entries of a hundred bytes stay
}

TEST(LogMeter, WhatWasDroppedNoLongerCounts) {
  LogMeter meter = filled({.bytes_max = 1600, .entries_max = 100}, 17, 100);
  meter.dropped(meter.excess());
  EXPECT_FALSE(meter.is_due());
  EXPECT_EQ(meter.entries(), 8U);
  EXPECT_EQ(meter.bytes(), 800U);
  for (std::uint64_t i = 18; i <= 25; ++i) meter.applied(LogIndex(i), 100);
  EXPECT_FALSE(meter.is_due());
  meter.applied(LogIndex(26), 100);
  EXPECT_TRUE(meter.is_due());
}

// Entries that only carry the log time have no bytes, so the number of entries must be limited too.
TEST(LogMeter, EmptyEntriesAreNotHeldForEver) {
  const CompactionLimits limits{.hold_entries_max = 100};
  EXPECT_TRUE(filled(limits, 100, 0).may_hold(0));
  EXPECT_FALSE(filled(limits, 101, 0).may_hold(0));
}

// A single entry may exceed the limit. It stays, because its size does not tell whether a follower
// still needs it.
TEST(LogMeter, OneHugeEntryIsKept) {
  const LogMeter meter = filled({.bytes_max = 1000}, 3, 5000);
  EXPECT_EQ(meter.excess(), LogIndex(2));
}

TEST(LogMeter, AfterARestartEntriesCountAndTheirBytesAreUnknown) {
  LogMeter meter({.bytes_max = 1600, .entries_max = 100}, LogIndex(50), LogIndex(149));
  EXPECT_FALSE(meter.is_due());
  meter.applied(LogIndex(150), 100);
  EXPECT_FALSE(meter.is_due());
  meter.applied(LogIndex(151), 100);
  EXPECT_TRUE(meter.is_due());
  EXPECT_EQ(meter.excess(), LogIndex(101));
  EXPECT_EQ(meter.bytes(), 200U);
}

// The model is the size of each entry. The meter measures pieces, so it may drop one piece more.
TEST(LogMeter, KeepsAsMuchAsFitsHalfOfBothLimits) {
  constexpr std::size_t half_bytes = 800;
  constexpr std::size_t half_entries = 32;
  constexpr std::size_t piece_bytes_max = 200;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    LogMeter meter({.bytes_max = 2 * half_bytes, .entries_max = 2 * half_entries}, LogIndex(0), LogIndex(0));
    std::deque<std::size_t> sizes;
    for (std::uint64_t last = 1; last <= 200; ++last) {
      meter.applied(LogIndex(last), sizes.emplace_back(rng.below(seed + 1)));
      const std::size_t entries = LogIndex(last) - meter.excess();
      ASSERT_LE(entries, std::min(half_entries, sizes.size()));
      const auto first = sizes.end() - static_cast<std::ptrdiff_t>(entries);
      const std::size_t bytes = std::accumulate(first, sizes.end(), std::size_t{0});
      ASSERT_LE(bytes, half_bytes);
      ASSERT_TRUE(entries == std::min(half_entries, sizes.size()) || bytes + piece_bytes_max > half_bytes);
      if (!meter.is_due()) continue;
      meter.dropped(meter.excess());
      sizes.erase(sizes.begin(), first);
    }
  }
}

TEST(LogMeter, PatienceEnds) {
  const CompactionLimits limits{.bytes_max = 1000, .entries_max = 10, .patience = 4, .hold_bytes_max = 8000};
  EXPECT_TRUE(filled(limits, 40, 100).is_patient());
  EXPECT_FALSE(filled(limits, 41, 1).is_patient());
  EXPECT_FALSE(filled(limits, 39, 110).is_patient());
  EXPECT_TRUE(filled(limits, 80, 100).may_hold(0));
  EXPECT_FALSE(filled(limits, 81, 100).may_hold(0));
  EXPECT_TRUE(filled(limits, 81, 100).may_hold(8100)) << "smaller than the state that is sent";
}

}  // namespace
}  // namespace rift::cp
