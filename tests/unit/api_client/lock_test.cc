// Locks: renewal, loss and release.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "client/client.h"
#include "client/lock.h"
#include "client/runner.h"
#include "fake_node.h"

namespace rift {
namespace {

// A lock that is not renewed: the node answers every lock request after the first with `renewal_`.
class UnrenewedLock : public testing::Test {
 protected:
  UnrenewedLock() {
    cluster_.front().set_script([this](const Request& request) -> std::optional<Response> {
      if (request.verb == Verb::unlock) return refuse(request.id, Code::ok, "");
      if (locks_++ > 0) return refuse(request.id, renewal_, "as the test says");
      const Time late = now() + delay_;
      while (now() < late) {
      }
      Response response = refuse(request.id, Code::ok, "");
      response.version.create_revision = Revision(41);
      return response;
    });
  }
  static Time now() {
    return Time(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch()));
  }
  FakeCluster cluster_;
  std::atomic<int> locks_{0};
  std::atomic<Code> renewal_{Code::overloaded};
  Duration delay_{};
};

TEST_F(UnrenewedLock, IsLostWhenItsLeaseHasRunOut) {
  const auto client = cluster_.connect();
  auto taken = HeldLock::take(*client, "bank", "job", {.holder = "me", .lease = milliseconds(600)});
  ASSERT_NE(taken.lock, nullptr);
  const Time end = now() + milliseconds(600);
  while (now() < end) {
  }
  EXPECT_TRUE(taken.lock->is_lost());
  EXPECT_GT(locks_, 2) << "it was tried";
}

TEST_F(UnrenewedLock, GivesNoticeBeforeItsLeaseEnds) {
  const auto client = cluster_.connect();
  std::promise<Time> lost;
  const Time start = now();
  const auto taken = HeldLock::take(*client, "bank", "job",
                                    {.holder = "me",
                                     .lease = seconds(4),
                                     .on_lost = [&](const Response&) { lost.set_value(now()); },
                                     .notice = seconds(2)});
  ASSERT_NE(taken.lock, nullptr);
  EXPECT_LT(lost.get_future().get(), start + seconds(4));
  EXPECT_TRUE(taken.lock->is_lost());
}

TEST_F(UnrenewedLock, IsWaitedForUntilTheWaitIsGivenUp) {
  locks_ = 1;
  renewal_ = Code::condition_failed;
  const auto client = cluster_.connect();
  int asked = 0;
  const auto taken = HeldLock::take(
      *client, "bank", "job", {.holder = "me", .wait = Duration::max(), .is_given_up = [&] { return ++asked == 2; }});
  EXPECT_EQ(taken.lock, nullptr);
  EXPECT_EQ(taken.answer.code, Code::condition_failed);
  EXPECT_EQ(locks_, 3);
}

TEST_F(UnrenewedLock, MayBeReleasedOrDestroyedWhenItIsLost) {
  renewal_ = Code::condition_failed;
  const auto client = cluster_.connect();
  for (const bool destroys : {false, true}) {
    locks_ = 0;
    std::unique_ptr<HeldLock> lock;
    std::promise<void> is_held;
    std::promise<Outcome> released;
    auto taken = HeldLock::take(*client, "bank", "job",
                                {.holder = "me", .lease = milliseconds(900), .on_lost = [&](const Response&) {
                                   is_held.get_future().wait();
                                   const Outcome outcome = lock->release().outcome;
                                   if (destroys) lock.reset();
                                   released.set_value(outcome);
                                 }});
    ASSERT_NE(taken.lock, nullptr);
    lock = std::move(taken.lock);
    is_held.set_value();
    EXPECT_EQ(released.get_future().get(), Outcome::not_done);
  }
}

TEST_F(UnrenewedLock, IsNotReportedLostOnceACallbackHasDestroyedIt) {
  const auto client = cluster_.connect();
  std::promise<void> has_ended;  // the lock's thread, which keeps on_lost
  std::atomic<bool> is_destroyed = false;
  std::atomic<bool> is_reported_late = false;
  std::shared_ptr<void> kept(nullptr, [&](void*) { has_ended.set_value(); });
  auto taken = HeldLock::take(*client, "bank", "job",
                              {.holder = "me", .lease = seconds(2), .on_lost = [&, kept](const Response&) {
                                 is_reported_late = is_destroyed.load();
                               }});
  kept.reset();
  ASSERT_NE(taken.lock, nullptr);
  while (locks_ < 2) std::this_thread::yield();  // until a renewal is under way
  client->runner().answer({}, [&](const Answer&) {
    taken.lock.reset();
    is_destroyed = true;
  });
  has_ended.get_future().wait();
  std::promise<void> has_returned;
  client->runner().answer({}, [&](const Answer&) { has_returned.set_value(); });
  has_returned.get_future().wait();
  EXPECT_FALSE(is_reported_late);
}

TEST_F(UnrenewedLock, IsNotHeldWhenTheAnswerComesAfterTheLease) {
  delay_ = milliseconds(60);
  const auto client = cluster_.connect();
  const auto taken = HeldLock::take(*client, "bank", "job", {.holder = "me", .lease = milliseconds(50)});
  EXPECT_EQ(taken.lock, nullptr);
  EXPECT_EQ(taken.answer.code, Code::timeout);
  EXPECT_EQ(taken.answer.outcome, Outcome::not_done);
}

// The node answers renewals with `renewal_`. It counts the unlocks, and answers them as if the
// client held the lock.
class DoubtfulLock : public testing::Test {
 protected:
  DoubtfulLock() {
    cluster_.front().set_script([this](const Request& request) -> std::optional<Response> {
      if (request.verb == Verb::unlock) ++unlocks_;
      if (request.verb == Verb::lock && locks_++ > 0) return renewal_(request);
      Response response = refuse(request.id, Code::ok, "");
      response.outcome = Outcome::done;
      response.version.create_revision = Revision(41);
      return response;
    });
    client_ = cluster_.connect({.endpoints = {}, .deadline = seconds(20)});
  }
  std::unique_ptr<HeldLock> take(std::function<void(Response)> on_lost = {}) {
    auto taken = HeldLock::take(*client_, "bank", "job",
                                {.holder = "me", .lease = milliseconds(600), .on_lost = std::move(on_lost)});
    EXPECT_NE(taken.lock, nullptr) << taken.answer.why;
    return std::move(taken.lock);
  }
  FakeCluster cluster_;
  std::atomic<int> locks_{0};
  std::atomic<int> unlocks_{0};
  Script renewal_ = [](const Request&) { return std::nullopt; };
  std::unique_ptr<Client> client_;
};

TEST_F(DoubtfulLock, IsUnlockedWhenItsKeepAliveHasNoAnswer) {
  std::promise<void> lost;
  const auto lock = take([&](const Response&) { lost.set_value(); });
  ASSERT_EQ(lost.get_future().wait_for(seconds(20)), std::future_status::ready);
  const Answer released = lock->release();
  EXPECT_EQ(released.outcome, Outcome::done) << "it stood: " << released.why;
  EXPECT_EQ(unlocks_, 1);
  EXPECT_NE(lock->release().outcome, Outcome::done) << "once";
  EXPECT_EQ(unlocks_, 1);
}

TEST_F(DoubtfulLock, IsUnlockedByWhoeverReleasesItInOnLost) {
  std::unique_ptr<HeldLock> lock;
  std::promise<void> is_held;
  std::promise<Outcome> released;
  lock = take([&](const Response&) {
    is_held.get_future().wait();
    const Outcome outcome = lock->release().outcome;
    lock.reset();
    released.set_value(outcome);
  });
  is_held.set_value();
  EXPECT_EQ(released.get_future().get(), Outcome::done);
  EXPECT_EQ(unlocks_, 1);
}

TEST_F(DoubtfulLock, IsUnlockedOnceByTwoThreadsThatReleaseItTogether) {
  std::unique_ptr<HeldLock> lock;
  std::promise<void> is_held;
  std::promise<void> is_lost;
  std::atomic<int> released = 0;
  lock = take([&](const Response&) {
    is_held.get_future().wait();
    is_lost.set_value();
    if (lock->release().is_done()) ++released;
  });
  is_held.set_value();
  is_lost.get_future().wait();
  if (lock->release().is_done()) ++released;
  EXPECT_EQ(released, 1);
  EXPECT_EQ(unlocks_, 1);
}

TEST_F(DoubtfulLock, ThatWasTakenAnewIsUnlockedThoughNobodyReleasesIt) {
  renewal_ = [](const Request& request) {
    Response response = refuse(request.id, Code::ok, "");
    response.outcome = Outcome::done;
    response.version.create_revision = Revision(99);
    return response;
  };
  std::atomic<Code> reason = Code::ok;
  auto lock = take([&](const Response& why) { reason = why.code; });
  const auto end = std::chrono::steady_clock::now() + seconds(20);
  while (unlocks_ == 0 && std::chrono::steady_clock::now() < end) {
  }
  EXPECT_TRUE(lock->is_lost());
  EXPECT_EQ(unlocks_, 1) << "while its owner still thinks about it";
  EXPECT_EQ(reason, Code::timeout) << "the answer was `ok`, which is no reason for a loss";
  lock.reset();
  EXPECT_EQ(unlocks_, 1) << "once";
}

TEST(HeldLock, IsKeptAliveUntilItIsReleasedAndLostWhenAnotherHasIt) {
  FakeCluster cluster;
  std::atomic<int> locks{0};
  std::atomic<int> unlocks{0};
  std::atomic<int> takes{0};  // renewals that would take the lock anew
  std::atomic<bool> is_taken{false};
  cluster.front().set_script([&](const Request& request) -> std::optional<Response> {
    if (request.verb == Verb::unlock) ++unlocks;
    if (request.verb == Verb::lock && locks++ > 0) {
      const bool keeps = request.condition.kind == Condition::Kind::created && request.condition.version == 41;
      if (!is_taken && !keeps) ++takes;
    }
    Response response;
    if (is_taken) response = refuse(request.id, Code::condition_failed, "another one holds the lock");
    response.version.create_revision = Revision(41);
    response.value = request.value;
    return response;
  });
  const auto client = cluster.connect();
  {
    auto taken = HeldLock::take(*client, "bank", "job", {.holder = "me", .lease = milliseconds(900)});
    ASSERT_NE(taken.lock, nullptr);
    EXPECT_EQ(taken.lock->fence(), Revision(41));
    while (locks < 4 && !taken.lock->is_lost()) {
    }
    EXPECT_FALSE(taken.lock->is_lost());
  }
  EXPECT_EQ(unlocks, 1);
  EXPECT_EQ(takes, 0) << "a keep-alive that names no fence takes the lock when it is late";

  std::promise<Response> lost;
  auto taken = HeldLock::take(
      *client, "bank", "job",
      {.holder = "me", .lease = milliseconds(900), .on_lost = [&](Response why) { lost.set_value(std::move(why)); }});
  ASSERT_NE(taken.lock, nullptr);
  is_taken = true;
  EXPECT_EQ(lost.get_future().get().code, Code::condition_failed);
  EXPECT_TRUE(taken.lock->is_lost());
  EXPECT_EQ(taken.lock->release().outcome, Outcome::not_done);
  EXPECT_EQ(unlocks, 1);
  EXPECT_EQ(HeldLock::take(*client, "bank", "job", {.holder = "you"}).lock, nullptr);
}

}  // namespace
}  // namespace rift
