#include "client/client.h"

#include <atomic>
#include <thread>

#include "base/limits.h"
#include "fake_node.h"

namespace rift {
namespace {

TEST(Client, PutsGetsDeletesAndComparesAndSets) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  const Answer put = client->put("bank", "k", "one");
  EXPECT_EQ(put.outcome, Outcome::done);
  EXPECT_EQ(put.receipt.served_by, NodeId(1));
  EXPECT_EQ(put.receipt.acknowledged_by, (std::vector{NodeId(1), NodeId(2)}));
  EXPECT_EQ(put.version.modify_revision, Revision(1));
  ASSERT_TRUE(put.op.has_value());

  const Answer got = client->get("bank", "k", {.level = Level::majority});
  EXPECT_TRUE(got.found);
  EXPECT_EQ(got.value, Bytes("one"));
  EXPECT_FALSE(got.op.has_value());

  const Answer failed = client->cas("bank", "k", {.kind = Condition::Kind::value, .value = "two"}, "three");
  EXPECT_EQ(failed.code, Code::condition_failed);
  EXPECT_EQ(failed.outcome, Outcome::not_done);
  EXPECT_EQ(failed.value, Bytes("one"));
  EXPECT_TRUE(
      client->cas("bank", "k", {.kind = Condition::Kind::version, .version = 1, .value = {}}, "three").is_done());
  EXPECT_TRUE(client->del("bank", "k").is_done());
  const Answer absent = client->get("bank", "k");
  EXPECT_TRUE(absent.is_done());
  EXPECT_FALSE(absent.found);
  EXPECT_TRUE(client->cas("bank", "k", {.kind = Condition::Kind::absent, .value = {}}, "four").is_done());
}

TEST(Client, TheRequestArrivesAsItWasAsked) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  EXPECT_TRUE(client->get("carts", "k", {.level = Level::all, .deadline = seconds(2), .write_back = false}).is_done());
  const auto seen = cluster.front().seen();
  ASSERT_EQ(seen.size(), 1U);
  EXPECT_EQ(seen[0].keyspace, "carts");
  EXPECT_EQ(seen[0].verb, Verb::get);
  EXPECT_EQ(seen[0].level, Level::all);
  EXPECT_FALSE(seen[0].write_back);
  EXPECT_EQ(seen[0].epoch, MapEpoch(3));
  EXPECT_LE(seen[0].budget, seconds(2));
  EXPECT_GT(seen[0].budget, milliseconds(1500));
}

TEST(Client, ManyThreadsShareOneClient) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  std::atomic<int> done = 0;
  std::vector<std::thread> threads;
  for (int t = 0; t < 8; ++t) {
    threads.emplace_back([&, t] {
      for (int i = 0; i < 100; ++i) {
        const std::string key = std::to_string(t) + "/" + std::to_string(i);
        if (client->put("bank", key, key).is_done() && client->get("bank", key).value == Bytes(key)) ++done;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(done, 800);
}

TEST(Client, T48EachPairOfABatchHasAnOutcomeOfItsOwn) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  AdminClient admin(cluster.address());
  ASSERT_TRUE(admin.create_keyspace({.name = "wide", .mode = Mode::ap, .partitions = 4}).has_value());
  std::vector<std::pair<std::string, std::string>> pairs;
  for (int i = 0; i < 600; ++i) pairs.emplace_back("k" + std::to_string(i), "v");
  cluster.front().set_script([](const Request& request) -> std::optional<Response> {
    if (request.key == Bytes("k7")) return refuse(request.id, Code::level_missed, "one of two");
    if (request.key == Bytes("k300")) return refuse(request.id, Code::invalid, "never");
    return refuse(request.id, Code::ok, "");
  });
  std::size_t told = 0;
  const auto answers = client->put_all("wide", pairs, {}, [&](std::size_t ended) {
    EXPECT_GT(ended, told);
    told = ended;
  });
  ASSERT_EQ(answers.size(), pairs.size());
  EXPECT_EQ(told, pairs.size());
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const Outcome expected = i == 7 ? Outcome::unknown : i == 300 ? Outcome::not_done : Outcome::done;
    EXPECT_EQ(answers[i].outcome, expected) << i;
  }
  EXPECT_EQ(cluster.front().seen().size(), pairs.size()) << "none was sent twice";
  EXPECT_TRUE(client->put_all("wide", {}).empty());
}

TEST(Client, T48ABatchOfLargeValuesIsSentInSteps) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  cluster.front().set_script([](const Request& request) { return refuse(request.id, Code::ok, ""); });
  const std::size_t most = Client::put_all_bytes_in_flight / limits::mebi;
  std::vector<std::pair<std::string, std::string>> pairs;
  for (std::size_t i = 0; i < 2 * most + 1; ++i)
    pairs.emplace_back("k" + std::to_string(i), std::string(limits::mebi - 8, 'v'));
  std::size_t told = 0;
  const auto answers = client->put_all("bank", pairs, {}, [&](std::size_t ended) {
    EXPECT_LE(cluster.front().seen().size(), ended + most);
    told = ended;
  });
  EXPECT_EQ(told, pairs.size());
  EXPECT_TRUE(std::all_of(answers.begin(), answers.end(), [](const Answer& answer) { return answer.is_done(); }));
}

