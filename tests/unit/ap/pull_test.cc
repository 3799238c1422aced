// Pulls from another region, where many pages are under way at once.
#include "ap/repair/pull.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

// n3 is 160 ms from the others. It has missed all writes, and no hint is left.
class FarReplica : public RepairingCluster {
 public:
  FarReplica()
      : RepairingCluster(topology::Merge::lww, 3, [](NodeId node, ap::Options& options) {
          start_clean(node, options);
          options.tuning = {};
        }) {
    split(kit::nodes_of({1, 2}), kit::nodes_of({3}));
  }

  void reconnect() {
    lose_hints(1);
    heal();
    const auto map = std::make_shared<const topology::Catalog>(catalog());
    for (const NodeId node : nodes()) {
      topology::View view{.catalog = map, .self = node, .reachable = nodes()};
      for (const NodeId other : nodes()) {
        if ((node == NodeId(3)) == (other == NodeId(3))) continue;
        set_delay(node, other, milliseconds(80));
        view.round_trips[other] = milliseconds(160);
      }
      at(node).observe(std::make_shared<const topology::View>(std::move(view)));
    }
  }

  // Runs until n3 says that it has all that another owner holds. Returns how long that took.
  Duration fill_under_reads() {
    const Time began = now();
    const std::uint64_t compared = counter(3, "comparisons");
    for (int step = 0; counter(3, "comparisons") == compared && now() < began + seconds(120); ++step) {
      if (step % 30 == 0) {
        for (const std::uint32_t node : {1U, 2U, 3U}) must(node, kit::get("k"));
      }
      run_for(milliseconds(10));
    }
    return now() - began;
  }
};

TEST(ApPull, FetchesThousandsOfKeysASecondFromAnotherRegionWhileClientsRead) {
  FarReplica c;
  c.fill(1, 20'000, 100);
  c.reconnect();
  EXPECT_LT(c.fill_under_reads(), seconds(5));
  EXPECT_EQ(c.counter(3, "keys"), 20'000U);
  EXPECT_LT(c.total("compare_bytes"), 20'000U * 200);
}

TEST(ApPull, EndsOnlyWhenEveryStripeIsFetchedAlthoughPagesAreLost) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    Rng random(seed);
    FarReplica c;
    std::map<std::string, std::string> model;
    for (std::uint64_t left = random.between(300, 3000); left > 0; --left) {
      const std::string key = "k" + std::to_string(random.below(100'000));
      model[key] = std::string(random.chance(0.005) ? 200'000 : random.below(200), static_cast<char>('a' + left % 26));
      c.submit(NodeId(1), kit::put(key, model[key]));
    }
    c.reconnect();
    const double loss = seed % 2 == 0 ? 0.02 : 0;
    c.set_filter([&](NodeId, const Outgoing& message) {
      return (is<wire::Pull>(message) || is<wire::PullReply>(message)) && random.chance(loss);
    });
    c.fill_under_reads();
    std::map<std::string, std::string> fetched;
    for (const auto& [key, envelope] : c.contents(3)) fetched[key] = envelope.payload.to_string();
    ASSERT_EQ(fetched.size(), model.size());
    EXPECT_TRUE(fetched == model);
  }
}

TEST(ApPull, LeavesRoomForWritesOnASlowLineToAnotherRegion) {
  FarReplica c;
  c.fill(1, 20'000, 100);
  c.reconnect();
  for (const NodeId node : kit::nodes_of({1, 2})) c.set_rate(node, NodeId(3), 200'000);
  c.run_for(seconds(2));
  for (int i = 0; i < 30; ++i) {
    const Time began = c.now();
    c.must(1, kit::put("small", "v"), Level::all);
    EXPECT_LT(c.now() - began, milliseconds(160 + 150)) << i;
  }
  EXPECT_GT(c.counter(3, "keys"), 3'000U);  // one page per round trip brings 800
  EXPECT_LT(c.counter(3, "keys"), 20'000U);
}

}  // namespace
}  // namespace rift::ap
