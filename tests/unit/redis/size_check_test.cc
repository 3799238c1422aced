// The work that an oversized command causes, measured in the pages that it reads.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "tests/unit/redis/port.h"

namespace rift::redis {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

struct RedisSizes : testing::Test, Port {
  // A collection whose pages do not exist, so that a command fails the test if it reads one.
  void pretend(const Bytes& key, Type type, std::uint64_t count) {
    keys[key].value = encode_value({.type = type, .is_packed = false});
    keys[key].rows = rows::encode(rows::Head{.tree = 99, .root = {.height = 3, .links = {{.count = count, .id = 1}}}});
  }
  // Goes around the gateway, so that its cache has none of the pages.
  void fill_set(const Bytes& key, std::size_t count, std::size_t member_bytes) {
    for (std::size_t done = 0; done < count;) {
      rows::Splice splice{.position = done};
      while (done < count && splice.rows.size() < 2000)
        splice.rows.push_back({.name = fmt::format("{:0{}}", done++, member_bytes)});
      std::string encoded;
      rows::append(splice, encoded);
      Request request = read_request("bank", {key}, Level::majority);
      request.verb = Verb::txn;
      request.operands->is_bulk = true;
      request.operands->then_steps = {{.verb = Verb::put,
                                       .key = key,
                                       .value = encode_value({.type = Type::set, .is_packed = false}),
                                       .rows = encoded,
                                       .rows_of = splice.position > 0 ? key : Bytes()}};
      ASSERT_EQ(execute(request).code, Code::ok);
    }
  }
  std::size_t take_steps() {
    std::size_t steps = 0;
    for (const Request& request : std::exchange(requests, {})) steps += request.operands->then_steps.size();
    return steps;
  }
  const SessionId a = open();
};

TEST_F(RedisSizes, ACountThatCannotFitIsRefusedWithoutReadingAPage) {
  pretend("s", Type::set, 1000'000);
  pretend("l", Type::list, 1000'000);
  pretend("h", Type::hash, 1000'000);
  pretend("z", Type::zset, 2000'000);
  for (const char* lines : {"spop s 500000", "spop s 1000000", "sunionstore t s x", "sdiffstore t s x",
                            "sinterstore t s", "sunion s x", "smembers s", "srandmember s -900000", "copy s t",
                            "lrange l 0 -1", "rpop l 900000", "hgetall h", "zrange z 0 -1", "zpopmin z 500000",
                            "zremrangebyrank z 0 500000", "zrangestore t z 0 60000", "zunionstore t 2 z s",
                            "multi\nsunionstore t s\nset k v\nexec", "eval \"redis.pcall('spop', 's', 500000)\" 1 s"}) {
    EXPECT_THAT(ask(a, lines), testing::ContainsRegex("-ERR the .* has changed nothing: (its reply|one atomic write)"))
        << lines;
    EXPECT_LE(take_steps(), 3U) << lines;
  }
}

TEST_F(RedisSizes, LargeElementsAreRefusedAfterAPart) {
  fill_set("s", 40'000, 300);
  EXPECT_THAT(ask(a, "sinterstore t s s"), HasSubstr("one atomic write"));
  EXPECT_THAT(ask(a, "sunionstore t s"), HasSubstr("one atomic write"));
  EXPECT_THAT(ask(a, "smembers s"), HasSubstr("its reply exceeds"));
  const std::size_t refused = take_steps();
  EXPECT_EQ(ask(a, "sintercard 1 s"), ":40000");
  EXPECT_LT(refused, take_steps());
}

TEST_F(RedisSizes, WhatFitsIsNeverRefused) {
  Rng random(1);
  for (int round = 0; round < 3; ++round) {
    const std::size_t member_bytes = 50 + random.below(70);
    const std::size_t count = (limits::bulk_bytes_max - 100) / (member_bytes + 2);
    fill_set("s", count, member_bytes);
    std::string members = fmt::format("*{}", count);
    for (std::size_t i = 0; i < count; ++i) members += fmt::format(" ${0} {1:0{0}}", member_bytes, i);
    EXPECT_EQ(ask(a, "sunionstore t s"), fmt::format(":{}", count));
    EXPECT_EQ(ask(a, "copy t u"), ":1");
    EXPECT_TRUE(ask(a, "spop u 1000000\nexists u") == members + " :0");
  }
}

TEST_F(RedisSizes, ATemporaryResultMayBeLargerThanAWrite) {
  fill_set("s", 5000, 300);
  EXPECT_EQ(ask(a, "multi\nsunionstore t s\ndel t\nexec"), "+OK +QUEUED +QUEUED *2 :5000 :1");
  EXPECT_EQ(ask(a, "eval \"return {redis.call('sunionstore', 't', 's'), redis.call('del', 't')}\" 1 s"), "*2 :5000 :1");
}

TEST_F(RedisSizes, OnlyASlowStoreInvitesARetry) {
  for (int i = 0; i < 100; ++i) keys[std::to_string(i)].value = Bytes(std::to_string(i + 1));
  const std::string chain = "eval \"local k = '0' while k do k = redis.call('get', k) end\" 1 0";
  Duration read_time = std::chrono::milliseconds(100);
  intercept = [&](const Request&) {
    now.steady += read_time;
    return std::nullopt;
  };
  EXPECT_THAT(ask(a, chain), StartsWith("-ERR the script was stopped"));
  read_time = std::chrono::seconds(1);
  EXPECT_THAT(ask(a, chain), StartsWith("-REFUSED"));
}

}  // namespace
}  // namespace rift::redis
