#include "topology/region_copies.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "base/rng.h"
#include "topology/changes.h"
#include "topology/loss.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/regions.h"
#include "topology/verify.h"

namespace rift::topology::region_copies_test {
namespace {

using testing::HasSubstr;
using Moves = KeyspaceAlteration::Moves;

RegionCopies shares(std::string_view text) { return MUST(parse_region_copies(text)); }

// Each letter is the region of one member.
Catalog cluster_with(std::string_view regions, Mode mode, std::string_view factor) {
  std::vector<Member> members;
  for (std::uint32_t n = 1; n <= regions.size(); ++n) {
    const std::string name = std::to_string(n);
    members.push_back({.node = NodeId(n),
                       .client_address = "c" + name,
                       .peer_address = "p" + name,
                       .disk = {1, n},
                       .region = std::string(1, regions[n - 1])});
  }
  const Catalog founded = MUST(found({1, 2}, members));
  return MUST(create_keyspace(founded, {.name = "k", .mode = mode, .partitions = 12, .region_copies = shares(factor)}));
}

Result<Catalog> altered(const Catalog& map, KeyspaceAlteration change) {
  change.name = "k";
  return alter_keyspace(map, change);
}
Result<Catalog> with_shares(const Catalog& map, RegionCopies wanted) {
  return altered(map, {.name = {}, .read = {}, .write = {}, .region_copies = std::move(wanted)});
}
Result<Catalog> with_moves(const Catalog& map, Moves moves) {
  return altered(map, {.name = {}, .read = {}, .write = {}, .moves = moves});
}

Catalog after_moves(const Catalog& map, std::size_t most = 12) {
  std::vector<Arrival> arrivals;
  for (const Partition& partition : map.find("k")->partitions) arrivals.push_back({partition.id, partition.placement});
  arrivals.resize(most);
  return finish_moves(map, arrivals);
}

// The regions of each partition's replicas, such as "aab". All partitions must agree.
std::string regions_of(const Catalog& map) {
  MUST(verify(map));
  std::set<std::string> all;
  for (const Partition& partition : map.find("k")->partitions) {
    std::string regions;
    for (const NodeId owner : final_owners(partition)) regions += region_of(map, owner);
    std::ranges::sort(regions);
    all.insert(regions);
  }
  return all.size() == 1 ? *all.begin() : "the partitions differ";
}

TEST(RegionCopies, RefusesWhatNoClusterCouldHold) {
  for (const char* text : {"", "a", "a=", "a=1,", "a=-1", "a=1.5", "a=1;b=1", "a=99999999999"})
    EXPECT_FALSE(parse_region_copies(text)) << text;
  for (const char* text : {"=1", "a=0", "a=1,a=1", "A=1", "a=65", "a=4294967295,b=2", "a=40,b=40"})
    EXPECT_FALSE(check_region_copies(shares(text))) << text;
  const Catalog map = cluster_with("aab", Mode::cp, "a=2,b=1,c=0");
  EXPECT_THAT(with_shares(map, shares("a=1,b=2")).error().detail, HasSubstr("needs more nodes in b, which has 1"));
  EXPECT_THAT(altered(map, {.name = {}, .read = {}, .write = {}, .leader_region = "b", .region_copies = shares("a=2")})
                  .error()
                  .detail,
              HasSubstr("no replica in the leader region b"));
}

TEST(RegionCopies, AChangeMovesOnlyTheReplicasOfTheRegionsThatItChanges) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Rng random(seed);
    Catalog map = cluster_with("aaaaabbbbccc", seed % 2 == 0 ? Mode::cp : Mode::ap, "a=3,b=2");
    for (int step = 0; step < 5; ++step) {
      RegionCopies wanted;
      std::string expected;
      for (const char region : {'a', 'b', 'c'}) {
        const auto copies = static_cast<std::uint32_t>(random.between(region == 'c' && expected.empty() ? 1 : 0, 3));
        wanted.push_back({.region = std::string(1, region), .copies = copies});
        expected.append(copies, region);
      }
      const Catalog next = after_moves(MUST(with_shares(map, wanted)));
      ASSERT_EQ(regions_of(next), expected) << "seed " << seed;
      for (std::size_t i = 0; i < 12; ++i) {
        auto before = by_region(map, map.find("k")->partitions[i].owners);
        for (auto [region, now] : by_region(next, next.find("k")->partitions[i].owners)) {
          const auto stayed = std::ranges::count_if(
              now, [&, &old = before[region]](NodeId it) { return std::ranges::count(old, it) > 0; });
          EXPECT_EQ(stayed, std::min(std::ssize(now), std::ssize(before[region]))) << "seed " << seed;
        }
      }
      map = after_moves(MUST(with_moves(next, Moves::rebalance)));
      ASSERT_EQ(regions_of(map), expected) << "seed " << seed;
    }
  }
}

