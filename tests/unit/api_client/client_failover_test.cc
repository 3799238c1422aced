// The client when nodes fail, stop or redirect it.
#include "client/client.h"

#include <grpcpp/support/status.h>

#include <atomic>

#include "api/errors.h"
#include "client/admin.h"
#include "client/errors.h"
#include "fake_node.h"
#include "tests/unit/chaos_live/sockets.h"

namespace rift {
namespace {

TEST(Client, FollowsTheLeaderHint) {
  FakeCluster cluster(3);
  const auto refuse_with_hint = [](const Request& request) -> std::optional<Response> {
    Response response = refuse(request.id, Code::not_leader, "n3 leads");
    response.receipt.leader = NodeId(3);
    return response;
  };
  cluster.front(1).set_script(refuse_with_hint);
  cluster.front(2).set_script(refuse_with_hint);
  const auto client = cluster.connect();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(client->put("bank", "k", "v").receipt.served_by, NodeId(3));
  EXPECT_LE(cluster.front(1).seen().size() + cluster.front(2).seen().size(), 1U);
}

TEST(Client, APinnedClientStays) {
  FakeCluster cluster(3);
  cluster.front(2).set_script([](const Request& request) -> std::optional<Response> {
    return refuse(request.id, Code::no_leader, "n2 reaches 1 of 3 voters");
  });
  const auto client = cluster.connect({.endpoints = {}, .pin = cluster.address(2), .deadline = milliseconds(300)});
  const Answer reply = client->put("bank", "k", "v");
  EXPECT_EQ(reply.code, Code::no_leader);
  EXPECT_EQ(reply.outcome, Outcome::not_done);
  EXPECT_GT(reply.attempts, 2U);
  EXPECT_TRUE(cluster.front(1).seen().empty());
  EXPECT_TRUE(cluster.front(3).seen().empty());
}

// A node without a cluster may have taken over the address of a node that has left.
TEST(Client, ANodeThatBelongsToNoClusterIsSentNothing) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  ASSERT_TRUE(client->put("bank", "k", "v").is_done());
  const std::uint16_t port = cluster.port();
  cluster.stop(1);
  cluster.admin().set_catalog({});
  cluster.start(1, port);
  const Answer answer = client->put("bank", "k", "w", {.deadline = seconds(1)});
  EXPECT_EQ(answer.outcome, Outcome::not_done) << answer.why;
  EXPECT_EQ(cluster.front().seen().size(), 1U);
  EXPECT_EQ(client->catalog()->cluster, (ClusterId{1, 2}));
}

TEST(Client, ACpWriteCutOffMidWayIsSentAgainUnderTheSameOpId) {
  FakeCluster cluster;
  const auto client = cluster.connect({.endpoints = {}, .deadline = seconds(20)});
  ASSERT_TRUE(client->put("bank", "warm", "v").is_done());
  std::promise<void> arrived;
  cluster.front().set_script([&](const Request&) -> std::optional<Response> {
    arrived.set_value();
    return std::nullopt;
  });
  std::promise<Answer> end;
  client->submit({.keyspace = "bank", .verb = Verb::put, .key = "k", .value = "v"},
                 [&](Answer reply) { end.set_value(std::move(reply)); });
  arrived.get_future().wait();
  const std::uint16_t port = cluster.port();
  cluster.front().set_script({});
  cluster.stop(1);
  cluster.start(1, port);
  const Answer reply = end.get_future().get();
  EXPECT_TRUE(reply.is_done()) << reply.why;
  const auto seen = cluster.front().seen();
  ASSERT_EQ(seen.size(), 3U);
  EXPECT_EQ(seen[1].op->sequence, seen[2].op->sequence);
  EXPECT_EQ(seen[1].op->client, seen[2].op->client);
  EXPECT_FALSE(seen[1].op->retry);
  EXPECT_TRUE(seen[2].op->retry);
}

TEST(Client, AnApWriteCutOffMidWayIsUnknownAndNotSentAgain) {
  FakeCluster cluster(3);
  std::promise<NodeId> arrived;
  for (std::uint32_t n = 1; n <= 3; ++n) {
    cluster.front(n).set_script([&arrived, n](const Request&) -> std::optional<Response> {
      arrived.set_value(NodeId(n));
      return std::nullopt;
    });
  }
  const auto client = cluster.connect();
  std::promise<Answer> end;
  client->submit({.keyspace = "carts", .verb = Verb::put, .key = "k", .value = "v"},
                 [&](Answer reply) { end.set_value(std::move(reply)); });
  const NodeId first = arrived.get_future().get();
  cluster.stop(first.value());
  const Answer reply = end.get_future().get();
  EXPECT_EQ(reply.code, Code::disconnected);
  EXPECT_EQ(reply.outcome, Outcome::unknown);
  EXPECT_EQ(cluster.front(1).seen().size() + cluster.front(2).seen().size() + cluster.front(3).seen().size(), 1U);
}

// These writes must not be sent twice, so each one that the stop interrupts would end as unknown.
TEST(Client, AnOrderlyStopLeavesNoWriteInDoubt) {
  FakeCluster cluster(3);
  const auto client = cluster.connect({.endpoints = {cluster.address(1), cluster.address(2), cluster.address(3)}});
  std::atomic<bool> is_running{true};
  std::atomic<std::uint64_t> open{0};
  std::atomic<std::uint64_t> done{0};
  std::atomic<std::uint64_t> doubtful{0};
  std::promise<std::string> doubt;
  std::function<void()> submit = [&] {
    ++open;
    client->submit({.keyspace = "carts", .verb = Verb::put, .key = "k", .value = "v"}, [&](const Answer& answer) {
      if (answer.is_done()) {
        ++done;
      } else if (doubtful++ == 0) {
        doubt.set_value(std::string(to_string(answer.code)) + ": " + answer.why);
      }
      if (is_running) submit();
      --open;
    });
  };
  for (int i = 0; i < 64; ++i) submit();
  const auto wait_for_more = [&] {
    for (const std::uint64_t enough = done + 300; done < enough && doubtful == 0;) {
    }
  };
  for (std::uint32_t round = 0; round < 12; ++round) {
    wait_for_more();
    const std::uint32_t n = 1 + round % 3;
    const std::uint16_t port = cluster.port(n);
    cluster.stop(n);
    wait_for_more();
    cluster.start(n, port);
  }
  is_running = false;
  while (open > 0) {
  }
  EXPECT_EQ(doubtful, 0U) << doubt.get_future().get();
}

TEST(Client, AnApWriteGoesRoundADeadNode) {
  FakeCluster cluster(3);
  const auto client = cluster.connect(
      {.endpoints = {cluster.address(1), cluster.address(2), cluster.address(3)}, .prefers_one_node = false});
  const NodeId dead = client->catalog()->find("carts")->partitions[0].owners[0];
  cluster.stop(dead.value());
  const Answer reply = client->put("carts", "k", "v");
  EXPECT_TRUE(reply.is_done()) << reply.why;
  EXPECT_NE(reply.receipt.served_by, dead);
}

TEST(Client, WhatNeverLeftIsNotDone) {
  FakeCluster cluster;
  const auto client = cluster.connect({.endpoints = {}, .deadline = milliseconds(400)});
  cluster.stop(1);
  for (const char* keyspace : {"bank", "carts"}) {
    const Answer reply = client->put(keyspace, "k", "v");
    EXPECT_EQ(reply.outcome, Outcome::not_done) << reply.why;
    EXPECT_EQ(reply.code, Code::unreachable);
  }
}

TEST(Client, AnUnknownWriteIsResolved) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  ASSERT_TRUE(client->put("bank", "warm", "v").is_done());
  cluster.front().set_script([](const Request&) -> std::optional<Response> { return std::nullopt; });
  const Answer unknown = client->put("bank", "k", "v", {.deadline = milliseconds(150)});
  EXPECT_EQ(unknown.outcome, Outcome::unknown);
  ASSERT_TRUE(unknown.op.has_value());
  cluster.front().set_script({});
  const Answer resolved = client->resolve("bank", "k", *unknown.op);
  EXPECT_EQ(resolved.code, Code::refused);
  EXPECT_EQ(resolved.outcome, Outcome::not_done);
}

