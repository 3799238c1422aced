#include "ap/repair/anti_entropy.h"

#include <gtest/gtest.h>

#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

using kit::get;
using kit::nodes_of;
using kit::put;
using topology::Merge;

void usual_pace(NodeId node, ap::Options& options) {
  start_clean(node, options);
  options.tuning = {};
}

bool have_equal_counts(RepairingCluster& c) {
  return c.counter(2, Counter::keys) == c.counter(1, Counter::keys) &&
         c.counter(3, Counter::keys) == c.counter(1, Counter::keys);
}

TEST(ApAntiEntropy, T36AHundredThousandKeysWithoutHintsCostLittleMoreThanTheirBytes) {
  constexpr std::uint64_t keys = 100'000, bytes = keys * (10 + 100);
  RepairingCluster c(Merge::lww, 3, usual_pace);
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.fill(1, keys, 100);
  c.run_for(seconds(60));
  c.lose_hints(1);
  const Time healed = c.now();
  c.heal_and_see();
  while (!have_equal_counts(c) && c.now() < healed + seconds(30)) c.run_for(milliseconds(50));
  const double allowed = static_cast<double>(bytes) / static_cast<double>(Tuning().repair_bytes_per_second);
  EXPECT_LT(to_seconds(c.now() - healed), allowed + 10);
  std::printf("equal after %.2f s; each of two owners lacked %llu bytes; %llu were sent\n",
              to_seconds(c.now() - healed), static_cast<unsigned long long>(bytes),
              static_cast<unsigned long long>(c.total(Counter::compare_bytes)));
  EXPECT_LT(c.total(Counter::compare_bytes), 3 * bytes) << "for both owners together";
  EXPECT_EQ(c.total(Counter::hints_delivered), 0U);
  EXPECT_TRUE(c.converged());
}

TEST(ApAntiEntropy, T36OneKeyThatDiffersShipsOneValue) {
  RepairingCluster c(Merge::lww, 3, start_clean);
  c.fill(1, 5000, 1000);
  c.run_for(seconds(3));
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.fill(1, 1, 1000, 'n');
  c.lose_hints(1);
  const std::uint64_t before = c.total(Counter::compare_bytes);
  c.heal_and_see();
  c.run_for(milliseconds(500));
  EXPECT_TRUE(c.converged());
  EXPECT_EQ(c.total(Counter::keys_fetched), 1U);
  EXPECT_LT(c.total(Counter::compare_bytes) - before, 8000U);
  const auto compared = c.ap(3).status().comparisons;
  ASSERT_EQ(compared.size(), 2U);
  EXPECT_EQ(compared[0].keys_differed + compared[1].keys_differed, 1U);
}

TEST(ApAntiEntropy, EqualCopiesCostAFewSmallMessagesAndNoDisk) {
  RepairingCluster c;
  c.fill(1, 2000, 100);
  c.run_for(purge_time);
  const std::uint64_t sent = c.counter(1, Counter::compare_bytes), rounds = c.counter(1, Counter::comparisons);
  const std::size_t scans = c.at(1).store().scans(), batches = c.at(1).store().applied();
  c.run_for(seconds(20));
  EXPECT_LT((c.counter(1, Counter::compare_bytes) - sent) / (c.counter(1, Counter::comparisons) - rounds), 150U);
  EXPECT_EQ(c.at(1).store().scans(), scans);
  EXPECT_EQ(c.at(1).store().applied(), batches);
}

TEST(ApAntiEntropy, T34AValueThatDiffersUnderTheSameKeyIsFoundOnBothSides) {
  RepairingCluster c(Merge::lww, 3, start_clean);
  c.fill(1, 100, 10);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.fill(3, 60, 10, 'a');
  c.fill(1, 30, 10, 'b');
  c.lose_hints(1);
  c.lose_hints(3);
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.counter(3, Counter::concurrent_losses), 30U) << "what loses in a comparison goes to the ledger";
}

TEST(ApAntiEntropy, T34ACopyThatArrivesTwiceLeavesTheSumsEqual) {
  RepairingCluster c;
  c.must(1, put("k", "v"), Level::all);
  const wire::Store again{.reason = wire::StoreReason::hint, .key = "k", .envelope = c.contents(1).at("k")};
  c.at(2).receive(NodeId(1), env::Lane::data, wire::encode_message(again));
  int pulls = 0;
  c.set_filter([&](NodeId, const Outgoing& message) { return pulls += is<wire::Pull>(message), false; });
  c.run_for(seconds(5));
  EXPECT_EQ(pulls, 0);
}

TEST(ApAntiEntropy, T35NoPowerLossSeparatesTheSumsFromTheData) {
  RepairingCluster c;
  Rng random(5);
  for (int i = 0; i < 300; ++i) {
    const std::string key = std::to_string(random.below(20));
    c.submit(NodeId(1), random.chance(0.3) ? kit::del(key) : put(key, "v"));
    c.run_for(random.between(Duration(0), milliseconds(1)));
    if (i % 20 != 0) continue;
    c.crash(NodeId(1));
    MUST(c.restart(NodeId(1)));
  }
  c.run_for(seconds(70));
  EXPECT_GE(c.counter(1, Counter::scrubs), 1U);
  EXPECT_EQ(c.total(Counter::damaged_records), 0U);
  EXPECT_TRUE(c.converged());
}

