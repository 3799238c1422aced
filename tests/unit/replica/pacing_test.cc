#include "replica/pacing.h"

#include <gtest/gtest.h>

namespace rift::pacing {
namespace {

using namespace std::chrono_literals;

constexpr Time start(1200ms);

Waves after_a_wave_of(std::size_t writes) {
  Waves waves;
  waves.record(writes, Time::min(), start);
  return waves;
}

TEST(Pacing, ALoneWriteWaitsForNothing) {
  const Waves waves = after_a_wave_of(1);
  EXPECT_LE(pace({.now = start, .waves = &waves, .uncommitted_entries = 1}).propose_at, start);
}

TEST(Pacing, OnlyAFullEntryPassesAClosedGateOrAFullWindow) {
  const Waves waves = after_a_wave_of(2);
  Facts facts{.now = start, .waves = &waves, .queued_bytes = limits::entry_bytes_soft - 1};
  EXPECT_EQ(pace(facts).propose_at, start + commit_patience);
  facts.uncommitted_entries = window_entries;
  EXPECT_EQ(pace(facts).propose_at, Time::max());
  ++facts.queued_bytes;
  EXPECT_EQ(pace(facts).propose_at, start);
}

TEST(Pacing, ASlowGroupLeavesTheWavesUnlessTheDiskIsWhatMakesItSlow) {
  const Waves waves = after_a_wave_of(2);
  Facts facts{.now = start, .waves = &waves, .commit_time = 12ms};
  EXPECT_FALSE(pace(facts).joins_waves);
  EXPECT_EQ(pace(facts).propose_at, start);
  facts.disk_time = 5ms;
  EXPECT_TRUE(pace(facts).joins_waves);
}

TEST(Pacing, TicksAreSharedAndFurtherApartUnderLoad) {
  const Waves light = after_a_wave_of(large_wave_writes_min - 1);
  const Waves heavy = after_a_wave_of(large_wave_writes_min);
  for (const Time now : {start, start + 9ms}) {
    EXPECT_EQ(pace({.now = now, .waves = &light}).next_tick, start + idle_tick);
    EXPECT_EQ(pace({.now = now, .waves = &light}).standbys_rest_until, Time::min());
    EXPECT_EQ(pace({.now = now, .waves = &heavy}).standbys_rest_until, start + loaded_tick);
  }
  EXPECT_EQ(pace({.now = start + loaded_tick + 1ms, .waves = &heavy}).next_tick, start + loaded_tick + idle_tick);
}

}  // namespace
}  // namespace rift::pacing
