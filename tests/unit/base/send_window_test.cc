// SendWindow on a simulated link with a rate, a delay and a queue. It must fill the link and keep
// the queue short for others.
#include "base/send_window.h"

#include <deque>

#include <gtest/gtest.h>

#include "base/limits.h"

namespace rift {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t chunk = 64 * limits::kibi;
constexpr std::size_t most = 4 * limits::mebi;

struct Link {
  std::size_t bytes_per_second;
  Duration round_trip;
};

struct Transfer {
  double bytes_per_second = 0;
  Duration longest_queue{};  // in the second half
};

Transfer run(const Link& link) {
  struct Sent {
    Time at;
    Time arrived;
  };
  SendWindow window({.bytes_min = chunk, .bytes_max = most});
  std::deque<Sent> under_way;
  Time now{seconds(1)};
  Time link_free = now;
  std::size_t arrived = 0;
  const Time end = now + seconds(20);
  Transfer outcome;
  for (; now < end; now += microseconds(250)) {
    while (!under_way.empty() && under_way.front().arrived <= now) {
      window.arrived(chunk, under_way.front().arrived - under_way.front().at);
      under_way.pop_front();
      arrived += chunk;
    }
    if (under_way.size() * chunk >= window.bytes()) continue;
    if (now > end - seconds(10)) outcome.longest_queue = std::max(outcome.longest_queue, link_free - now);
    link_free = std::max(link_free, now) + Duration(seconds(1)) * static_cast<std::int64_t>(chunk) /
                                               static_cast<std::int64_t>(link.bytes_per_second);
    under_way.push_back({.at = now, .arrived = link_free + link.round_trip});
  }
  outcome.bytes_per_second = static_cast<double>(arrived) / 20;
  return outcome;
}

TEST(SendWindow, FillsALinkAndLeavesItsQueueToTheOthers) {
  for (const Link link : {Link{12'500'000, milliseconds(100)}, Link{12'500'000, milliseconds(1)},
                          Link{2'500'000, milliseconds(400)}, Link{1'000'000, milliseconds(20)}}) {
    const Transfer outcome = run(link);
    EXPECT_GE(outcome.bytes_per_second, 0.9 * static_cast<double>(link.bytes_per_second))
        << link.bytes_per_second << " " << to_milliseconds(link.round_trip);
    EXPECT_LE(outcome.longest_queue, milliseconds(75))
        << link.bytes_per_second << " " << to_milliseconds(link.round_trip);
  }
}

TEST(SendWindow, IsBoundedOnALinkWithoutAnEnd) {
  SendWindow window({.bytes_min = chunk, .bytes_max = most});
  for (int i = 0; i < 1000; ++i) window.arrived(chunk, milliseconds(1));
  EXPECT_EQ(window.bytes(), most);
  for (int i = 0; i < 1000 && window.bytes() > chunk; ++i) window.arrived(chunk, seconds(1));
  EXPECT_EQ(window.bytes(), chunk);
}

TEST(SendWindow, GrowsAgainWhereTheWayHasBecomeLonger) {
  SendWindow window({.bytes_min = chunk, .bytes_max = most});
  for (int i = 0; i < 1000; ++i) window.arrived(chunk, milliseconds(1));
  for (int i = 0; i < 1000; ++i) window.arrived(chunk, milliseconds(100));
  EXPECT_EQ(window.bytes(), most);
}

TEST(SendWindow, DoesNotGrowByWhatNeverFilledIt) {
  SendWindow window({.bytes_min = chunk, .bytes_max = most});
  for (int i = 0; i < 1000; ++i) window.arrived(chunk, milliseconds(1), SendWindow::Use::partial);
  EXPECT_EQ(window.bytes(), chunk);
}

}  // namespace
}  // namespace rift
