#include "server/port_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "base/mutex.h"
#include "rpc/acceptor.h"

namespace rift::server {
namespace {

using std::chrono::milliseconds;

bool eventually(const std::function<bool()>& done) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (!done() && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(milliseconds(5));
  return done();
}

// A port that greets, refuses or ignores its connections.
class Port {
 public:
  Port() : acceptor_(MUST(rpc::Acceptor::create({.address = "127.0.0.1:0", .descriptors_end = 1 << 20}))) {
    acceptor_->start([this](int descriptor) {
      rpc::Socket socket(descriptor);
      const bool is_missed = ++dials_ % 2 == 1 && misses_every_other_;
      if (greets_ && !is_missed) (void)!::send(descriptor, "x", 1, MSG_NOSIGNAL);
      if (!greets_) kept_.push_back(std::move(socket));
    });
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(acceptor_->port()); }
  int dials() const { return dials_; }
  void miss_every_other() { misses_every_other_ = true; }
  void set_greets(bool greets) { greets_ = greets; }
  void close() { acceptor_->stop(); }

 private:
  std::atomic<bool> greets_{true};
  std::atomic<bool> misses_every_other_{false};
  std::atomic<int> dials_{0};
  std::vector<rpc::Socket> kept_;  // used by the acceptor's thread
  std::unique_ptr<rpc::Acceptor> acceptor_;
};

// Keeps the last report of the watch.
class Reports {
 public:
  std::function<void(const PortReport&)> take() {
    return [this](const PortReport& report) {
      const Lock lock(mutex_);
      last_ = report;
    };
  }
  PortReport last() const {
    const Lock lock(mutex_);
    return last_;
  }

 private:
  mutable Mutex mutex_;
  PortReport last_ GUARDED_BY(mutex_);
};

TEST(PortWatch, TellsOfAPortThatFallsSilentAndOfItsReturn) {
  Port clients;
  Port peers;
  Reports reports;
  const auto log = make_null_log();
  const PortWatch watch({.log = *log,
                         .ports = {{.setting = "node.listen", .address = clients.address()},
                                   {.setting = "node.peer_listen", .address = peers.address()}},
                         .refused = [] { return 7; },
                         .on_change = reports.take(),
                         .period = milliseconds(5),
                         .patience = milliseconds(200)});
  ASSERT_TRUE(eventually([&] { return reports.last().refused == 7; }));
  EXPECT_EQ(reports.last().trouble, "");
  peers.set_greets(false);
  ASSERT_TRUE(eventually([&] { return !reports.last().trouble.empty(); }));
  EXPECT_EQ(reports.last().trouble,
            "node.peer_listen " + peers.address() + " is not responding: timed out after 0.2 s");
  peers.set_greets(true);
  ASSERT_TRUE(eventually([&] { return reports.last().trouble.empty(); }));
  clients.close();
  ASSERT_TRUE(eventually([&] { return !reports.last().trouble.empty(); }));
  EXPECT_EQ(reports.last().trouble, "node.listen " + clients.address() + " is not responding: Connection refused");
}

TEST(PortWatch, TellsOfASilentThreadThatItsDialsDoNotReach) {
  Port port;
  Reports reports;
  const auto log = make_null_log();
  const PortWatch watch({.log = *log,
                         .ports = {{.setting = "node.listen",
                                    .address = port.address(),
                                    .all_threads_answer = [](Duration) { return false; }}},
                         .refused = [] { return 0; },
                         .on_change = reports.take(),
                         .period = milliseconds(5)});
  ASSERT_TRUE(eventually([&] { return !reports.last().trouble.empty(); }));
  EXPECT_THAT(reports.last().trouble, testing::EndsWith("one of its threads has been stalled for 5 s"));
}

// A process that is paused while it dials finds its time over when it resumes. This says nothing
// about the port.
TEST(PortWatch, TakesOneMissedAnswerForAnAccident) {
  Port port;
  port.miss_every_other();
  std::atomic<int> reports = 0;
  const auto log = make_null_log();
  const PortWatch watch({.log = *log,
                         .ports = {{.setting = "node.listen", .address = port.address()}},
                         .refused = [] { return 0; },
                         .on_change = [&](const PortReport&) { ++reports; },
                         .period = milliseconds(1)});
  ASSERT_TRUE(eventually([&] { return port.dials() >= 10; }));
  EXPECT_EQ(reports, 0);
}

// A firewall may block this machine from a port that others can reach.
TEST(PortWatch, DoesNotJudgeAPortThatItNeverReached) {
  Port port;
  port.close();
  Reports reports;
  std::atomic<std::uint64_t> rounds = 0;
  const auto log = make_null_log();
  const PortWatch watch({.log = *log,
                         .ports = {{.setting = "node.listen", .address = port.address()}},
                         .refused = [&] { return ++rounds; },
                         .on_change = reports.take(),
                         .period = milliseconds(1)});
  ASSERT_TRUE(eventually([&] { return reports.last().refused >= 5; }));
  EXPECT_EQ(reports.last().trouble, "");
}

TEST(PortWatch, EndsWhileItWaitsForAnAnswer) {
  Port port;
  port.set_greets(false);
  Reports reports;
  const auto log = make_null_log();
  const auto begin = std::chrono::steady_clock::now();
  {
    const PortWatch watch({.log = *log,
                           .ports = {{.setting = "node.listen", .address = port.address()}},
                           .refused = [] { return 0; },
                           .on_change = reports.take(),
                           .period = milliseconds(1),
                           .patience = std::chrono::minutes(2)});
    ASSERT_TRUE(eventually([&] { return port.dials() > 0; }));
  }
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::minutes(1));
  EXPECT_EQ(reports.last(), PortReport());
}

TEST(PortReport, ANodeIsAsReadyAsItsPorts) {
  NodeStatus status;
  status.ready = true;
  EXPECT_TRUE(with_ports(status, {}).ready);
  const PortReport report{.trouble = "node.listen does not answer", .refused = 3};
  const NodeStatus cut_off = with_ports(status, report);
  EXPECT_FALSE(cut_off.ready);
  EXPECT_EQ(cut_off.not_ready_because, "node.listen does not answer");
  EXPECT_EQ(cut_off.counters.at(NodeCounter::connections_refused), 3U);
  status.ready = false;
  status.not_ready_because = "the disk is full";
  EXPECT_EQ(with_ports(status, report).not_ready_because, "the disk is full");
}

}  // namespace
}  // namespace rift::server
