// Replies that cannot be delivered: because they are too large, or their clients do not read.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "tests/unit/redis/port.h"

namespace rift::redis {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

struct RedisReplies : testing::Test, Port {
  static constexpr std::size_t budget_bytes = 8 * limits::mebi;
  RedisReplies() : Port(/*has_bulk=*/true, budget_bytes) {}

  void sweep(std::int64_t times) {
    while (times-- > 0) budget->sweep();
  }
  bool has_sent_a_write() const {
    return std::ranges::any_of(requests, [](const Request& request) { return request.op.has_value(); });
  }
  const SessionId a = open();
  const SessionId b = open();
  const std::string element = std::string(50'000, 'x');
};

TEST_F(RedisReplies, AJobWhoseReplyIsTooLargeChangesNothing) {
  for (int i = 0; i < 90; ++i) ask(a, "rpush q " + element);
  keys["big"].value = Bytes(std::string(900'000, 'x'));
  requests.clear();
  for (const char* lines : {
           "multi\nlrange q 0 -1\ndel q\nexec",
           "multi\nlpop q\nlrange q 0 -1\nexec",
           "multi\nget big\nget big\nget big\nget big\nget big\ndel big\nexec",
           "multi\nget big\nget big\nget big\nget big\ngetdel big\nexec",
           "multi\nlrange q 0 -1\npublish taken q\nexec",
           "multi\neval_ro \"return redis.call('lrange', 'q', 0, -1)\" 1 q\ndel q\nexec",
           "eval \"return redis.call('lpop', 'q', 90)\" 1 q",
           "eval \"local t = redis.call('lpop', 'q') for i = 1, 20 do t = {t} end return t\" 1 q",
           "eval \"return {big_number = redis.call('lpop', 'q')}\" 1 q",
           "lpop q 90",
           "blmpop 0 1 q left count 90",
       }) {
    EXPECT_THAT(ask(a, lines).substr(0, 300), HasSubstr("was stopped and has changed nothing")) << lines;
    ASSERT_FALSE(has_sent_a_write()) << lines;
  }
  EXPECT_TRUE(published.empty());
  ask(b, "blmpop 0 1 fed left count 90");
  EXPECT_EQ(ask(a, "rename q fed\nllen fed"), "+OK :90");
  EXPECT_THAT(ask(b, ""), StartsWith("-ERR the command was stopped"));
}

TEST_F(RedisReplies, ACommandWithoutRoomForItsReplyChangesNothing) {
  for (const char* start : {"rpush q ", "sadd s ", "zadd z 1 ", "set k "}) ask(a, start + element);
  auto others = budget->hold(budget_bytes);
  requests.clear();
  for (const char* lines :
       {"lpop q", "brpop q 0", "lmove q r left left", "spop s", "bzpopmin z 0", "getdel k", "getset k v", "set k v get",
        "multi\nget k\ndel k\nexec", "eval \"return redis.call('lpop', 'q')\" 1 q", "get k"}) {
    EXPECT_THAT(ask(a, lines).substr(0, 300), HasSubstr("-REFUSED")) << lines;
    ASSERT_FALSE(has_sent_a_write()) << lines;
  }
  EXPECT_THAT(ask(b, "select 1\nget k"), StartsWith("+OK -REFUSED"));
  EXPECT_EQ(ask(a, "incr n\nget n"), ":1 $1 1");
  others.reset();
  EXPECT_EQ(ask(a, "lpop q"), "$50000 " + element);
}

TEST_F(RedisReplies, TheWaitingPopOfADroppedClientDoesNotRun) {
  ask(b, "rpush q job");
  send(a, "ping\nblpop fed 0\n");
  run();
  const auto others = budget->hold(budget_bytes);
  sweep(ReplyBudget::patience_sweeps + 1);
  gateway.session(a).drop_if_too_slow();
  ASSERT_TRUE(gateway.session(a).is_overrun());
  EXPECT_EQ(ask(b, "rename q fed\nllen fed"), "+OK :1");
}

TEST_F(RedisReplies, SubscribersShareALargeMessage) {
  for (int i = 0; i < 200; ++i) ask(open(), "subscribe news");
  for (int i = 0; i < 10; ++i) EXPECT_EQ(ask(a, "publish news " + element), ":200");
  EXPECT_NEAR(static_cast<double>(budget->taken()), 500'000, 1000);
}

TEST_F(RedisReplies, PublishersCannotOutrunTheSweeps) {
  ask(a, "psubscribe *");
  for (int channel = 0; channel < 8; ++channel) {
    ask(open(), fmt::format("subscribe {}", channel));
    for (int i = 0; i < 200 && budget->refusals() == 0; ++i) {
      gateway.on_publication({.channel = std::to_string(channel), .message = element.substr(0, 10'000)}, now);
      ASSERT_FALSE(read(a).empty());
    }
  }
  EXPECT_EQ(budget->refusals(), 1U);
  EXPECT_LT(budget->taken(), budget_bytes + element.size());
}

// Clients that never read come and go. One that reads in random parts must get every byte.
TEST_F(RedisReplies, StayWithinTheBudgetWhileAReaderGoesOn) {
  const std::vector<std::size_t> sizes = {10, 3000, 16'300, 16'400, 70'000, 600'000};
  for (const std::size_t size : sizes) keys[std::to_string(size)].value = Bytes(std::string(size, 'v'));
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Rng random(seed);
    std::vector<SessionId> stalled;
    std::size_t dropped = 0;
    for (int round = 0; round < 60; ++round) {
      ask(stalled.emplace_back(open()), fmt::format("select {}", random.below(2)));
      for (int i = 0; i < 12; ++i) send(stalled.back(), fmt::format("get {}\n", sizes[random.below(sizes.size())]));
      send(a, fmt::format("get 10\necho {:04}\nget 10\n", round));
      std::string got;
      for (Session& reader = gateway.session(a); run(), !reader.output().empty();) {
        const ByteView part = reader.output().substr(0, 1 + random.below(30));
        got += part;
        reader.on_sent(part.size());
      }
      ASSERT_EQ(got, fmt::format("$10\r\nvvvvvvvvvv\r\n$4\r\n{:04}\r\n$10\r\nvvvvvvvvvv\r\n", round)) << seed;
      ASSERT_LT(budget->taken(), budget_bytes + budget_bytes / 16) << seed;
      sweep(1);
      dropped += std::erase_if(stalled, [&](SessionId id) {
        gateway.session(id).drop_if_too_slow();
        const bool is_dropped = gateway.session(id).is_overrun();
        if (is_dropped) gateway.close(id);
        return is_dropped;
      });
    }
    EXPECT_GT(dropped, 20U) << seed;
    for (const SessionId id : stalled) gateway.close(id);
    EXPECT_EQ(budget->taken(), 0U) << seed;
  }
}

}  // namespace
}  // namespace rift::redis
