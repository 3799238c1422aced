// Pulls and hints between regions, where many pages are under way at once.
#include "ap/repair/pull.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

// n3 is 160 ms from the others. It has missed all writes.
class FarReplica : public RepairingCluster {
 public:
  explicit FarReplica(const Tuning& tuning = {}, const bool* has_new_disk = nullptr)
      : RepairingCluster(topology::Merge::lww, 3, [=](NodeId node, ap::Options& options) {
          start_clean(node, options);
          options.tuning = tuning;
          options.recovering = has_new_disk != nullptr && *has_new_disk;
        }) {
    split(kit::nodes_of({1, 2}), kit::nodes_of({3}));
  }

  void reconnect() {
    lose_hints(1);
    reconnect_with_hints();
  }
  void reconnect_with_hints() {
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

  // Runs until n1 has no hints. Returns how long that took.
  Duration deliver_hints() {
    const Time began = now();
    while (!ap(1).status().debts.empty() && now() < began + seconds(300)) run_for(milliseconds(10));
    return now() - began;
  }
  std::map<std::string, std::string> values_of_n3() {
    std::map<std::string, std::string> values;
    for (const auto& [key, envelope] : contents(3)) values[key] = envelope.payload.to_string();
    return values;
  }
  std::map<std::string, std::string> put_random_values(Rng& random) {
    std::map<std::string, std::string> model;
    for (std::uint64_t left = random.between(300, 3000); left > 0; --left) {
      const std::string key = "k" + std::to_string(random.below(100'000));
      model[key] = std::string(random.chance(0.005) ? 200'000 : random.below(200), static_cast<char>('a' + left % 26));
      submit(NodeId(1), kit::put(key, model[key]));
    }
    return model;
  }

  // Runs until n3 says that it has all that another owner holds. Returns how long that took.
  Duration fill_under_reads() {
    const Time began = now();
    const std::uint64_t compared = counter(3, Counter::comparisons);
    for (int step = 0; counter(3, Counter::comparisons) == compared && now() < began + seconds(120); ++step) {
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
  EXPECT_EQ(c.counter(3, Counter::keys), 20'000U);
  EXPECT_LT(c.total(Counter::compare_bytes), 20'000U * 200);
}

TEST(ApPull, EndsOnlyWhenEveryStripeIsFetchedAlthoughPagesAreLost) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    Rng random(seed);
    FarReplica c;
    const auto model = c.put_random_values(random);
    c.reconnect();
    const double loss = seed % 2 == 0 ? 0.02 : 0;
    c.set_filter([&](NodeId, const Outgoing& message) {
      return (is<wire::Pull>(message) || is<wire::PullReply>(message)) && random.chance(loss);
    });
    c.fill_under_reads();
    const auto fetched = c.values_of_n3();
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
  EXPECT_GT(c.counter(3, Counter::keys), 3'000U);  // one page per round trip brings 800
  EXPECT_LT(c.counter(3, Counter::keys), 20'000U);
}

constexpr Tuning only_hints{.compare_every = {}, .scrub_every = {}};

TEST(ApFarHints, ThousandsArriveInASecond) {
  FarReplica c(only_hints);
  c.fill(1, 30'000, 100);
  c.reconnect_with_hints();
  EXPECT_LT(c.deliver_hints(), seconds(5));  // one page at a time takes 38 s
  EXPECT_EQ(c.counter(3, Counter::keys), 30'000U);
}

TEST(ApFarHints, AResyncIsAsFastAndReportsItsProgress) {
  bool has_new_disk = false;
  FarReplica c(only_hints, &has_new_disk);
  c.fill(1, 20'000, 100);
  c.reconnect_with_hints();
  c.deliver_hints();
  c.crash(NodeId(3));
  env::WriteBatch lost;
  for (const env::Table table : {env::Table::meta, env::Table::state_ap})
    lost.erase_range(table, std::string_view("\0", 1), "\xff");
  MUST(c.at(3).store().apply(lost));
  has_new_disk = true;
  MUST(c.restart(NodeId(3)));
  c.reconnect_with_hints();
  std::set<std::uint64_t> percents;
  for (int step = 0; step < 60; ++step) {
    c.run_for(milliseconds(100));
    percents.insert(c.ap(1).status().counters.resync_percent(NodeId(3)).value_or(0));
  }
  EXPECT_EQ(c.ap(3).status().role, ReplicaRole::owner);
  EXPECT_EQ(c.counter(3, Counter::keys), 20'000U);
  EXPECT_TRUE(std::ranges::any_of(percents, [](std::uint64_t it) { return it > 20 && it < 90; }));
}

TEST(ApFarHints, NoHintEndsBeforeItsKeyHasArrivedAlthoughMessagesAreLost) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    Rng random(seed);
    FarReplica c(only_hints);
    const auto model = c.put_random_values(random);
    c.reconnect_with_hints();
    const double loss = seed % 3 == 0 ? 0 : 0.002;
    c.set_filter([&](NodeId, const Outgoing& message) {
      const bool is_about_a_page = is<wire::HintOffer>(message) || is<wire::HintWant>(message);
      return random.chance(is_about_a_page ? 100 * loss : loss);
    });
    c.deliver_hints();
    const auto delivered = c.values_of_n3();
    ASSERT_EQ(delivered.size(), model.size());
    EXPECT_TRUE(delivered == model);
  }
}

TEST(ApFarHints, LeaveRoomForWritesOnASlowLine) {
  FarReplica c(only_hints);
  c.fill(1, 20'000, 100);
  c.reconnect_with_hints();
  c.set_rate(NodeId(1), NodeId(3), 200'000);
  c.run_for(seconds(2));
  for (int i = 0; i < 30; ++i) {
    const Time began = c.now();
    c.must(1, kit::put("small", "v"), Level::all);
    EXPECT_LT(c.now() - began, milliseconds(160 + 300)) << i;
  }
}

}  // namespace
}  // namespace rift::ap
