// What clients of a cp keyspace are told when the store conflicts, refuses or falls silent.
#include <gmock/gmock.h>

#include "kv/bulk.h"
#include "redis/limits.h"
#include "tests/unit/redis/port.h"

namespace rift::redis {
namespace {

using std::chrono::seconds;
using testing::StartsWith;

struct RedisOnCp : testing::Test, Port {
  std::size_t txns() const {
    return static_cast<std::size_t>(std::ranges::count_if(requests, [](const Request& r) { return r.op.has_value(); }));
  }
  void write_behind_its_back(const Bytes& key, const Bytes& value) {
    Request put;
    put.verb = Verb::put;
    put.keyspace = "bank";
    put.key = key;
    put.value = value;
    ASSERT_EQ(execute(put).code, Code::ok);
  }
  const SessionId a = open();
  const SessionId b = open();
};

TEST_F(RedisOnCp, ClientsOfAHotKeyShareOneTxn) {
  send(b, "incr n\nincr n\n");
  EXPECT_EQ(ask(a, "incr n\nget n"), ":3 $1 3");
  EXPECT_EQ(ask(b, ""), ":1 :2");
  EXPECT_EQ(txns(), 1U);
}

TEST_F(RedisOnCp, AWriteWaitsForTheReadsBeforeIt) {
  EXPECT_EQ(ask(a, "get k\nset k 1\nget k\nping\nset k 2\nget k"), "$-1 +OK $1 1 +PONG +OK $1 2");
}

TEST_F(RedisOnCp, ALockThatAnotherNodeTakesMeanwhileIsNotTakenTwice) {
  intercept = [&](const Request& request) {
    if (request.op) write_behind_its_back("lock", "other");
    return std::nullopt;
  };
  EXPECT_EQ(ask(a, "set lock me nx px 100"), "$-1");
  EXPECT_EQ(keys["lock"].value, Bytes("other"));
}

TEST_F(RedisOnCp, EndlessConflictsEndAsARefusal) {
  intercept = [&](const Request& request) {
    now.steady += std::chrono::milliseconds(50);
    if (request.op) write_behind_its_back("n", "7");
    return std::nullopt;
  };
  EXPECT_THAT(ask(a, "incr n"), StartsWith("-REFUSED"));
}

TEST_F(RedisOnCp, ATxnWhoseAnswerWasLostCountsOnce) {
  intercept = [&](const Request& request) -> std::optional<Response> {
    if (!request.op || request.op->retry) return std::nullopt;
    execute(request);
    return refuse(request.id, Code::disconnected, "the leader has died");
  };
  EXPECT_EQ(ask(a, "incr n", seconds(1)), ":1");
  EXPECT_EQ(keys["n"].value, Bytes("1"));
}

TEST_F(RedisOnCp, ARefusalAfterAnAttemptInDoubtIsUnknown) {
  intercept = [&](const Request& request) {
    return refuse(request.id, txns() == 1 ? Code::timeout : Code::no_leader, "no majority");
  };
  EXPECT_THAT(ask(a, "set k v", command_budget),
              testing::MatchesRegex("-UNKNOWN.* an earlier attempt .* the last one was refused: no majority"));
  EXPECT_THAT(ask(a, "set k v", command_budget), StartsWith("-REFUSED"));
  intercept = [&](const Request& request) { return refuse(request.id, Code::timeout, "no answer"); };
  EXPECT_THAT(ask(a, "incr n", command_budget), StartsWith("-REFUSED")) << "only its read was sent";
}

TEST_F(RedisOnCp, TheNextTxnRulesOutOneThatIsInDoubt) {
  intercept = [&](const Request& request) { return refuse(request.id, Code::timeout, "no answer"); };
  ASSERT_THAT(ask(a, "set k 1", command_budget), StartsWith("-UNKNOWN"));
  const OpId late = *requests.back().op;
  intercept = nullptr;
  ASSERT_EQ(ask(a, "set k 2"), "+OK");
  EXPECT_EQ(requests.back().op->client, late.client);
  EXPECT_GT(requests.back().op->floor, late.sequence);
  EXPECT_TRUE(requests.back().op->first) << "the window may not be open yet";
}

TEST_F(RedisOnCp, ALargeReadMayFollowAWrite) {
  std::string read = "exists k";
  for (int i = 0; i < 200; ++i) read += " k" + std::to_string(i);
  EXPECT_EQ(ask(a, "set k 1\n" + read), "+OK :1");
}

TEST_F(RedisOnCp, AWriteThatMissesAllIsNotCalledOk) {
  intercept = [&](const Request& request) {
    Response response = execute(request);
    response.receipt.asked = request.level;
    response.receipt.reached = Level::majority;
    return response;
  };
  EXPECT_THAT(ask(a, "rift.level all\nset k v"), StartsWith("+OK -UNKNOWN"));
}

TEST_F(RedisOnCp, OnlyPlainReadsMayBeStale) {
  std::vector<Duration> bounds;
  intercept = [&](const Request& request) {
    EXPECT_EQ(request.level, Level::majority);
    if (request.max_staleness > Duration::zero()) bounds.push_back(request.max_staleness);
    return execute(request);
  };
  EXPECT_EQ(ask(a, "rift.level 2s"), "+OK");
  for (const char* command : {"incr k", "watch k", "get k", "multi\nget k\nexec"}) ask(a, command);
  for (const char* command : {"rift.level 0s", "rift.level 25h", "rift.level 5"})
    EXPECT_THAT(ask(a, command), StartsWith("-ERR"));
  EXPECT_TRUE(bounds.empty());
  ask(a, "get k");
  EXPECT_EQ(ask(a, "rift.level LOCAL_QUORUM\nincr k"), "+OK :2");
  ask(a, "get k");
  EXPECT_EQ(bounds, std::vector<Duration>{std::chrono::seconds(2)});
}

TEST_F(RedisOnCp, AnExpiredDedupWindowIsOpenedAgain) {
  ASSERT_EQ(ask(a, "set k 1"), "+OK");
  intercept = [&](const Request& request) -> std::optional<Response> {
    if (request.op->first) return std::nullopt;
    Response response = refuse(request.id, Code::dedup_expired, "forgotten");
    response.outcome = Outcome::not_done;
    return response;
  };
  EXPECT_EQ(ask(a, "set k 2"), "+OK");
}

TEST_F(RedisOnCp, AJobThatFailsItsGroupFailsAlone) {
  intercept = [&](const Request& request) -> std::optional<Response> {
    const auto& steps = request.operands->then_steps;
    if (std::ranges::none_of(steps, [](const Step& step) { return step.key == Bytes("locked"); })) return std::nullopt;
    return refuse(request.id, Code::condition_failed, "it is a lock");
  };
  EXPECT_EQ(ask(a, "set x 1\nset locked 2\nset y 3"), "+OK -REFUSED nothing was changed: it is a lock +OK");
}

TEST_F(RedisOnCp, WatchSeesAWriteOfItsOwnGroupAndAKeyThatCameAndWent) {
  ASSERT_EQ(ask(a, "watch k\nmulti\nset k mine"), "+OK +OK +QUEUED");
  send(b, "set k theirs\n");
  EXPECT_EQ(ask(a, "exec"), "*-1");
  ASSERT_EQ(ask(a, "watch new"), "+OK");
  ask(b, "set new 1\ndel new");
  EXPECT_EQ(ask(a, "multi\nset new 2\nexec"), "+OK +QUEUED *-1");
  EXPECT_EQ(ask(a, "watch new\nmulti\nset new 2\nexec"), "+OK +OK +QUEUED *1 +OK");
}

TEST_F(RedisOnCp, AChangeOfTheValueKeepsTheTimeToLive) {
  ASSERT_EQ(ask(a, "incr n\nexpire n 60"), ":1 :1");
  EXPECT_EQ(ask(a, "incr n"), ":2");
  EXPECT_TRUE(requests.back().operands->then_steps.front().keeps_ttl);
  EXPECT_EQ(ask(a, "ttl n\nset n 5\nttl n"), ":60 +OK :-1");
}

TEST(RedisDuringAnUpgrade, TheLeaderChecksAWatchedKeyFromTheLastRead) {
  Port port(/*has_bulk=*/false);
  Revision revision(7);
  port.intercept = [&](const Request& request) {
    Response response = port.execute(request);
    // A txn that only reads reports no revision.
    response.results->revision = request.verb == Verb::multi_get ? revision = next(revision) : Revision();
    response.results->compacted = Revision(5);
    return response;
  };
  const SessionId id = port.open();
  const auto since = [&] { return port.requests.back().operands->compares.front().condition.version; };
  EXPECT_THAT(port.ask(id, "watch a\nmulti\nset b 1\nexec"), testing::EndsWith("*1 +OK"));
  EXPECT_EQ(since(), 10U);  // WATCH read at 8, and EXEC at 9
  EXPECT_THAT(port.ask(id, "watch a\nmulti\nttl a\nset b 1\nexec"), testing::EndsWith("*2 :-2 +OK"));
  EXPECT_EQ(since(), 11U);  // WATCH read at 10
  EXPECT_FALSE(port.requests.back().operands->compares.front().condition.value.empty());
}

TEST(RedisDuringAnUpgrade, SendsOnlyWhatEarlierReleasesKnow) {
  Port port(/*has_bulk=*/false);
  const SessionId id = port.open();
  const std::string push = "rpush l " + std::string(60'000, 'x');
  for (int i = 1; i <= 8; ++i) ASSERT_EQ(port.ask(id, push), ":" + std::to_string(i));
  EXPECT_THAT(port.ask(id, push), testing::HasSubstr("upgrade and start every node"));
  EXPECT_THAT(port.ask(id, "xadd s * f v"), testing::HasSubstr("upgrade and start every node"));
  EXPECT_EQ(port.ask(id, "ltrim l 1 -1\n" + push), "+OK :8");
  EXPECT_EQ(port.ask(id, "eval \"return redis.call('llen', 'l')\" 1 k"), ":8");
  EXPECT_TRUE(std::ranges::none_of(port.requests, needs_bulk_protocol));
}

TEST_F(RedisOnCp, AFullSortedSetOfAnEarlierReleaseIsReadAndCanGrow) {
  std::string packed = "\xffRIFTz";
  for (int i = 0; i < 26'213; ++i)
    packed += std::string("\0\0\0\x08", 4) + std::to_string(10'000'000 + i) + std::string(8, '\0');
  write_behind_its_back("z", packed);
  EXPECT_EQ(ask(a, "zrank z 10000007\nzadd z 1 new"), ":7 :1");
  EXPECT_EQ(keys["z"].value, Bytes("\xffRIFTZ (Redis zset)"));
  EXPECT_EQ(ask(a, "zadd z -1 first\nzrank z new"), ":1 :26214");
  EXPECT_LT(footprint(requests.back()), 300U);
}

TEST_F(RedisOnCp, WaitersAreServedInOrderAndBeforeALaterPop) {
  const SessionId later = open();
  ask(a, "blpop other q 0");
  ask(later, "blmove q done left left 0");
  EXPECT_EQ(ask(b, "set q text\ndel q\nrpush q 1 2\nrpush other 3\nlpop q"), "+OK :1 :2 :1 $-1");
  EXPECT_EQ(ask(a, ""), "*2 $1 q $1 1");
  EXPECT_EQ(ask(later, ""), "$1 2");
}

TEST_F(RedisOnCp, AWaiterSendsNothingUntilItsWatchReportsAWrite) {
  ask(b, "rpush model job");
  ask(a, "blpop q 0");
  requests.clear();
  run(seconds(60));
  EXPECT_THAT(requests, testing::IsEmpty());
  write_behind_its_back("q", *keys["model"].value);
  EXPECT_EQ(ask(a, ""), "*2 $1 q $3 job");
}

TEST_F(RedisOnCp, AWaiterKeepsItsPrioritiesWhenAnotherNodeWrites) {
  ask(b, "rpush model job");
  ask(a, "blpop urgent low 0");
  for (const char* key : {"urgent", "low", "urgent"}) write_behind_its_back(key, *keys["model"].value);
  EXPECT_EQ(ask(a, ""), "*2 $6 urgent $3 job");
  ask(a, "del low\nblpop urgent low 0");
  watches.clear();  // their events are late
  write_behind_its_back("urgent", *keys["model"].value);
  ask(b, "rpush low job");
  EXPECT_EQ(ask(a, ""), "*2 $6 urgent $3 job");
}

TEST_F(RedisOnCp, AScriptThatPopsInALoopReadsAhead) {
  ask(a, "eval \"for i = 1, 900 do redis.call('rpush', 'q', ('x'):rep(1000)) end\" 1 q");
  requests.clear();
  EXPECT_EQ(ask(a, "eval \"for i = 1, 800 do redis.call('lpop', 'q') end\" 1 q\nllen q"), "$-1 :100");
  EXPECT_LT(requests.size(), 30U);
}

TEST_F(RedisOnCp, AWaiterWhosePopIsInDoubtIsToldSo) {
  ask(a, "blpop q 1");
  intercept = [&](const Request& request) {
    return request.op ? std::optional(refuse(request.id, Code::timeout, "no answer")) : std::nullopt;
  };
  EXPECT_THAT(ask(b, "rpush q job", command_budget), StartsWith("-UNKNOWN"));
  EXPECT_THAT(ask(a, ""), StartsWith("-UNKNOWN"));
}

TEST_F(RedisOnCp, ALoserClaimsThePartitionAndPublishesOnlyOnce) {
  intercept = [&](const Request& request) {
    if (request.op && published.empty()) write_behind_its_back("n", "7");
    return std::nullopt;
  };
  EXPECT_EQ(ask(a, "multi\nincr n\npublish c m\nexec"), "+OK +QUEUED +QUEUED *2 :8 :0");
  ASSERT_EQ(published.size(), 3U) << "the claim, the message, and the end of the claim";
  now.wall += seconds(1);
  gateway.on_publication(published[0], now);
  EXPECT_EQ(ask(b, "set k v"), "");
  EXPECT_EQ(ask(b, "", seconds(1)), "+OK") << "a claim expires";
}

TEST_F(RedisOnCp, AClaimFromAFarNodeOutlastsTheNextAttempt) {
  const Duration one_way = std::chrono::milliseconds(150);
  Claims at_leader;
  intercept = [&](const Request& request) {
    now.steady += one_way;
    for (const Publication& claim : std::exchange(published, {})) at_leader.receive(claim.message, now.steady);
    if (at_leader.free_at(request.partition, UINT64_MAX) <= now.steady) write_behind_its_back("n", "7");
    now.steady += one_way;
    return std::nullopt;
  };
  const Time begun = now.steady;
  EXPECT_EQ(ask(a, "incr n"), ":8");
  EXPECT_EQ(now.steady - begun, 8 * one_way) << "two attempts, each with a read and a txn";
}

// Three claims in a row are in vain, as they are behind the older claims of three other nodes.
TEST_F(RedisOnCp, ACommandThatSeemsToLoseToAGrpcWriterClaimsSeveralTimesMore) {
  const Time second_half = now.steady + command_budget / 2;
  Claims at_leader;
  int late_claims = 0;
  intercept = [&](const Request& request) {
    now.steady += std::chrono::milliseconds(10);
    for (const Publication& claim : std::exchange(published, {})) at_leader.receive(claim.message, now.steady);
    const bool is_claimed = at_leader.free_at(request.partition, UINT64_MAX) > now.steady;
    if (request.op && is_claimed && now.steady > second_half) ++late_claims;
    if (request.op && late_claims <= 3) write_behind_its_back("n", "7");
    return std::nullopt;
  };
  EXPECT_EQ(ask(a, "incr n", command_budget), ":8");
}

TEST_F(RedisOnCp, AStreamOfCommandsThatLoseToAGrpcWriterStarvesNoOtherKey) {
  const auto delay = std::chrono::milliseconds(10);
  const Time end = now.steady + 3 * command_budget;
  int steps = 0;
  int served = 0;
  send(a, "incr n\n");
  send(b, "incr other\n");
  intercept = [&](const Request& request) {
    now.steady += delay;
    if (request.op) write_behind_its_back("n", "7");
    if (now.steady > end) return std::nullopt;
    if (++steps % 6 == 0) send(open(), "incr n\n");
    if (const std::string reply = read(b); !reply.empty()) {
      EXPECT_EQ(reply, ":" + std::to_string(++served) + "\r\n");
      send(b, "incr other\n");
    }
    return std::nullopt;
  };
  run(4 * command_budget);
  EXPECT_GT(served, 150) << "a third of the 450 that fit without the losers";
  EXPECT_LT(published.size(), 50U) << "a few claims each second";
}

TEST_F(RedisOnCp, ABlockedPopGetsALaterElementUnlessItsClientHasGone) {
  EXPECT_EQ(ask(a, "blpop q 0.5", seconds(1)), "*-1");
  EXPECT_EQ(ask(a, "blpop q 0", seconds(5)), "");
  ask(b, "rpush q job");
  EXPECT_EQ(ask(a, "", seconds(1)), "*2 $1 q $3 job");
  ask(a, "blpop q 0");
  gateway.session(a).end_input();
  EXPECT_EQ(ask(b, "rpush q job", seconds(1)), ":1");
  EXPECT_EQ(ask(b, "llen q"), ":1");
}

std::string many_sets(const std::string& prefix, int count) {
  std::string lines;
  for (int i = 0; i < count; ++i) lines += "set " + prefix + std::to_string(i) + " first\n";
  return lines;
}

TEST_F(RedisOnCp, PlainWritesOvertakeADelayedTxnButNotThoseOfItsConnection) {
  EXPECT_EQ(ask(a, "set k v"), "+OK");
  intercept = [&](const Request& request) -> std::optional<Response> {
    if (request.op->sequence != 2 || request.op->retry) return std::nullopt;
    return refuse(request.id, Code::disconnected, "the leader has died");
  };
  send(a, "set a0 old\n");
  run();
  send(a, many_sets("a", 128));
  for (int client = 0; client < 4; ++client) send(open(), many_sets("b" + std::to_string(client), 32));
  run();
  EXPECT_EQ(keys["b331"].value, Bytes("first"));
  EXPECT_FALSE(keys["a0"].value);
  EXPECT_EQ(requests.back().op->floor, 2U) << "the delayed txn may still take effect";
  run(seconds(1));
  EXPECT_EQ(keys["a0"].value, Bytes("first"));
  EXPECT_EQ(requests.back().op->floor, requests.back().op->sequence);
}

}  // namespace
}  // namespace rift::redis
