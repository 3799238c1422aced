// Commands on keys of several partitions, and keys that such a transaction has left locked.
#include <gmock/gmock.h>

#include "tests/unit/redis/port.h"

namespace rift::redis {
namespace {

using std::chrono::seconds;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

struct RedisAcrossPartitions : testing::Test, Port {
  RedisAcrossPartitions() {
    for (const SessionId id : {a, b}) ask(id, "select 3");
    EXPECT_EQ(std::set({partition_of("x"), partition_of("y"), partition_of("z")}).size(), 3U);
  }
  void change(const Bytes& key, const Bytes& value) {
    Request put = read_request("wide", {key}, Level::majority);
    put.verb = Verb::txn;
    put.operands->then_steps = {{.verb = Verb::put, .key = key, .value = value}};
    ASSERT_EQ(execute(put).code, Code::ok);
  }
  void refuse_steps(Code code, const std::function<bool(const Step&)>& is_refused) {
    intercept = [=](const Request& request) -> std::optional<Response> {
      const Operands& steps = *request.operands;
      if (std::ranges::none_of(steps.then_steps, is_refused) && std::ranges::none_of(steps.else_steps, is_refused))
        return {};
      return refuse(request.id, code, "waits for wide/0");
    };
  }
  void fill_list(const std::string& key) {
    for (int i = 0; i < 9; ++i) ask(a, "rpush " + key + " " + std::string(2000, 'e'));
    ASSERT_EQ(ask(a, "rpush " + key + " last"), ":10");
  }
  const std::string refused = "-REFUSED nothing was changed: waits for wide/0";
  const SessionId a = open();
  const SessionId b = open();
};

TEST_F(RedisAcrossPartitions, ClientsShareOneRequest) {
  send(b, "mset y 1 z 1\n");
  EXPECT_EQ(ask(a, "mset x 2 y 2"), "+OK");
  EXPECT_EQ(ask(a, "mget x y z"), "*3 $1 2 $1 2 $1 1");
  EXPECT_EQ(requests.size(), 2U);
  EXPECT_EQ(ask(a, "incr x"), ":3");
  EXPECT_TRUE(requests.back().operands->read_at.empty());
}

TEST_F(RedisAcrossPartitions, APipelineKeepsItsOrder) {
  EXPECT_EQ(ask(a, "incr x\nmset x 5 y 5\nincr y\nmget x y\ndel x z\nmsetnx x 1 y 1\nget x"),
            ":1 +OK :6 *2 $1 5 $1 6 :1 :0 $-1");
}

TEST_F(RedisAcrossPartitions, AWatchedKeyCountsUntilTheCommit) {
  intercept = [&](const Request& request) {
    if (request.op) change("y", "other");
    return std::nullopt;
  };
  EXPECT_THAT(ask(a, "watch y\nmulti\nset x 1\nexec"), EndsWith("*-1"));
  EXPECT_FALSE(keys["x"].value);
}

TEST_F(RedisAcrossPartitions, WritersCannotStarveAnExecThatOnlyReads) {
  intercept = [&](const Request&) {
    change("x", "1"), change("y", "1");
    return std::nullopt;
  };
  ASSERT_EQ(ask(a, "watch z"), "+OK");
  EXPECT_THAT(ask(a, "multi\nmget x y\nexec"), EndsWith("*1 *2 $1 1 $1 1"));
  EXPECT_EQ(requests.size(), 3U);
}

TEST_F(RedisAcrossPartitions, AWatchThatFailsInOnePartitionFailsTheExec) {
  for (const char* key : {"x", "y"}) {
    intercept = [&](const Request& request) {
      return request.key == Bytes(key) ? std::optional(refuse(request.id, Code::invalid, "no")) : std::nullopt;
    };
    EXPECT_THAT(ask(a, "watch x y\nmulti\nset z 1\nexec"), testing::AllOf(StartsWith("-"), HasSubstr("-EXECABORT")));
  }
  EXPECT_FALSE(keys["z"].value);
}

TEST_F(RedisAcrossPartitions, AReadNeverSeesHalfOfAWrite) {
  fill_list("{x}list");
  int reads = 0;
  intercept = [&](const Request& request) {
    if (request.verb == Verb::multi_get && ++reads == 2) change("x", "1"), change("y", "1");
    return std::nullopt;
  };
  EXPECT_THAT(ask(a, "multi\nllen {x}list\nmget x y\nexec"), EndsWith(":10 *2 $1 1 $1 1"));
}

TEST_F(RedisAcrossPartitions, EachPartitionIsCheckedFromItsOwnRead) {
  Bytes read_first;
  intercept = [&](const Request& request) {
    if (requests.size() == 1) read_first = request.key;
    if (requests.size() == 2) change(read_first, "10");
    return std::nullopt;
  };
  ask(a, "multi\nincr x\nincr y\nexec");
  EXPECT_EQ(keys[read_first].value, Bytes("11"));
}

TEST_F(RedisAcrossPartitions, EachHomeHasItsOwnOperationIds) {
  EXPECT_EQ(ask(a, "mset x 1 z 1"), "+OK");
  EXPECT_EQ(ask(a, "mset y 1 z 1"), "+OK");
  EXPECT_TRUE(requests.back().op->first);
}

TEST_F(RedisAcrossPartitions, OnlyAWriteCanBeUnknown) {
  refuse_steps(Code::timeout, [](const Step&) { return true; });
  EXPECT_THAT(ask(a, "mset x 1 y 1", seconds(4)), StartsWith("-UNKNOWN"));
  EXPECT_EQ(requests.back().op->sequence, 1U);
  EXPECT_EQ(ask(a, "mget x y", seconds(4)), refused);
}

TEST_F(RedisAcrossPartitions, RenameCopiesRowsAndWakesAWaiter) {
  fill_list("x");
  EXPECT_EQ(ask(b, "brpop y 0"), "");
  EXPECT_EQ(ask(a, "expire x 60\nrename x y\nexists x\nttl y"), ":1 +OK :0 :60");
  EXPECT_EQ(ask(b, "llen y"), "*2 $1 y $4 last :9");
}

TEST_F(RedisAcrossPartitions, ALoserClaimsItsPartitionsAndYieldsToClaims) {
  int txns = 0;
  intercept = [&](const Request& request) {
    if (request.op && ++txns <= 2) change("y", "other");
    return std::nullopt;
  };
  EXPECT_EQ(ask(a, "set x 1\nset z 1"), "+OK +OK");
  txns = 0;
  EXPECT_EQ(ask(a, "del x y"), ":2");
  ASSERT_EQ(published.size(), 4U);  // two claims, and their ends
  gateway.on_publication(Claims().claim(partition_of("y"), 1, seconds(1), now.steady), now);
  EXPECT_EQ(ask(a, "mset x 1 y 1"), "");
  EXPECT_EQ(ask(a, "", seconds(1)), "+OK");
}

TEST_F(RedisAcrossPartitions, ACommandThatKeepsLosingLeavesTheBatchAndStopsClaiming) {
  int losses = 0;
  intercept = [&](const Request& request) {
    now.steady += std::chrono::milliseconds(10);
    if (request.op && std::ranges::count(request.operands->then_steps, Bytes("y"), &Step::key) > 0)
      change("y", Bytes(std::to_string(++losses)));
    return std::nullopt;
  };
  const Time began = now.steady;
  send(a, "multi\nincr x\nincr y\nexec\n");
  EXPECT_EQ(ask(b, "mset x 1 z 1"), "+OK");
  EXPECT_LT(now.steady - began, std::chrono::milliseconds(200));
  published.clear();
  for (int i = 0; i < 50; ++i) ASSERT_EQ(ask(b, "mset x 1 z 1"), "+OK");
  EXPECT_TRUE(published.empty());
  EXPECT_GT(losses, 5) << "it goes on trying";
  EXPECT_LT(losses, 15);
}

TEST_F(RedisAcrossPartitions, ALockedKeyHoldsUpOnlyItsOwnCommands) {
  refuse_steps(Code::overloaded, [](const Step& step) { return step.key == "x"; });
  for (const auto& [locked, free, reply] : {std::tuple("get x", "get {x}2", "$-1"),
                                            {"set x 1", "set {x}2 1", "+OK"},
                                            {"incr x", "incr {x}2", ":2"},
                                            {"mset x 1 y 1", "mset y 2 z 2", "+OK"}}) {
    send(b, std::string(locked) + "\n");
    EXPECT_EQ(ask(a, free), reply);
    EXPECT_EQ(ask(b, "", seconds(4)), refused);
  }
  send(b, "eval \"return redis.call('incr', 'x')\" 1 {x}3\n");
  EXPECT_EQ(ask(a, "incr {x}2", std::chrono::milliseconds(100)), ":3");
  EXPECT_EQ(ask(b, "", seconds(4)), refused);
}

TEST_F(RedisAcrossPartitions, NoCommandOvertakesAHeldOneOfItsConnection) {
  refuse_steps(Code::overloaded, [](const Step& step) { return step.key == "x" && step.verb != Verb::get; });
  EXPECT_EQ(ask(b, "set x 1\nincr {x}2", seconds(4)), refused + " :1");
  send(b, "set x 1\nincr {x}2\n");
  EXPECT_EQ(ask(a, "incr {x}2\nget x"), ":2 $-1");
  intercept = {};
  EXPECT_EQ(ask(b, "", seconds(1)), "+OK :3");
}

TEST_F(RedisAcrossPartitions, APartitionWithoutLeaderHoldsUpOnlyItsOwnCommands) {
  refuse_steps(Code::no_leader, [](const Step& step) { return step.key == "x"; });
  send(b, "del x y\n");
  EXPECT_EQ(ask(a, "msetnx y 1 z 1"), ":1");
  EXPECT_EQ(ask(b, "", seconds(4)), refused);
}

TEST_F(RedisAcrossPartitions, ARefusalThatNoTrialShowsHitsOnlyItsOwnCommand) {
  for (const Code code : {Code::overloaded, Code::level_unreachable}) {
    refuse_steps(code, [](const Step& step) { return step.key == "x" && step.verb == Verb::put; });
    send(b, "mset x 1 y 1\n");
    EXPECT_EQ(ask(a, "mset y 1 z 1", std::chrono::milliseconds(100)), "+OK");
    EXPECT_EQ(ask(b, "", seconds(4)), refused);
  }
}

TEST_F(RedisAcrossPartitions, RefusalsNameTheirCause) {
  EXPECT_THAT(ask(a, "blpop x y 0"), HasSubstr("a blocking command works within one"));
  EXPECT_THAT(ask(a, "eval return 2 x y"), HasSubstr("a script works within one"));
  EXPECT_THAT(ask(a, "multi\neval return 1 x\nget y\nexec"), HasSubstr("a MULTI with a script"));
  Port older(/*has_bulk=*/false);
  EXPECT_THAT(older.ask(older.open(), "select 3\nmget x y"), HasSubstr("the current release on all nodes"));
}

}  // namespace
}  // namespace rift::redis
