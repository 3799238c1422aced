// A key with a time to live, in a cp keyspace that nobody else writes to, when the leader fails.
// The new leader must know how much of the time has passed.
#include <thread>

#include "tests/integration/nodes.h"

namespace rift::expiry_test {
namespace {

using std::chrono::seconds;
using std::chrono::steady_clock;
using test::Nodes;

constexpr auto ttl = seconds(6);

class Expiry : public testing::Test {
 protected:
  Expiry() { nodes.create({.name = "bank", .mode = Mode::cp}); }

  // Returns how long the key exists if `change` happens four seconds after the key was written.
  Duration lifetime(const std::function<void()>& change) {
    const auto client = nodes.client();
    const auto written = steady_clock::now();
    Operands operands;
    operands.ttl = ttl;
    const Answer put = client->execute(
        {.keyspace = "bank", .verb = Verb::put, .key = Bytes("k"), .value = Bytes("v"), .operands = operands});
    EXPECT_TRUE(put.is_done()) << test::describe(put);
    std::this_thread::sleep_until(written + seconds(4));
    change();
    EXPECT_TRUE(test::eventually([&] {
      const Answer read = client->get("bank", "k");
      return read.is_done() && !read.found;
    }));
    return steady_clock::now() - written;
  }

  Nodes nodes{3};
};

TEST_F(Expiry, AKeyOutlivesItsLeaderByTheTimeOfAnElection) {
  Duration outage{};
  const Duration lived = lifetime([&] {
    const NodeId victim = nodes.next_leader("bank");
    const auto begun = steady_clock::now();
    ASSERT_TRUE(nodes.supervisor().kill(victim));
    (void)nodes.next_leader("bank");
    outage = steady_clock::now() - begun;
  });
  EXPECT_GE(lived, ttl);
  EXPECT_LE(lived, ttl + outage + seconds(2));
}

// No node that remembers the elapsed time is left, so only the log can tell it.
TEST_F(Expiry, AKeyOutlivesARestartOfAllNodesByTheTimeWithoutALeader) {
  Duration outage{};
  const Duration lived = lifetime([&] {
    const auto begun = steady_clock::now();
    for (const NodeId id : nodes.ids()) ASSERT_TRUE(nodes.supervisor().kill(id));
    ASSERT_TRUE(nodes.supervisor().start_all());
    (void)nodes.next_leader("bank");
    outage = steady_clock::now() - begun;
  });
  EXPECT_GE(lived, ttl);
  EXPECT_LE(lived, ttl + outage + seconds(2));
}

}  // namespace
}  // namespace rift::expiry_test
