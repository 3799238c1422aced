// Faults that show only after minutes or with gigabytes of data. The tests take a quarter of an
// hour, so they run at night, with real processes on this machine's disk. They print their figures.
#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <future>
#include <iostream>
#include <map>
#include <optional>
#include <sstream>

#include "admin/members.h"
#include "base/rng.h"
#include "tests/integration/nodes.h"

namespace rift {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using std::chrono::steady_clock;
using test::eventually;
using test::Nodes;

// Submits operations at a steady rate from a thread of its own until the object is destroyed.
class Stream {
 public:
  struct Options {
    std::size_t per_second = 1000;
    std::function<caller::Operation(std::size_t)> operation;
  };
  Stream(std::unique_ptr<Client> client, Options options)
      : client_(std::move(client)), thread_([this, options] {
          const auto begun = steady_clock::now();
          for (std::size_t i = 0; !stopping_; ++i) {
            std::this_thread::sleep_until(begun + Duration(seconds(1)) * i / options.per_second);
            client_->submit(options.operation(i), [this, i](const Answer& answer) { count(i, answer); });
          }
        }) {}
  ~Stream() {
    stopping_ = true;
    thread_.join();
  }
  std::size_t done() const { return done_; }
  std::size_t failed() const { return failed_; }

 private:
  void count(std::size_t number, const Answer& answer) {
    if (answer.is_done()) {
      ++done_;
    } else if (failed_++ % 100 == 0 && !stopping_) {
      std::cout << "operation " + std::to_string(number) + ": " + test::describe(answer) << std::endl;
    }
  }

  std::atomic<bool> stopping_{false};
  std::atomic<std::size_t> done_{0};
  std::atomic<std::size_t> failed_{0};
  std::unique_ptr<Client> client_;
  std::thread thread_;
};

Duration p99(std::vector<Duration> times) {
  const auto at = times.begin() + static_cast<std::ptrdiff_t>(times.size() * 99 / 100);
  std::nth_element(times.begin(), at, times.end());
  return *at;
}

TEST(LongRun, OtherRequestsTakeNoLongerAfterManyExpiries) {
  constexpr int minutes_in_all = 10;
  Nodes nodes(3);
  nodes.create({.name = "bank", .mode = Mode::cp});
  Boxed<Operands> short_life;
  short_life.emplace().ttl = seconds(10);
  const Stream leases(nodes.client(), {.per_second = 1000, .operation = [&](std::size_t i) {
                                         return caller::Operation{.keyspace = "bank",
                                                                  .verb = Verb::put,
                                                                  .key = Bytes("lease" + std::to_string(i)),
                                                                  .value = Bytes("v"),
                                                                  .operands = short_life};
                                       }});
  const auto client = nodes.client();
  std::vector<Duration> worst;
  const auto begun = steady_clock::now();
  for (int minute = 0; minute < minutes_in_all; ++minute) {
    std::vector<Duration> times;
    for (int i = 0; steady_clock::now() < begun + minutes(minute + 1); ++i) {
      const auto asked = steady_clock::now();
      const std::string key = "k" + std::to_string(i % 1000);
      const Answer answer = i % 2 == 0 ? client->put("bank", key, "v") : client->get("bank", key);
      EXPECT_TRUE(answer.is_done()) << test::describe(answer);
      times.push_back(steady_clock::now() - asked);
      std::this_thread::sleep_until(asked + milliseconds(10));
    }
    worst.push_back(p99(times));
    std::cout << "minute " << minute + 1 << ": p99 " << to_milliseconds(worst.back()) << " ms, " << leases.done()
              << " leases" << std::endl;
  }
  EXPECT_EQ(leases.failed(), 0U);
  EXPECT_GE(leases.done(), 1000U * 60 * minutes_in_all * 95 / 100);
  EXPECT_LE(worst.back(), worst.front() * 3 / 2);
}

// Three nodes on one disk write three times as much to it as one node would. RIFT_TEST_DISKS names
// folders on other disks, or in memory, for the first nodes: "/mnt/a:/dev/shm".
class Replaced : public testing::Test {
 protected:
  static constexpr std::size_t value_bytes = 64 * limits::kibi;

