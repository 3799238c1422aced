#include <fmt/format.h>
#include <gmock/gmock.h>

#include "redis/limits.h"
#include "tests/unit/redis/port.h"

namespace rift::redis {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

struct RedisSession : testing::Test, Port {
  const SessionId a = open();
  const SessionId b = open();
};

TEST_F(RedisSession, ApRefusesWhatNeedsAgreementAndSendsNothing) {
  ASSERT_EQ(ask(a, "select 1"), "+OK");
  for (const char* line : {"setnx k v", "set k v nx", "incr k", "expire k 1", "mset a 1 b 2", "watch k", "flushdb"})
    EXPECT_THAT(ask(a, line), AllOf(StartsWith("-UNSUPPORTED"), HasSubstr("cp keyspace"))) << line;
  EXPECT_THAT(ask(a, "multi\nset k v\nexec"), AllOf(StartsWith("+OK -UNSUPPORTED MULTI"), HasSubstr("-EXECABORT")));
  EXPECT_THAT(requests, testing::IsEmpty());
}

TEST_F(RedisSession, AnApWriteInDoubtIsNeverSentAgain) {
  intercept = [](const Request& request) { return refuse(request.id, Code::timeout, "no answer"); };
  EXPECT_THAT(ask(a, "auth hits x\nincr k", command_budget), StartsWith("+OK -UNKNOWN"));
  EXPECT_EQ(requests.size(), 1U);
}

TEST_F(RedisSession, ApKeepsTheOrderOfOneKeyWhenAWriteIsRepeated) {
  intercept = [&](const Request& request) {
    return requests.size() == 1 ? std::optional(refuse(request.id, Code::overloaded, "busy")) : std::nullopt;
  };
  EXPECT_EQ(ask(a, "select 1\nset k 1 ex 9\nset other 1\nset k 2\nget k", command_budget), "+OK +OK +OK +OK $1 2");
}

TEST_F(RedisSession, ApWritesAndReadsAHotKeyOnceInARound) {
  const SessionId other = open();
  ASSERT_EQ(ask(a, "select 1") + ask(other, "select 1"), "+OK+OK");
  send(other, "set k 0\r\nget k\r\n");
  EXPECT_EQ(ask(a, "set k 1\nset k 2\nget k\nget k"), "+OK +OK $1 2 $1 2");
  EXPECT_EQ(read(other), "+OK\r\n$1\r\n2\r\n");
  EXPECT_EQ(requests.size(), 2U);
}

TEST_F(RedisSession, ApSharesNoJobAcrossAReadOrALevelOrATimeToLive) {
  EXPECT_EQ(ask(a, "select 1\nset k 1\nget k\nset k 2 ex 9\nset k 3\nttl k"), "+OK +OK $1 1 +OK +OK :-1");
  const SessionId other = open();
  ASSERT_EQ(ask(other, "select 1\nrift.level all"), "+OK +OK");
  requests.clear();
  send(other, "set k 4\r\n");
  EXPECT_EQ(ask(a, "set k 5"), "+OK");
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_EQ(requests[0].level, Level::all);
}

TEST_F(RedisSession, NoReadOvertakesAGetThatSharesAJob) {
  const SessionId other = open();
  ASSERT_EQ(ask(a, "select 1") + ask(other, "select 1"), "+OK+OK");
  send(other, "set k v\r\n");
  EXPECT_EQ(ask(a, "get k\nexists k"), "$1 v :1");
}

TEST_F(RedisSession, AWrongUserNameDoesNotLeaveTheKeyspaceThatWasChosenBefore) {
  EXPECT_THAT(ask(a, "auth typo x\nset k v"), AllOf(StartsWith("-WRONGPASS"), HasSubstr("-ERR there is no keyspace")));
  EXPECT_THAT(ask(a, "select 0\nauth '' x\nset k v"), HasSubstr("-ERR there is no keyspace"));
  EXPECT_THAT(ask(a, "select 0\nhello 2 auth typo x\nset k v"), HasSubstr("-ERR there is no keyspace"));
  EXPECT_THAT(requests, testing::IsEmpty());
}

TEST_F(RedisSession, AllWritesOfASharedJobAreInDoubtTogether) {
  intercept = [](const Request& request) { return refuse(request.id, Code::timeout, "no answer"); };
  EXPECT_THAT(ask(a, "select 1\nset k 1\nset k 2", command_budget), testing::MatchesRegex(".OK -UNKNOWN.* -UNKNOWN.*"));
}

TEST_F(RedisSession, AReadThatPromisesLessThanItsLevelIsRefused) {
  intercept = [&](const Request& request) {
    Response response = execute(request);
    response.receipt.asked = request.level;
    response.receipt.degraded = true;
    return response;
  };
  EXPECT_THAT(ask(a, "select 1\nrift.level one\nget k\nrift.level majority\nget k"),
              StartsWith("+OK +OK $-1 +OK -REFUSED"));
}

TEST_F(RedisSession, OtherClientsAreServedBetweenTwoScripts) {
  EXPECT_EQ(ask(a, "eval 'return 1' 0\neval 'return 2' 0"), "");
  EXPECT_EQ(ask(b, "ping"), "+PONG");
  EXPECT_EQ(ask(a, "", command_budget), ":1 :2");
}

TEST_F(RedisSession, AFailedSelectDoesNotLeaveTheOldKeyspaceSelected) {
  EXPECT_THAT(ask(a, "select 9\nset k v"), HasSubstr("--redis-db 9 -ERR no keyspace is mapped to database 9"));
  EXPECT_THAT(ask(a, "auth _system x"), StartsWith("-WRONGPASS"));
}

TEST_F(RedisSession, AClientThatDoesNotReadIsHeldUp) {
  keys["big"].value = Bytes(std::string(limits::value_bytes_max, 'x'));
  std::size_t sent = 0;
  for (; gateway.session(a).wants_input() && sent < 100'000; sent += 1000) {
    for (int i = 0; i < 1000; ++i) send(a, "get big\n");
    run();
  }
  EXPECT_LT(sent, 20'000U);
  EXPECT_LT(read(a).size(), 18 * limits::mebi);
  EXPECT_EQ(ask(b, "ping"), "+PONG");
  run();
  EXPECT_FALSE(read(a).empty()) << "it goes on once it has read";
}

TEST_F(RedisSession, ASubscriberThatDoesNotReadIsGivenUp) {
  ASSERT_EQ(ask(a, "psubscribe n*"), "*3 $10 psubscribe $2 n* :1");
  EXPECT_EQ(ask(b, "publish news hi"), ":1");
  EXPECT_EQ(ask(a, ""), "*4 $8 pmessage $2 n* $4 news $2 hi");
  EXPECT_EQ(published.size(), 1U);
  for (int i = 0; i < 20; ++i)
    gateway.on_publication({.channel = "news", .message = std::string(limits::mebi, 'x')}, now);
  EXPECT_TRUE(gateway.session(a).is_overrun());
  gateway.close(a);
  EXPECT_EQ(ask(b, "publish news hi"), ":0");
}

TEST_F(RedisSession, AReplyThatIsTooLargeBecomesAnError) {
  keys["big"].value = Bytes(std::string(limits::value_bytes_max, 'x'));
  EXPECT_THAT(ask(a, "mget big big big big big"), AllOf(StartsWith("-ERR"), HasSubstr("its reply exceeds")));
}

TEST_F(RedisSession, AScriptCannotLeaveItsPartitionOrItsInterpreter) {
  const auto eval = [&](const std::string& source) { return ask(a, "eval \"" + source + "\" 1 n 5"); };
  EXPECT_EQ(eval("return {redis.call('incrby', KEYS[1], ARGV[1]), 'x'}"), "*2 :5 $1 x");
  EXPECT_EQ(eval("return redis.call('incr', KEYS[1] .. 'other')"), ":1");
  for (const std::string name :
       {"os", "io", "load", "loadstring", "dofile", "require", "newproxy", "getfenv", "coroutine"})
    EXPECT_THAT(eval("return " + name), HasSubstr("nonexistent global"));
  ask(a, "select 3");
  EXPECT_THAT(eval("for i = 1, 9 do redis.call('get', i) end"), StartsWith("-CROSSSLOT"));
  EXPECT_THAT(eval("\\x1bLua"), HasSubstr("source code"));
  EXPECT_THAT(eval("table.insert({}, -2^31, 1)"), HasSubstr("out of bounds"));
}

TEST_F(RedisSession, AScriptThatIsStoppedChangesNothing) {
  for (const std::string rest :
       {"while true do end", "while true do pcall(function() while true do end end) end", "pcall(string.rep, 'x', 1e9)",
        "local s, t = ('x'):rep(1e6), {} for i = 1, 7e3 do t[i] = s end pcall(struct.pack, ('s'):rep(#t), unpack(t))",
        "local s = ('x'):rep(1e6) while true do pcall(struct.unpack, s, s) end",
        "string.find(('a'):rep(99), ('a*'):rep(99) .. 'b')",
        "local t = {} for i = 1, 99 do t = {t, t} end cjson.encode(t)",
        "local s, t = 'x', {} for i = 1, 20 do s = s .. s end for i = 1, 99999 do t[i] = s end table.sort(t)",
        "local s = 'x' while true do s = s .. s end", "local t = {} t[1], t[2], t[3], t[4] = t, t, t, t return t"}) {
    EXPECT_THAT(ask(a, "eval \"redis.call('set', KEYS[1], 1) " + rest + "\" 1 k"), HasSubstr("was stopped")) << rest;
    EXPECT_EQ(ask(a, "exists k"), ":0");
  }
}

TEST_F(RedisSession, ExtremePositionsAndCountsInAScriptCauseNoCrash) {
  const auto eval = [&](const std::string& source) { return ask(a, "eval \"" + source + "\" 1 k"); };
  EXPECT_THAT(eval("return {unpack({}, 0, 2147483647)}"), HasSubstr("out of bounds"));
  EXPECT_EQ(eval("return {unpack({7, 8, 9}, 2)}"), "*2 :8 :9");
  const std::vector<std::string> numbers = {"0", "-1", "1e9", "-1e9", "2^31-1", "-2^31", "2^63", "0/0", "'2147483647'"};
  for (const std::string call : {"unpack({1}, ",
                                 "select(",
                                 "error('x', ",
                                 "tonumber(",
                                 "next({1}, ",
                                 "math.ldexp(",
                                 "table.concat({1}, '', ",
                                 "table.insert({1}, ",
                                 "table.remove({1}, ",
                                 "('x'):byte(",
                                 "('x'):sub(",
                                 "('x'):find(",
                                 "('x'):gsub('', ",
                                 "bit.tohex(",
                                 "bit.rol(",
                                 "cmsgpack.pack(",
                                 "struct.pack('i32f', ",
                                 "struct.unpack('bc0', ",
                                 "string.char(",
                                 "('%99.99f%c'):format("}) {
    for (const std::string& first : numbers) {
      for (const std::string& second : numbers)
        EXPECT_NE(eval(fmt::format("return {{{}{}, {})}}", call, first, second)), "");
    }
  }
}

TEST_F(RedisSession, ALoopOverALibraryFunctionIsStoppedToo) {
  EXPECT_EQ(ask(a, "eval 'return table.foreachi({7}, math.max) + table.foreach({8}, math.max)' 1 k"), ":15");
  // Each call of byte() reads the blanks as a part of its position, and returns nothing.
  const std::string slow =
      "local s, t = ' ', {} for i = 1, 21 do s = s .. s end s = s .. 99 "
      "for i = 1, 30000 do t[i] = s end table.foreachi(t, string.byte)";
  EXPECT_THAT(ask(a, "eval \"" + slow + " error('the loop has ended')\" 1 k"), HasSubstr("was stopped"));
}

TEST_F(RedisSession, ATransactionThatIsStoppedChangesNothing) {
  for (int i = 0; i < 15; ++i) ASSERT_EQ(ask(a, fmt::format("sadd s {}{}", i, std::string(30'000, 'a'))), ":1");
  ASSERT_EQ(ask(a, "multi\nset k 1"), "+OK +QUEUED");
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(ask(a, "sscan s 0 match *" + std::string(250, 'a') + "b"), "+QUEUED");
  EXPECT_THAT(ask(a, "exec"), HasSubstr("was stopped"));
  EXPECT_EQ(ask(a, "exists k"), ":0");
}

}  // namespace
}  // namespace rift::redis
