// What a Redis client may conclude from each answer, and the proxies that carry its bytes.
#include <future>

#include <gtest/gtest.h>

#include "chaos/live/network.h"
#include "chaos/live/redis_store.h"
#include "tests/unit/chaos_live/sockets.h"

namespace rift::chaos::live {
namespace {

using Kind = RedisReply::Kind;

TEST(RedisReplies, OnlyKnownRefusalsAreNotDone) {
  const auto outcome = [](const char* error) {
    return response_to(Verb::put, {.kind = Kind::error, .text = error}).outcome;
  };
  for (const char* error : {"REFUSED no majority", "UNSUPPORTED SET"})
    EXPECT_EQ(outcome(error), Outcome::not_done) << error;
  for (const char* error : {"UNKNOWN no answer", "ERR something"}) EXPECT_EQ(outcome(error), Outcome::unknown) << error;
}

TEST(RedisReplies, NullIsATakenLockAndAnAbsentKey) {
  EXPECT_EQ(response_to(Verb::lock, {}).code, Code::condition_failed);
  EXPECT_EQ(response_to(Verb::lock, {.kind = Kind::text, .text = "OK"}).outcome, Outcome::done);
  EXPECT_EQ(response_to(Verb::get, {}).outcome, Outcome::done);
  EXPECT_FALSE(response_to(Verb::get, {}).found);
}

struct RedisClient : testing::Test {
  RedisClient() { calls = MUST(RedisCalls::create()); }
  std::future<Result<RedisReplies>> get(Duration timeout = std::chrono::seconds(5)) {
    const auto promise = std::make_shared<std::promise<Result<RedisReplies>>>();
    auto future = promise->get_future();
    calls->send({.address = server.address(), .commands = {{"GET"}}, .timeout = timeout},
                [promise](Result<RedisReplies> replies) { promise->set_value(std::move(replies)); });
    return future;
  }
  const std::string ping = "*1\r\n$4\r\nPING\r\n", command = "*1\r\n$3\r\nGET\r\n";
  test::Listener server;
  std::unique_ptr<RedisCalls> calls;
};

TEST_F(RedisClient, SendsNothingBeforeItsGreetingIsAnswered) {
  EXPECT_EQ(get(std::chrono::milliseconds(20)).get().error().code, Code::unreachable);
  EXPECT_EQ(server.accept().receive(100).find("GET"), std::string::npos);
}

TEST_F(RedisClient, KeepsItsConnectionAndKnowsNothingWhenThatBreaks) {
  auto first = get();
  test::Socket socket = server.accept();
  ASSERT_EQ(socket.receive(ping.size()), ping);
  socket.send("+PONG\r\n");
  ASSERT_EQ(socket.receive(command.size()), command);
  socket.send("$3\r\ntea\r\n");
  EXPECT_EQ(MUST(first.get()).front().text, "tea");
  auto second = get();
  ASSERT_EQ(socket.receive(command.size()), command);
  socket.close();
  EXPECT_EQ(outcome_of(second.get().error().code), Outcome::unknown);
}

// A replica dials its primary, and the primary's writes come back on that connection.
TEST(ProxiesBeside, AreHeldByAOneWayCutTowardsTheDiallingSide) {
  test::Listener server;
  Network network(MUST(LinkNet::create()));
  const NodeId primary(1), replica(2);
  MUST(network.add_link({primary, replica}, server.address()));
  MUST(network.add_link({replica, primary}, server.address()));
  test::Socket dialled = test::dial(MUST(network.add_beside({replica, primary}, server.address())));
  test::Socket accepted = server.accept();
  accepted.send("a");
  ASSERT_EQ(dialled.receive(1), "a");
  MUST(network.cut({{primary}, {replica}}, CutKind::one_way));
  accepted.send("b");
  dialled.send("c");
  EXPECT_EQ(accepted.receive(1), "c");
  EXPECT_TRUE(dialled.is_silent());
  MUST(network.heal(""));
  EXPECT_TRUE(dialled.ends_with_reset());
}

}  // namespace
}  // namespace rift::chaos::live