TEST(Client, ConnectingToNobodyFailsInTime) {
  const auto begin = std::chrono::steady_clock::now();
  const auto client = Client::connect({.endpoints = {"127.0.0.1:1"}, .connect_deadline = milliseconds(300)});
  ASSERT_FALSE(client.has_value());
  EXPECT_EQ(client.error().code, Code::unreachable);
  EXPECT_LT(std::chrono::steady_clock::now() - begin, seconds(3));
  EXPECT_EQ(Client::connect({.endpoints = {}}).error().code, Code::invalid);
}

// Like a stopped process: the kernel accepts the connection, but nobody answers.
TEST(Client, ConnectingToASilentNodeLeavesNothingInDoubt) {
  const chaos::live::test::Listener silent;
  const auto client = Client::connect({.endpoints = {silent.address()}, .connect_deadline = milliseconds(1500)});
  ASSERT_FALSE(client.has_value());
  EXPECT_EQ(client.error().code, Code::unreachable) << client.error().detail;
}

// The error must report what the node that answers says, whichever endpoint was tried last.
TEST(Client, ConnectingTellsWhatTheNodeThatAnswersSays) {
  FakeCluster cluster;
  cluster.admin().set_catalog({});
  for (const int limit : {300, 350, 400}) {
    const auto client =
        Client::connect({.endpoints = {cluster.address(), "127.0.0.1:1"}, .connect_deadline = milliseconds(limit)});
    ASSERT_FALSE(client.has_value());
    EXPECT_EQ(client.error().code, Code::not_ready) << client.error().detail;
  }
}

TEST(Client, KnowsWhatNeverLeftFromWhatMayHave) {
  for (const char* text : {"failed to connect to all addresses", "Socket closed", "other words"}) {
    EXPECT_EQ(client::to_error({grpc::StatusCode::UNAVAILABLE, text}).code, Code::disconnected);
    EXPECT_EQ(client::to_read_error({grpc::StatusCode::UNAVAILABLE, text}).code, Code::unreachable);
  }
  const std::string closed = FakeCluster().address();
  EXPECT_EQ(AdminClient(closed).drop_keyspace("bank").error().code, Code::unreachable);
}

// These refusals prove that the call had no effect, and must mean the same on both sides.
TEST(Client, ReadsTheCodeInAStatusOfTheServer) {
  for (const Code code : {Code::clock_skewed, Code::token_not_met, Code::compacted})
    EXPECT_EQ(client::to_error(api::to_status(Error{code, "why"})).code, code) << to_string(code);
}

}  // namespace
}  // namespace rift