TEST(Client, SubmittedOperationsTravelInBatches) {
  FakeCluster cluster;
  const auto client = cluster.connect({.endpoints = {}, .exactly_once = false});
  constexpr int count = 5000;
  std::atomic<int> done = 0;
  std::promise<void> all;
  for (int i = 0; i < count; ++i) {
    client->submit({.keyspace = "bank", .verb = Verb::put, .key = Bytes(std::to_string(i)), .value = "v"},
                   [&](const Answer& reply) {
                     EXPECT_TRUE(reply.is_done()) << reply.why;
                     if (++done == count) all.set_value();
                   });
  }
  ASSERT_EQ(all.get_future().wait_for(seconds(20)), std::future_status::ready);
  EXPECT_LT(cluster.front().batches().size(), count / 2);
}

TEST(Client, ACallbackMaySubmit) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  std::promise<Bytes> value;
  client->submit({.keyspace = "bank", .verb = Verb::put, .key = "k", .value = "v"}, [&](const Answer&) {
    client->submit({.keyspace = "bank", .verb = Verb::get, .key = "k"},
                   [&](const Answer& reply) { value.set_value(reply.value); });
  });
  EXPECT_EQ(value.get_future().get(), Bytes("v"));
}

// One message brings a hundred answers, and the callback of each submits another write. The first
// of these must leave before the last callback has run.
TEST(Client, WhatCallbacksSubmitDoesNotWaitForAllOfThem) {
  FakeCluster cluster;
  const auto client = cluster.connect({.endpoints = {}, .exactly_once = false});
  constexpr int count = 100;
  std::atomic<int> done = 0;
  std::promise<void> all;
  const auto put = [&](Client::Callback then) {
    client->submit({.keyspace = "bank", .verb = Verb::put, .key = "k", .value = "v"}, std::move(then));
  };
  put([&](const Answer&) {
    for (int i = 0; i < count; ++i) {
      put([&](const Answer&) {
        put([&](const Answer& reply) {
          EXPECT_TRUE(reply.is_done()) << reply.why;
          if (++done == count) all.set_value();
        });
      });
    }
  });
  ASSERT_EQ(all.get_future().wait_for(seconds(20)), std::future_status::ready);
  const auto sizes = cluster.front().batches();
  ASSERT_GE(sizes.size(), 3u);
  EXPECT_EQ(sizes[1], std::size_t{count});
  EXPECT_LT(sizes[2], std::size_t{count});
}

