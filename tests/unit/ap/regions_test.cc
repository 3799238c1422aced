// LOCAL_MAJORITY and EACH_MAJORITY, on regions of four nodes: n1 to n4, n5 to n8, and so on.
#include <algorithm>

#include "kv/token.h"
#include "tests/kit/seeds.h"
#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

std::uint32_t region_number(NodeId node) { return (node.value() - 1) / 4; }

class RegionalCluster : public RepairingCluster {
 public:
  explicit RegionalCluster(std::vector<NodeId> owners, std::uint32_t count = 8, topology::Merge merge = {},
                           Tune tune = start_clean)
      : RepairingCluster(merge, count, std::move(tune)) {
    for (const NodeId node : nodes()) crash(node);
    topology::Catalog next = changed([&](topology::Keyspace& k) {
      k.copies = static_cast<std::uint32_t>(owners.size());
      k.partitions[0].owners = owners;
    });
    for (auto& [node, member] : next.members) member.region = "r" + std::to_string(region_number(node));
    change_catalog(next);
    for (const NodeId node : nodes()) MUST(restart(node));
    run_for(milliseconds(200));
  }
};

TEST(ApRegions, ALocalMajorityNeedsNoOtherRegion) {
  RegionalCluster c(kit::nodes_of({1, 2, 3, 5, 6, 7}));
  c.split(kit::nodes_of({1, 2}), kit::nodes_of({3, 4, 5, 6, 7, 8}));
  EXPECT_EQ(c.must(1, kit::put("k", "v"), Level::local_majority).receipt.reached, Level::local_majority);
  EXPECT_EQ(c.must(2, kit::get("k"), Level::local_majority).value, Bytes("v"));
  c.must(3, kit::put("other", "v"), Level::majority);
  for (const Level level : {Level::local_majority, Level::each_majority}) {
    const auto refused = c.call(NodeId(3), at_level(kit::put("k", "w"), level));
    EXPECT_EQ(refused->outcome, Outcome::not_done);
    EXPECT_TRUE(refused->why.ends_with("needs 2 of the replicas of k/0 in r0, but n3 can reach 1")) << refused->why;
  }
}

TEST(ApRegions, ALocalReadLeavesItsRegionOnlyForAToken) {
  RegionalCluster c(kit::nodes_of({1, 2, 3, 5, 6, 7}));
  const Response written = write_alone(c, 5, kit::put("k", "v"));
  EXPECT_FALSE(c.must(1, kit::get("k"), Level::local_majority).found);
  Request read = kit::get("k");
  read.seen = written.version;
  EXPECT_EQ(c.must(1, read, Level::local_majority).value, Bytes("v"));
}

TEST(ApRegions, ALocalRemoveFindsALocalAdd) {
  RegionalCluster c(kit::nodes_of({1, 2, 3, 5, 6, 7}), 8, topology::Merge::set);
  c.set_filter([](NodeId, const Outgoing& message) { return message.to > NodeId(2); });
  c.must(1, to_set(Verb::add, {"a", "b"}), Level::local_majority);
  c.set_filter({});
  c.must(3, to_set(Verb::remove, {"a"}), Level::local_majority);
  EXPECT_EQ(c.values(6, Level::each_majority), std::vector<std::string>{"b"});
}

TEST(ApRegions, AfterAnAcceptedLossALocalReadHearsMoreOwners) {
  RegionalCluster c(kit::nodes_of({1, 2, 3, 4, 5, 6}));
  c.isolate(NodeId(3));
  c.take_ownership(NodeId(4));
  EXPECT_EQ(c.call(NodeId(1), at_level(kit::get("k"), Level::local_majority))->outcome, Outcome::not_done);
  c.heal_and_see();
  c.run_for(seconds(5));
  c.isolate(NodeId(3));
  c.must(1, kit::get("k"), Level::local_majority);
}

TEST(ApRegions, ALossInAnotherRegionStopsNoLocalRead) {
  RegionalCluster c(kit::nodes_of({1, 2, 3, 5, 6, 7}));
  c.isolate(NodeId(3));
  c.change([](topology::Keyspace& k) {
    std::erase(k.partitions[0].owners, NodeId(7));
    k.partitions[0].lost.push_back({.node = NodeId(7), .region = "r1"});
  });
  c.must(1, kit::get("k"), Level::local_majority);
}

