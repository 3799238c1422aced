// The public SDK and the client beneath it where programs misuse them: answers without a result,
// waits in callbacks, and clients that end in their own callback. Also callbacks, futures and Asio.
#include <gmock/gmock.h>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>

#include "fake_node.h"
#include "riftkv/asio.h"

namespace rift {
namespace {

using testing::HasSubstr;

template <class Ask>
riftkv::Code failure_of(const Ask& ask) {
  try {
    ask();
  } catch (const riftkv::Failure& failure) {
    return failure.error().code;
  }
  return riftkv::Code::ok;
}

template <class T>
T within_a_minute(std::promise<T>& promise) {
  std::future<T> future = promise.get_future();
  ASSERT(future.wait_for(seconds(60)) == std::future_status::ready);
  return future.get();
}

class Sdk : public testing::Test {
 protected:
  riftkv::Keyspace keyspace(const std::string& name) {
    return riftkv::Client::connect(cluster_.address())->keyspace(name);
  }
  FakeCluster cluster_;
};

TEST_F(Sdk, WhatAnAnswerDoesNotHaveCannotBeRead) {
  const auto none = keyspace("none");
  const auto many = none.multi_get({"a", "b"});
  EXPECT_EQ(many.code(), riftkv::Code::unknown_keyspace);
  EXPECT_EQ(failure_of([&] { return many->size(); }), riftkv::Code::unknown_keyspace);
  EXPECT_EQ(failure_of([&] { return none.scan("").begin(); }), riftkv::Code::unknown_keyspace);
  const riftkv::Item absent = *keyspace("bank").get("a");
  EXPECT_EQ(failure_of([&] { return absent.value(); }), riftkv::Code::no_value);
  EXPECT_EQ(absent.value_or("-"), "-");
  EXPECT_EQ(absent.number(), 0);
  EXPECT_TRUE(cluster_.connect()->multi_get("none", {"a"}).results->items.empty()) << "the earlier SDK";
}

TEST_F(Sdk, HasTheCodesOfTheNodes) {
  EXPECT_EQ(to_string(riftkv::Code::condition_failed), "condition_failed");
  EXPECT_EQ(to_string(riftkv::Code::token_not_met), "token_not_met");
  EXPECT_EQ(to_string(riftkv::Code::dedup_expired), "dedup_expired");
  EXPECT_EQ(to_string(riftkv::Code::disconnected), "disconnected");
  EXPECT_EQ(to_string(riftkv::Code::in_callback), "in_callback");
}

TEST_F(Sdk, AnEndpointWithoutAPortIsRefusedAtOnce) {
  const auto connected = riftkv::Client::connect({.endpoints = {"127.0.0.1"}, .deadline = std::chrono::hours(1)});
  EXPECT_EQ(connected.code(), riftkv::Code::invalid);
  EXPECT_THAT(connected.error().why, testing::AllOf(HasSubstr("'127.0.0.1'"), HasSubstr("host:port")));
  EXPECT_EQ(Client::connect({.endpoints = {"127.0.0.1"}, .connect_deadline = std::chrono::hours(1)}).error().code,
            Code::invalid);
}

TEST_F(Sdk, ErrorsNameTheEndpoint) {
  const auto bank = keyspace("bank");
  const std::string address = cluster_.address();
  cluster_.stop(1);
  EXPECT_THAT(bank.get("a", {.deadline = seconds(1)}).error().why, HasSubstr(address + ": "));
  const auto connected = riftkv::Client::connect({.endpoints = {address}, .deadline = seconds(2)});
  EXPECT_EQ(connected.code(), riftkv::Code::unreachable);
  EXPECT_THAT(connected.error().why, HasSubstr(address + ": no connection: nothing listens on this port"));
}

TEST_F(Sdk, AnEmptyPrefixDeletesNothing) {
  EXPECT_EQ(keyspace("bank").del_range(riftkv::Range::prefix("")).code(), riftkv::Code::invalid);
  EXPECT_TRUE(cluster_.front().seen().empty());
}

TEST_F(Sdk, ACallThatWouldWaitInACallbackIsRefusedByName) {
  const auto bank = keyspace("bank");
  std::promise<std::vector<riftkv::Code>> codes;
  bank.async_get("a").then([&](const riftkv::Answer<riftkv::Item>&) {
    codes.set_value({bank.get("a").code(), bank.put("a", "1").code(), bank.multi_get({"a"}).code(),
                     bank.scan("").next_page().code(), bank.lock("l").code(), bank.txn().del("a").commit().code()});
  });
  EXPECT_THAT(within_a_minute(codes), testing::Each(riftkv::Code::in_callback));
}

TEST_F(Sdk, TheEarlierSdkRefusesSuchACallToo) {
  const auto client = cluster_.connect();
  auto watch = client->watch({.keyspace = "bank"}, {});
  std::promise<std::vector<Answer>> answers;
  client->submit({.keyspace = "bank", .key = "a"}, [&](const Answer&) {
    watch.reset();
    answers.set_value({client->get("bank", "a"), client->multi_get("bank", {"a"}), client->del_range("bank", "a", "b"),
                       client->put_all("bank", {{"a", "1"}}).at(0)});
  });
  for (const Answer& answer : within_a_minute(answers)) {
    EXPECT_EQ(answer.outcome, Outcome::not_done);
    EXPECT_THAT(answer.why, HasSubstr("in_callback"));
  }
}

TEST_F(Sdk, AClientEndsWhenItsLastReferenceDiesInItsOwnCallback) {
  const std::size_t sinks = cluster_.front().sinks();
  auto last = std::make_shared<std::optional<riftkv::Keyspace>>(keyspace("bank"));
  std::promise<void> may_end;
  std::promise<bool> has_ended;
  (*last)->async_put("a", "1").then([&, last](const riftkv::Answer<riftkv::Version>& answer) {
    may_end.get_future().wait();
    last->reset();
    has_ended.set_value(answer.is_done());
  });
  may_end.set_value();
  EXPECT_TRUE(within_a_minute(has_ended));
  for (int i = 0; i < 6000 && cluster_.front().sinks() > sinks; ++i) std::this_thread::sleep_for(milliseconds(10));
  EXPECT_EQ(cluster_.front().sinks(), sinks) << "its stream is closed";
}

TEST_F(Sdk, ALoadGetsItsAnswerWhenTheClientGoesAway) {
  const riftkv::Pairs pairs(20'000, {"k", "v"});
  auto future = keyspace("bank").async_put_all(pairs).future();
  const auto answer = future.get();
  EXPECT_FALSE(answer.is_done());
  EXPECT_EQ(answer.error().unwritten.back().index, pairs.size() - 1);
}

TEST_F(Sdk, ALoadEndsOnceIfItsProgressEndsTheClient) {
  const std::size_t sinks = cluster_.front().sinks();
  const auto last = std::make_shared<std::optional<riftkv::Keyspace>>(keyspace("bank"));
  std::promise<void> may_end;
  const std::shared_future<void> is_begun = may_end.get_future();
  const auto end_client = [last, is_begun](std::size_t ended) {
    is_begun.wait();
    if (ended == 1) last->reset();
  };
  auto future = (*last)->async_put_all(riftkv::Pairs(1000, {"k", "v"}), {}, end_client).future();
  may_end.set_value();
  EXPECT_FALSE(future.get().is_done());
  for (int i = 0; i < 6000 && cluster_.front().sinks() > sinks; ++i) std::this_thread::sleep_for(milliseconds(10));
  EXPECT_EQ(cluster_.front().sinks(), sinks) << "the stream has ended";
}

TEST_F(Sdk, AWriteStaysUnknownIfItsResolveIsRefused) {
  const auto bank = keyspace("bank");
  for (const char* id : {"", "order-1"}) {
    cluster_.front().set_script([](const Request& request) { return refuse(request.id, Code::timeout, "lost"); });
    const auto unknown = bank.put("a", "1", {.retry = riftkv::Retry{.attempts_max = 1}, .request_id = id});
    std::promise<riftkv::Answer<riftkv::Version>> in_callback;
    bank.async_del_range(riftkv::Range::prefix("")).then([&](const auto&) {
      in_callback.set_value(unknown.resolve());
    });
    const auto refused = within_a_minute(in_callback);
    EXPECT_EQ(refused.code(), riftkv::Code::in_callback);
    EXPECT_TRUE(refused.is_unknown());
    cluster_.front().set_script([](const Request& request) { return refuse(request.id, Code::no_leader, "none"); });
    const auto unanswered = refused.resolve(milliseconds(100));
    EXPECT_TRUE(unanswered.is_unknown());
    cluster_.front().set_script([](const Request& request) { return refuse(request.id, Code::ok, ""); });
    EXPECT_TRUE(unanswered.resolve().is_done()) << id;
  }
}

TEST_F(Sdk, ACallNeedsNoCallback) {
  const auto bank = keyspace("bank");
  bank.async_put("a", "1").then(nullptr);
  EXPECT_TRUE(bank.put("b", "1").is_done());
}

#ifdef ASIO_HAS_CO_AWAIT  // Asio 1.22 has no coroutines with clang 14
asio::awaitable<void> copy(std::string address, std::thread::id own, std::string& copied) {
  const auto client = co_await riftkv::Client::async_connect(address).with(asio::use_awaitable);
  const riftkv::Keyspace bank = client->keyspace("bank");
  (co_await bank.async_put("a", "0").with(asio::use_awaitable)).or_throw();
  (co_await bank.async_put("a", "1", {.request_id = "short"}).with(asio::use_awaitable)).or_throw();
  const auto read = co_await bank.async_get("a").with(asio::use_awaitable);
  if (std::this_thread::get_id() == own) copied = read->value();
}

TEST_F(Sdk, ACoroutineGoesOnOnItsOwnExecutor) {
  asio::io_context io;
  std::string copied;
  asio::co_spawn(io, copy(cluster_.address(), std::this_thread::get_id(), copied), asio::detached);
  io.run();
  EXPECT_EQ(copied, "1");
}
#endif

TEST_F(Sdk, GivesFuturesWithAndWithoutAsio) {
  const auto bank = keyspace("bank");
  EXPECT_TRUE(bank.async_put("a", "1").with(asio::use_future).get().is_done());
  EXPECT_EQ(bank.async_get("a").future().get()->value(), "1");
}

}  // namespace
}  // namespace rift