// Each submit() of this callback is refused at once. The client must still take what another thread
// submits in the meantime.
TEST(Client, ACallbackThatSubmitsAfterEachRefusalDoesNotKeepOthersWaiting) {
  const caller::Operation without_key{.keyspace = "bank", .verb = Verb::get};
  constexpr int refusals_max = 1000;
  int refusals = 0;
  bool is_other_answered = false;
  std::promise<void> end;
  FakeCluster cluster;
  const auto client = cluster.connect();
  const auto submit_other = [&] { client->submit(without_key, [&](const Answer&) { is_other_answered = true; }); };
  const Client::Callback submit_again = [&](const Answer&) {
    if (++refusals == 1) std::thread(submit_other).join();
    if (is_other_answered || refusals == refusals_max) return end.set_value();
    client->submit(without_key, submit_again);
  };
  client->submit(without_key, submit_again);
  end.get_future().wait();
  EXPECT_LT(refusals, refusals_max);
}

TEST(Client, TheLargestLegalRequestsPass) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  const std::string key(limits::key_bytes_max, 'k');
  const std::string value(limits::value_bytes_max, 'v');
  EXPECT_TRUE(client->put("bank", key, value).is_done());
  EXPECT_EQ(client->get("bank", key).value.view(), value);
  const std::string half(limits::value_bytes_max / 2, 'h');
  ASSERT_TRUE(client->put("bank", key, half).is_done());
  EXPECT_TRUE(client->cas("bank", key, {.kind = Condition::Kind::value, .value = Bytes(half)}, half).is_done());
  EXPECT_EQ(client->put("bank", key, value + "x").code, Code::too_large);
  EXPECT_EQ(client->put("bank", "", "x").code, Code::invalid);
}

TEST(Client, MoreThanAConnectionMayHoldWaitsItsTurn) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  ASSERT_TRUE(client->put("bank", "first", "v").is_done());
  std::atomic<int> left = 32;
  std::promise<void> all;
  for (int i = 0; i < 32; ++i) {
    client->submit({.keyspace = "bank",
                    .verb = Verb::put,
                    .key = Bytes(std::to_string(i)),
                    .value = Bytes(std::string(limits::value_bytes_max, 'v'))},
                   [&](const Answer& reply) {
                     EXPECT_TRUE(reply.is_done()) << reply.why;
                     EXPECT_EQ(reply.attempts, 1U);
                     if (--left == 0) all.set_value();
                   });
  }
  EXPECT_EQ(all.get_future().wait_for(seconds(20)), std::future_status::ready);
}

TEST(Client, ATimeLimitMayBeWithoutEnd) {
  FakeCluster cluster;
  const auto client = cluster.connect({.endpoints = {},
                                       .deadline = Duration::max(),
                                       .connect_deadline = Duration::max(),
                                       .attempt_timeout = Duration::max()});
  AdminClient admin(cluster.address(), Duration::max());
  EXPECT_TRUE(admin.wait_until_reachable(Duration::max()).has_value());
  // The client does not know this keyspace, so it fetches the map within the limit.
  ASSERT_TRUE(admin.create_keyspace({.name = "later", .mode = Mode::cp, .partitions = 1}).has_value());
  EXPECT_TRUE(client->multi_get("later", {"a"}, {.deadline = Duration::max()}).is_done());
  EXPECT_TRUE(client->put("bank", "k", "v", {.deadline = Duration::max()}).is_done());
}

TEST(Client, WhatWasSeenOfAnApKeyTravelsWithTheNextCalls) {
  FakeCluster cluster;
  const Version told{.hlc = 77, .dot_node = NodeId(1), .dot_incarnation = 2, .dot_sequence = 3};
  cluster.front().set_script([&](const Request& request) -> std::optional<Response> {
    Response response = refuse(request.id, Code::ok, "");
    response.version = told;
    return response;
  });
  const auto named = cluster.connect();
  ASSERT_TRUE(named->get("carts", "k", {.seen = told, .mints_token = true}).is_done());
  const auto session = cluster.connect({.endpoints = {}, .read_own = true});
  EXPECT_EQ(session->put("carts", "k", "v").version, told);
  ASSERT_TRUE(session->get("carts", "k").is_done());
  ASSERT_TRUE(session->get("carts", "k", {.read_own = false}).is_done());
  const auto seen = cluster.front().seen();
  ASSERT_EQ(seen.size(), 4U);
  EXPECT_EQ(seen[0].seen, told);
  EXPECT_TRUE(seen[0].mints_token);
  EXPECT_EQ(seen[1].seen, Version());
  EXPECT_EQ(seen[2].seen, told);
  EXPECT_TRUE(seen[2].mints_token);
  EXPECT_EQ(seen[3].seen, Version());
}