  Replaced() {
    const char* disks = std::getenv("RIFT_TEST_DISKS");
    std::istringstream folders(disks != nullptr ? disks : "");
    std::uint32_t id = 0;
    for (std::string folder; std::getline(folders, folder, ':');) move_data(NodeId(++id), folder);
    EXPECT_TRUE(nodes_.reach_each_other(3));
  }
  ~Replaced() override {
    nodes_.supervisor().stop_all();
    for (const std::string& folder : moved_) std::filesystem::remove_all(folder);
  }
  void move_data(NodeId node, const std::string& disk) {
    const std::string folder =
        disk + "/" + std::filesystem::path(nodes_.folder().path()).filename().string() + "-" + to_string(node);
    ASSERT_TRUE(nodes_.supervisor().stop(node));
    std::filesystem::copy(nodes_.data(node), folder, std::filesystem::copy_options::recursive);
    std::filesystem::remove_all(nodes_.data(node));
    std::filesystem::create_directory_symlink(folder, nodes_.data(node));
    moved_.push_back(folder);
    ASSERT_TRUE(nodes_.supervisor().start(node));
  }

  std::optional<ReplicaStatus> bank(NodeId node) {
    const auto status = AdminClient(nodes_.node(node).listen).status();
    if (!status) return std::nullopt;
    for (const ReplicaStatus& replica : status->status.replicas) {
      if (replica.name == "bank/0") return replica;
    }
    return std::nullopt;
  }
  caller::Operation put(std::size_t key) {
    std::string value(value_bytes, '\0');
    for (std::size_t i = 0; i < value.size(); i += 8) {
      const std::uint64_t word = rng_.next();
      std::memcpy(value.data() + i, &word, 8);
    }
    return {.keyspace = "bank", .verb = Verb::put, .key = Bytes("k" + std::to_string(key)), .value = Bytes(value)};
  }
  void fill(std::size_t bytes) {
    const auto client = nodes_.client();
    constexpr std::size_t width = 64;
    for (std::size_t key = 0; key < bytes / value_bytes; key += width) {
      std::vector<std::promise<Answer>> answers(width);
      for (std::size_t i = 0; i < width; ++i)
        client->submit(put(key + i), [&answer = answers[i]](Answer reply) { answer.set_value(std::move(reply)); });
      for (auto& answer : answers) {
        const Answer reply = answer.get_future().get();
        ASSERT_TRUE(reply.is_done()) << test::describe(reply);
      }
    }
  }

  Nodes nodes_{3};
  std::vector<std::string> moved_;
  Rng rng_{1};
};

TEST_F(Replaced, ADiskOfFiveGigabytesIsCopiedWhile20MegabytesASecondAreWritten) {
  constexpr std::size_t state_bytes = std::size_t{5} * 1024 * limits::mebi;
  // Of cold keys each write reads the old record first, which a disk that three nodes share cannot
  // do.
  constexpr std::size_t hot_keys = 256;
  nodes_.create({.name = "bank", .mode = Mode::cp});
  fill(state_bytes);
  const NodeId lost(3);
  ASSERT_TRUE(nodes_.supervisor().kill(lost));
  std::filesystem::remove_all(nodes_.data(lost));
  ASSERT_TRUE(nodes_.supervisor().start(lost));
  std::optional<Stream> writes;
  writes.emplace(nodes_.client(), Stream::Options{.per_second = 20'000'000 / value_bytes,
                                                  .operation = [&](std::size_t i) { return put(i % hot_keys); }});
  admin::Members members({nodes_.node(NodeId(1)).listen, nodes_.node(NodeId(2)).listen}, test::patience);
  const auto begun = steady_clock::now();
  const auto replaced = members.replace(lost, "");
  ASSERT_TRUE(replaced.has_value()) << replaced.error().detail;
  EXPECT_TRUE(eventually(
      [&] {
        const auto copy = bank(lost);
        const auto other = bank(NodeId(1));
        return copy && other && copy->voters.size() == 3 && copy->applied.value() + 1000 >= other->commit.value();
      },
      minutes(15)));
  const std::chrono::duration<double> took = steady_clock::now() - begun;
  const std::size_t written = writes->done();
  std::cout << "copied after " << took.count()
            << " s; written meanwhile: " << static_cast<double>(written * value_bytes) / took.count() / 1e6 << " MB/s, "
            << writes->failed() << " writes failed" << std::endl;
  EXPECT_EQ(writes->failed(), 0U);
  writes.reset();
  ASSERT_TRUE(eventually([&] {
    const auto copy = bank(lost);
    const auto other = bank(NodeId(1));
    return copy && other && copy->applied == other->applied && other->applied == other->last;
  }));
  const auto hashes = [&](NodeId node) {
    std::map<std::string, std::uint64_t> found;
    for (const InspectedKey& key : test::own_copy(nodes_.node(node).listen, "bank")) found[key.key] = key.value_hash;
    return found;
  };
  const auto copied = hashes(lost);
  EXPECT_EQ(copied.size(), state_bytes / value_bytes);
  EXPECT_TRUE(copied == hashes(NodeId(1))) << "each value, by its hash";
}

}  // namespace
}  // namespace rift
