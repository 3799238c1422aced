// When bytes arrive that cross a bad line. The tests choose the times and the seed, so nothing here
// depends on the clock.
#include "chaos/live/transit.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace rift::chaos::live {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Clock::time_point start{std::chrono::hours(1)};

struct TransitTest : testing::Test {
  // Sends one piece at `sent` and returns how late it arrives.
  Duration lateness_of_one(Clock::time_point sent, const LinkQuality& quality) {
    transit.add("x", sent, quality, random);
    const Duration late = transit.due(quality) - sent;
    transit.take();
    return late;
  }
  Rng random{7};
  Transit transit;
};

TEST_F(TransitTest, TheDistanceBetweenRegionsIsAFloorAndProvesNoFault) {
  LinkQuality far{.delay = milliseconds(45), .jitter = milliseconds(40), .baseline = milliseconds(45)};
  for (int i = 0; i < 50; ++i) EXPECT_GE(lateness_of_one(start, far), milliseconds(45));
  far.jitter = {};
  EXPECT_EQ(transit.add("x", start, far, random), 0U);
  far.delay += milliseconds(1);
  EXPECT_EQ(transit.add("x", start, far, random), 1U);
}

TEST_F(TransitTest, AGoodLineMakesNothingLate) {
  EXPECT_EQ(transit.add("one", start, {}, random), 0U);
  EXPECT_EQ(transit.add("two", start + seconds(1), {}, random), 0U);
  EXPECT_EQ(transit.bytes(), 6U);
  EXPECT_EQ(transit.carried(), start + seconds(1));
  EXPECT_EQ(transit.due({}), start);
  EXPECT_EQ(transit.take(), "one");
  EXPECT_EQ(transit.due({}), start + seconds(1));
  EXPECT_EQ(transit.take(), "two");
  EXPECT_TRUE(transit.is_empty());
  EXPECT_EQ(transit.bytes(), 0U);
}

TEST_F(TransitTest, CountsEveryPieceThatADelayMakesLate) {
  const LinkQuality quality{.delay = milliseconds(5)};
  EXPECT_EQ(transit.add(std::string(2 * Transit::piece_bytes + 1, 'x'), start, quality, random), 3U);
  EXPECT_EQ(transit.due(quality), start + milliseconds(5));
}

TEST_F(TransitTest, JitterSpreadsTheDelayEvenlyAroundItsMean) {
  const LinkQuality quality{.delay = milliseconds(100), .jitter = milliseconds(50)};
  constexpr int count = 10'000;
  Duration sum{}, least = seconds(1), most{};
  for (int i = 0; i < count; ++i) {
    const Duration late = lateness_of_one(start, quality);
    sum += late;
    least = std::min(least, late);
    most = std::max(most, late);
  }
  EXPECT_NEAR(to_milliseconds(sum / count), 100, 2);
  EXPECT_NEAR(to_milliseconds(least), 50, 1);
  EXPECT_NEAR(to_milliseconds(most), 150, 1);
}

TEST_F(TransitTest, NothingArrivesBeforeItWasSent) {
  const LinkQuality quality{.delay = milliseconds(1), .jitter = milliseconds(50)};
  int at_once = 0;
  for (int i = 0; i < 1000; ++i) {
    const Duration late = lateness_of_one(start, quality);
    EXPECT_GE(late, Duration::zero());
    if (late == Duration::zero()) ++at_once;
  }
  EXPECT_GT(at_once, 400);
}

TEST_F(TransitTest, EachFurtherLossOfAPieceDoublesTheTimeout) {
  const LinkQuality quality{.loss = 0.5};
  std::map<Duration, int> seen;
  for (int i = 0; i < 10'000; ++i) ++seen[lateness_of_one(start + i * seconds(20), quality)];
  std::vector<Duration> times;
  for (const auto& [late, count] : seen) times.push_back(late);
  EXPECT_EQ(times, (std::vector<Duration>{milliseconds(0), milliseconds(200), milliseconds(600), milliseconds(1400),
                                          milliseconds(3000), milliseconds(6200), milliseconds(12600)}));
  EXPECT_NEAR(seen[milliseconds(0)], 5000, 250);
  EXPECT_NEAR(seen[milliseconds(200)], 2500, 250);
}

TEST_F(TransitTest, ALossStopsWhatIsBehindItAndNotWhatIsBeforeIt) {
  const LinkQuality quality{.loss = 0.02};
  const std::string sent(40 * Transit::piece_bytes, 'x');
  std::uint64_t late = 0;
  for (Clock::time_point now = start; late == 0 || late == 40; now += seconds(20)) {
    transit = {};
    late = transit.add(sent, now, quality, random);
  }
  const Clock::time_point sent_at = transit.due(quality);
  EXPECT_EQ(transit.take().size(), (40 - late) * Transit::piece_bytes);
  EXPECT_GE(transit.due(quality), sent_at + milliseconds(200));
  EXPECT_EQ(transit.take().size(), late * Transit::piece_bytes);
  EXPECT_TRUE(transit.is_empty());
}

TEST_F(TransitTest, WhatWaitsBehindALostPieceIsLateButNotLostItself) {
  const LinkQuality all_lost{.loss = 1};
  transit.add("lost", start, all_lost, random);
  const Clock::time_point recovered = transit.due(all_lost);
  EXPECT_EQ(transit.add("waits", recovered - milliseconds(1), all_lost, random), 1U);
  transit.add("lost again", recovered, all_lost, random);
  EXPECT_EQ(transit.take(), "lost");
  EXPECT_EQ(transit.due(all_lost), recovered - milliseconds(1));
  EXPECT_EQ(transit.take(), "waits");
  EXPECT_GT(transit.due(all_lost), recovered);
}

TEST_F(TransitTest, KeepsTheOrderOfAllBytes) {
  const LinkQuality quality{.delay = milliseconds(10), .jitter = milliseconds(10), .loss = 0.1};
  std::string sent, received;
  for (int i = 0; i < 1000; ++i) {
    const std::string text(static_cast<std::size_t>(i) * 7, static_cast<char>('a' + i % 26));
    if (!text.empty()) transit.add(text, start + i * milliseconds(50), quality, random);
    sent += text;
  }
  EXPECT_EQ(transit.bytes(), sent.size());
  while (!transit.is_empty()) received += transit.take();
  EXPECT_TRUE(received == sent);
}

TEST_F(TransitTest, WhenLossesEndNothingIsLateBecauseOfOneAnyLonger) {
  transit.add("lost", start, {.loss = 1}, random);
  transit.end_losses();
  EXPECT_EQ(transit.due({}), start);
  EXPECT_EQ(transit.add("next", start, {}, random), 0U);
}

}  // namespace
}  // namespace rift::chaos::live