TEST(RegionCopies, AMemberIsReplacedOnlyWithinItsRegion) {
  for (const Mode mode : {Mode::cp, Mode::ap}) {
    const Catalog map = after_moves(MUST(remove_member(cluster_with("aaabbcc", mode, "a=2,b=1"), NodeId(1))));
    EXPECT_EQ(regions_of(map), "aab");
    EXPECT_THAT(remove_member(map, NodeId(2)).error().detail, HasSubstr("--replication-factor a=1,b=1"));
  }
}

TEST(RegionCopies, TheLossOfARegionBringsNoDataIntoAnother) {
  for (const Mode mode : {Mode::cp, Mode::ap}) {
    const Catalog whole = cluster_with("aaabcc", mode, "a=2,b=1");
    const Catalog map = MUST(accept_loss(whole, {.epoch = whole.epoch, .lost = {NodeId(4)}, .survivors = {}}));
    EXPECT_EQ(regions_of(map), "aa");
    EXPECT_EQ(regions_of(with_moves(map, Moves::rebalance).value_or(map)), "aa");
    EXPECT_EQ(regions_of(MUST(with_shares(map, shares("a=3")))), "aaa");
  }
}

TEST(RegionCopies, NeitherAPlainNumberNorALabelBringsDataIntoAnotherRegion) {
  const Catalog map = cluster_with("aaabb", Mode::cp, "a=2");
  KeyspaceAlteration plain{.name = {}, .read = {}, .write = {}, .copies = 2};
  EXPECT_THAT(altered(map, plain).error().detail, HasSubstr("--any-region"));
  plain.copies = 3;
  plain.drops_region_copies = true;
  EXPECT_EQ(regions_of(MUST(altered(map, plain))), "aab");
  EXPECT_THAT(label_member(map, NodeId(1), "b").error().detail, HasSubstr("n1 must stay in a"));
  EXPECT_FALSE(label_member(map, NodeId(4), ""));
  EXPECT_FALSE(label_member(map, NodeId(4), "a"));
  EXPECT_TRUE(label_member(map, NodeId(4), "c"));
  const Catalog moving = MUST(with_shares(cluster_with("ab", Mode::ap, "a=1"), shares("b=1")));
  EXPECT_THAT(label_member(moving, NodeId(1), "c").error().detail, HasSubstr("n1 must stay in a"));
}

TEST(RegionCopies, AfterAnAbortTheMapNamesEveryRegionThatKeepsData) {
  const Catalog moving = MUST(with_shares(cluster_with("aabbcc", Mode::ap, "a=2,b=2"), shares("a=2,c=2")));
  EXPECT_EQ(to_string(MUST(with_moves(moving, Moves::abort)).find("k")->region_copies), "a=2,b=2");
  const Catalog half = MUST(with_moves(after_moves(moving, 6), Moves::abort));
  MUST(verify(half));
  EXPECT_EQ(to_string(half.find("k")->region_copies), "a=2,c=2,b=2");
  for (const Partition& partition : half.find("k")->partitions)
    EXPECT_TRUE(lost_owners_of(*half.find("k"), partition).empty());
}

}  // namespace
}  // namespace rift::topology::region_copies_test