TEST(Client, DestructionEndsOpenOperationsAndIsBounded) {
  FakeCluster cluster;
  auto client = cluster.connect();
  cluster.front().set_script([](const Request&) -> std::optional<Response> { return std::nullopt; });
  std::atomic<int> ended = 0;
  for (int i = 0; i < 100; ++i) {
    client->submit(
        {.keyspace = "carts", .verb = Verb::put, .key = "k", .value = "v", .deadline = std::chrono::seconds(60)},
        [&](const Answer&) { ++ended; });
  }
  const auto begin = std::chrono::steady_clock::now();
  client.reset();
  EXPECT_EQ(ended, 100);
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(30))
      << "it does not wait for their deadlines";
}

TEST(Client, DestructionAnswersWhatCallbacksSubmitMeanwhile) {
  FakeCluster cluster;
  auto client = cluster.connect();
  cluster.front().set_script([](const Request&) -> std::optional<Response> { return std::nullopt; });
  const caller::Operation put{.keyspace = "bank", .verb = Verb::put, .key = "k", .value = "v"};
  int ended = 0;
  int refused = 0;
  for (int i = 0; i < 100; ++i) {
    client->submit(put, [&, again = client.get()](const Answer&) {
      ++ended;
      again->submit(put, [&](const Answer& answer) {
        if (answer.code == Code::not_ready && answer.outcome == Outcome::not_done) ++refused;
      });
    });
  }
  client.reset();
  EXPECT_EQ(ended, 100);
  EXPECT_EQ(refused, 100);
}

TEST(Client, AResolveDuringDestructionLeavesTheOperationUnknown) {
  FakeCluster cluster;
  auto client = cluster.connect();
  cluster.front().set_script([](const Request&) -> std::optional<Response> { return std::nullopt; });
  std::optional<Answer> resolved;
  client->submit({.keyspace = "bank", .verb = Verb::put, .key = "k", .value = "v"},
                 [&, again = client.get()](const Answer& put) {
                   again->submit({.keyspace = "bank", .verb = Verb::resolve, .key = "k", .about = put.op},
                                 [&](const Answer& answer) { resolved = answer; });
                 });
  client.reset();
  ASSERT_TRUE(resolved.has_value());
  EXPECT_EQ(resolved->code, Code::not_ready);
  EXPECT_EQ(resolved->outcome, Outcome::unknown);
}

TEST(Client, DestructionLetsGoOfWhoeverSubmitsOnEveryAnswer) {
  FakeCluster cluster;
  auto client = cluster.connect();
  cluster.front().set_script([](const Request&) -> std::optional<Response> { return std::nullopt; });
  std::vector<Code> answers;
  const auto guard = std::make_shared<int>();
  std::function<void()> submit = [&, again = client.get()] {
    again->submit({.keyspace = "bank", .verb = Verb::put, .key = "k", .value = "v"}, [&, guard](const Answer& answer) {
      answers.push_back(answer.code);
      submit();
    });
  };
  submit();
  client.reset();
  std::vector<Code> expected(9, Code::not_ready);
  expected.front() = answers.empty() ? Code::ok : answers.front();
  EXPECT_EQ(answers, expected);
  EXPECT_EQ(guard.use_count(), 1) << "the last callback is gone, too";
}

}  // namespace
}  // namespace rift