// Two nodes of r0 have each write, and r1 is cut off. Of two new disks, neither can vouch for the
// other: r1 alone may have a write at EACH_MAJORITY then.
TEST(ApRegions, ANewDiskCountsLocallyOnceItHasTheDataOfItsRegion) {
  for (const std::vector<NodeId>& replaced : {kit::nodes_of({1}), kit::nodes_of({1, 2})}) {
    std::vector<NodeId> recovering;
    RegionalCluster c(kit::nodes_of({1, 2, 3, 5, 6, 7}), 8, {}, [&](NodeId node, Options& options) {
      options.unclean_start = false;
      options.recovering = std::ranges::count(recovering, node) > 0;
    });
    c.isolate(NodeId(3));
    c.must(1, kit::put("k", "v"), Level::each_majority);
    for (const NodeId node : recovering = replaced) {
      c.crash(node);
      env::WriteBatch everything;
      for (const env::Table table : {env::Table::meta, env::Table::state_ap, env::Table::hint, env::Table::ledger})
        everything.erase_range(table, std::string_view("\0", 1), "\xff");
      MUST(c.at(node).store().apply(everything));
    }
    c.heal();
    for (const NodeId node : replaced) MUST(c.restart(node));
    c.split(kit::nodes_of({1, 2, 3, 4}), kit::nodes_of({5, 6, 7, 8}));
    c.run_for(seconds(5));
    if (replaced.size() == 1) c.split(kit::nodes_of({1, 3}), kit::nodes_of({2, 4, 5, 6, 7, 8}));
    const auto read = c.call(NodeId(1), at_level(kit::get("k"), Level::local_majority));
    EXPECT_EQ(read->outcome == Outcome::done, replaced.size() == 1) << read->why;
    EXPECT_EQ(read->found, replaced.size() == 1);
    EXPECT_EQ(c.call(NodeId(1), at_level(kit::get("k"), Level::majority))->outcome, Outcome::not_done);
  }
}

// Requests at random levels, while random nodes are cut off, the partition moves, and nodes learn
// of that late. No hint is delivered, so only the quorums and the moves carry the writes.
class OverlapTrial {
 public:
  explicit OverlapTrial(std::uint64_t seed) : random_(seed), c_(any_owners(), count), map_(c_.catalog()) {
    c_.set_filter([this](NodeId, const Outgoing& message) {
      const bool is_of_request = is<wire::Store>(message) || is<wire::Versions>(message);
      return is<wire::HintOffer>(message) || (is_of_request && random_.chance(0.3));
    });
  }

  void step() {
    c_.heal();
    std::vector<NodeId> away;
    const auto crowded = random_.below(3);
    for (const NodeId node : c_.nodes()) {
      if (random_.chance(region_number(node) == crowded ? 0.5 : 0.1)) away.push_back(node);
    }
    for (const NodeId node : c_.nodes()) {
      if (std::ranges::count(away, node) == 0) c_.split({node}, away, false);
    }
    for (int i = 0; i < 3; ++i) {
      key_ = key(++keys_);
      seen_.clear();
      for (int tries = 0; tries < 6 && seen_.empty(); ++tries) request(kit::put(key_, "v"));
      advance_move(away);
      for (int j = 0; j < 20 && !seen_.empty(); ++j) request(kit::get(key_));
      if (random_.chance(0.6) && !partition().next_owners.empty()) c_.run_for(milliseconds(1500));
    }
  }

  int overlaps = 0;
  int moves = 0;

 private:
  static constexpr std::uint32_t count = 12;
  struct Seen {
    Level level;
    std::uint32_t region;
    causal::Stamp stamp;
  };

  // No region has a single owner, and the last may have none.
  std::vector<NodeId> any_owners() {
    std::vector<NodeId> owners;
    for (std::uint32_t first = 1, end = random_.chance(0.6) ? count : count - 4; first < end; first += 4) {
      const auto shift = static_cast<std::uint32_t>(random_.below(4));
      for (std::uint32_t i = random_.chance(0.7) ? 3 : 2; i > 0; --i) owners.emplace_back(first + (shift + i) % 4);
    }
    return owners;
  }