TEST(ApAntiEntropy, AStoreWithoutSumsAddsThemUpWhileItTakesWrites) {
  RepairingCluster c;
  c.fill(1, 3000, 10);
  c.run_for(seconds(2));
  c.crash(NodeId(2), kit::TurnHarness::Crash::kill);
  c.at(2).store().poke(env::Table::meta, wire::partition_meta_key(c.partition(), "sums"), std::nullopt);
  MUST(c.restart(NodeId(2)));
  c.fill(2, 4000, 10, 'n');
  c.run_for(seconds(70));
  EXPECT_EQ(c.counter(2, Counter::keys), 4000U);
  EXPECT_EQ(c.total(Counter::damaged_records), 0U);
  EXPECT_EQ(c.ap(2).status().comparisons.size(), 2U);
}

TEST(ApAntiEntropy, T38AComparisonThatBreaksOffProvesNothing) {
  RepairingCluster c(Merge::lww, 3, start_clean);
  c.fill(1, 2000, 100);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (const auto& [key, envelope] : c.contents(1)) c.submit(NodeId(1), kit::del(key));
  c.lose_hints(1);
  int pages = 0;
  c.set_filter([&](NodeId, const Outgoing& message) { return is<wire::PullReply>(message) && ++pages > 3; });
  c.heal_and_see();
  c.run_for(3 * purge_time);
  EXPECT_GT(c.counter(3, Counter::keys), 0U);
  EXPECT_EQ(c.total(Counter::purged), 0U);
  EXPECT_EQ(c.ap(1).status().holdups.back(), (Holdup{NodeId(3), Holdup::Why::comparing}));
  c.set_filter({});
  c.run_for(2 * purge_time);
  EXPECT_EQ(c.total(Counter::keys) + c.total(Counter::tombstones), 0U);
}

TEST(ApAntiEntropy, OnASlowLineNoPageIsSentTwiceAndWritesGetThrough) {
  RepairingCluster c(Merge::lww, 3, usual_pace);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.fill(1, 200, 1000);
  c.lose_hints(1);
  for (const NodeId node : nodes_of({1, 2})) c.set_rate(node, NodeId(3), 8000);
  c.heal_and_see();
  c.run_for(seconds(5));
  c.must(1, put("small", "v"), Level::all);
  c.run_for(seconds(35));
  EXPECT_TRUE(c.converged());
  EXPECT_LT(c.total(Counter::compare_bytes), 300'000U);
}

TEST(ApScrub, T37FindsWhatNobodyReadsAndMendsItFromTheOthers) {
  for (const auto& damage : {std::optional(Bytes("rot")), std::optional<Bytes>()}) {
    RepairingCluster c;
    c.must(1, put("k", "good"), Level::all);
    c.run_for(purge_time);  // the record is below the horizon
    c.at(2).store().poke(env::Table::state_ap, c.disk_key("k"), damage);
    c.run_for(seconds(70));
    EXPECT_EQ(c.counter(2, Counter::damaged_records), 1U);
    EXPECT_EQ(c.ap(2).status().role, ReplicaRole::owner);
    for (const std::uint32_t node : {1U, 2U, 3U}) EXPECT_EQ(c.must(node, get("k")).value, Bytes("good"));
  }
}

TEST(ApScrub, T37CopiesThatAreAllDamagedInDifferentPlacesMendEachOther) {
  RepairingCluster c;
  c.fill(1, 3, 10);
  c.run_for(purge_time);
  const auto whole = c.contents(1);
  std::uint32_t node = 0;
  for (const auto& [key, envelope] : whole)
    c.at(++node).store().poke(env::Table::state_ap, c.disk_key(key), Bytes("rot"));
  node = 0;
  for (const auto& [key, envelope] : whole) c.submit(NodeId(++node), get(key));
  c.run_for(purge_time);
  for (node = 1; node <= 3; ++node) {
    EXPECT_EQ(c.contents(node), whole);
    EXPECT_EQ(c.ap(node).status().role, ReplicaRole::owner);
  }
}

TEST(ApStaleness, AReadDuringASplitIsJudgedAfterItInTimeAndVersions) {
  RepairingCluster c;
  c.must(1, put("k", "0"), Level::all);
  c.must(3, get("k"));
  c.run_for(milliseconds(200));
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.must(1, put("k", "1"));
  c.must(1, put("k", "2"));
  c.run_for(seconds(4));
  c.must(3, get("k"));
  c.run_for(seconds(1));
  c.must(1, put("k", "after the read"));
  EXPECT_EQ(c.counter(3, Counter::reads_unchecked), 1U);
  c.heal_and_see();
  c.run_for(seconds(3));
  EXPECT_EQ(c.counter(3, Counter::reads_sampled), 2U);
  EXPECT_EQ(c.counter(3, Counter::reads_stale), 1U);
  EXPECT_EQ(c.counter(3, Counter::stale_10s), 1U);
  EXPECT_EQ(c.counter(3, Counter::behind_2), 1U);
}

}  // namespace
}  // namespace rift::ap
