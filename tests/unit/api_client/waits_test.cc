#include "client/waits.h"

#include <gtest/gtest.h>

namespace rift::client {
namespace {

using std::chrono::seconds;

const Time start = Time() + seconds(100);

TEST(Waits, ForAMapEndWithAFetchThatBeganLater) {
  Waits waits;
  waits.add_for_map(RequestId(1), start, start + seconds(5));
  EXPECT_TRUE(waits.arrived(start - seconds(1)).empty()) << "that fetch began too early";
  EXPECT_TRUE(waits.wants_map());
  const auto ended = waits.arrived(start);
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_EQ(ended[0].outcome, Outcome::done);
  EXPECT_FALSE(waits.wake_at().has_value());
}

TEST(Waits, NameEveryAddressAndPreferAnAnswerToSilence) {
  Waits waits;
  waits.add_for_map(RequestId(1), start, start + seconds(5));
  waits.asking("a:1");
  waits.failed({Code::not_ready, "not founded"});
  waits.asking("a:1");
  waits.failed({Code::timeout, "no answer in time"});
  waits.asking("b:1");
  EXPECT_TRUE(waits.expire(start + seconds(4)).empty());
  const auto ended = waits.expire(start + seconds(5));
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_EQ(ended[0].code, Code::not_ready);
  EXPECT_EQ(ended[0].why, "a:1: not founded; b:1: no response");
}

TEST(Waits, ReportSilenceAsNotDone) {
  Waits waits;
  waits.add_for_map(RequestId(1), start, start);
  waits.asking("a:1");
  waits.failed({Code::timeout, "no answer in time"});
  const Response ended = waits.expire(start).at(0);
  EXPECT_EQ(ended.code, Code::unreachable);
  EXPECT_EQ(ended.outcome, Outcome::not_done) << "nothing is in doubt";
}

TEST(Waits, ASleepEndsOnceHoweverOftenItIsCutShort) {
  Waits waits;
  waits.add_sleep(RequestId(1), start + seconds(60));
  waits.cut_short(RequestId(1), start);
  waits.cut_short(RequestId(1), start);
  EXPECT_EQ(waits.expire(start).size(), 1U);
  waits.cut_short(RequestId(1), start);
  EXPECT_TRUE(waits.close("closing").empty());
}

}  // namespace
}  // namespace rift::client