  topology::Partition& partition() { return map_.keyspaces.at("k").partitions[0]; }

  void advance_move(const std::vector<NodeId>& away) {
    if (partition().next_owners.empty()) {
      map_.epoch = MapEpoch(map_.epoch.value() + 1);
      topology::move_to(map_.keyspaces.at("k"), partition(), any_owners());
    } else if (const NodeId first = partition().next_owners.front();
               epochs_[first] == map_.epoch && c_.ap(first.value()).may_finish_move()) {
      map_ = topology::finish_moves(map_, {{partition().id, partition().placement}});
      ++moves;
    }
    for (const NodeId node : c_.nodes()) {
      if (std::ranges::count(away, node) > 0 && random_.chance(0.5)) continue;
      epochs_[node] = map_.epoch;
      std::vector<NodeId> side = c_.nodes();
      std::erase_if(side, [&](NodeId n) { return std::ranges::count(away, n) != std::ranges::count(away, node); });
      c_.call(node, kit::get("wakes the replica"));
      c_.at(node).observe(kit::view_of(map_, node, random_.chance(0.8) ? side : c_.nodes()));
      c_.call(node, kit::get("wakes the replica"));
    }
  }

  static bool must_see(const Seen& read, const Seen& before) {
    if (read.level == Level::each_majority || before.level == Level::each_majority) return true;
    return read.level == before.level && (read.level == Level::majority || read.region == before.region);
  }

  void request(Request request) {
    constexpr Level levels[] = {Level::local_majority, Level::local_majority, Level::each_majority, Level::majority};
    const NodeId node(static_cast<std::uint32_t>(random_.between(1, count)));
    const bool writes = is_write(request.verb);
    request.level = levels[random_.below(4)];
    request.budget = milliseconds(20);
    const auto reply = c_.call(node, request);
    if (reply->outcome != Outcome::done || reply->receipt.degraded) return;
    const Seen now{request.level, region_number(node), stamp_of(reply->version)};
    for (const Seen& before : seen_) {
      if (writes || !must_see(now, before)) continue;
      ++overlaps;
      ASSERT_TRUE(now.stamp >= before.stamp) << to_string(now.level) << " misses " << to_string(before.level);
    }
    seen_.push_back(now);
  }

  Rng random_;
  RegionalCluster c_;
  topology::Catalog map_;
  std::map<NodeId, MapEpoch> epochs_;
  int keys_ = 0;
  std::string key_;
  std::vector<Seen> seen_;  // of key_
};

TEST(ApRegions, ReadsSeeWhatTheirLevelsOverlapThroughMoves) {
  int overlaps = 0;
  int moves = 0;
  for (std::uint64_t seed = 1; seed <= seed_count(20) && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    OverlapTrial trial(seed);
    for (int i = 0; i < 15 && !HasFailure(); ++i) trial.step();
    overlaps += trial.overlaps;
    moves += trial.moves;
  }
  EXPECT_GT(overlaps, 100);
  EXPECT_GT(moves, 0);
}

// The other region's owners alone would meet every majority of the whole partition.
TEST(ApRegions, AMoveWaitsForTheWritesOfEachRegion) {
  RegionalCluster c(kit::nodes_of({1, 2, 3, 5, 6, 7}));
  c.split(kit::nodes_of({1, 2}), kit::nodes_of({3, 4, 5, 6, 7, 8}));
  c.must(1, kit::put("k", "v"), Level::local_majority);
  c.begin_move({3, 4, 5, 6, 7});
  c.run_for(seconds(5));
  EXPECT_FALSE(c.may_finish_move());
  c.heal_and_see();
  c.finish_move();
  EXPECT_EQ(c.must(4, kit::get("k"), Level::local_majority).value, Bytes("v"));
}

TEST(ApRegions, ASingleDeadOwnerBlocksNoMove) {
  RegionalCluster c(kit::nodes_of({1, 5, 6}));
  c.split(kit::nodes_of({1}), kit::nodes_of({2, 3, 4, 5, 6, 7, 8}));
  c.begin_move({2, 5, 6});
  c.finish_move();
}

}  // namespace
}  // namespace rift::ap
