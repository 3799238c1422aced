#include "transport/patience.h"

#include <gtest/gtest.h>

namespace rift::transport {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct Watched {
  // Lets one check after the other pass, until `is_over` holds. Returns how long that took.
  template <class Question>
  Duration wait(Question is_over, Duration interval = Patience::check_interval) {
    const Time start = now;
    do {
      check(interval, interval);
    } while (!is_over());
    return now - start;
  }
  void check(Duration after, Duration wanted = Patience::check_interval) {
    patience.pause(now, wanted);
    now += after;
    patience.resume(now);
  }
  Duration attempt() {
    patience.dialled(now);
    return wait([this] { return patience.end_attempt(now); });
  }
  Time now = Time{} + std::chrono::hours(1);
  Patience patience;
};

TEST(Patience, EveryThirdAttemptToConnectMayTakeLong) {
  Watched w;
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(w.attempt(), milliseconds(1500));
    EXPECT_EQ(w.attempt(), milliseconds(1500));
    EXPECT_GE(w.attempt(), seconds(8));
  }
  w.attempt();
  w.attempt();
  w.patience.connected();
  EXPECT_EQ(w.attempt(), milliseconds(1500)) << "after a connection, the attempts begin anew";
}

TEST(Patience, APeerWithoutEchoesIsSilent) {
  Watched w;
  w.patience.heard(w.now);
  const Duration silence = w.wait([&] { return w.patience.is_peer_silent(w.now); }, Patience::echo_interval);
  EXPECT_GE(silence, milliseconds(1700));
  EXPECT_LT(silence, milliseconds(1700) + Patience::echo_interval);
  w.patience.heard(w.now);
  EXPECT_FALSE(w.patience.is_peer_silent(w.now));
}

TEST(Patience, TheTimeInWhichThisProcessWasStoppedDoesNotCount) {
  Watched w;
  w.patience.heard(w.now);
  w.patience.dialled(w.now);
  w.check(seconds(60));
  EXPECT_FALSE(w.patience.is_peer_silent(w.now));
  EXPECT_FALSE(w.patience.end_attempt(w.now));
  w.wait([&] { return w.patience.is_peer_silent(w.now); });
  EXPECT_TRUE(w.patience.end_attempt(w.now));
}

}  // namespace
}  // namespace rift::transport
