#include "topology/regions.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "base/rng.h"
#include "topology/changes.h"
#include "topology/loss.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/verify.h"

namespace rift::topology::regions_test {
namespace {

using testing::HasSubstr;

// '-' is no region.
Member member_in(std::uint32_t n, char region) {
  const std::string name = std::to_string(n);
  return {.node = NodeId(n),
          .client_address = "c" + name,
          .peer_address = "p" + name,
          .disk = {1, n},
          .region = std::string(region == '-' ? 0 : 1, region)};
}

Result<Catalog> cluster_in(std::string_view regions) {
  std::vector<Member> members;
  for (std::uint32_t n = 0; n < regions.size(); ++n) members.push_back(member_in(n + 1, regions[n]));
  return found({1, 2}, members);
}

std::string system_voters(const Catalog& catalog) {
  const Keyspace& system = *catalog.find("_system");
  std::string regions;
  for (const NodeId node : group_spec(system, system.partitions[0]).voters) regions += region_of(catalog, node);
  std::ranges::sort(regions);
  return regions;
}

Catalog rebalanced(const Catalog& catalog) {
  return MUST(
      alter_keyspace(catalog, {.name = "k", .read = {}, .write = {}, .moves = KeyspaceAlteration::Moves::rebalance}));
}

// No region has two replicas more than one that has a free node.
void expect_spread(const Catalog& catalog) {
  MUST(verify(catalog));
  const Keyspace& keyspace = *catalog.find("k");
  const auto members = by_region(catalog, active_members(catalog));
  for (const Partition& partition : keyspace.partitions) {
    auto owners = by_region(catalog, final_owners(partition));
    ASSERT_EQ(final_owners(partition).size(), keyspace.copies);
    for (const auto& [poor, nodes] : members) {
      for (const auto& [rich, others] : members)
        ASSERT_TRUE(owners[poor].size() == nodes.size() || owners[rich].size() <= owners[poor].size() + 1);
    }
    ASSERT_TRUE(!members.contains(keyspace.leader_region) ||
                region_of(catalog, partition.owners[0]) == keyspace.leader_region);
  }
  const std::string voters = system_voters(catalog);
  for (const char region : voters)
    ASSERT_TRUE(members.size() < 3 || 2 * std::ranges::count(voters, region) < std::ssize(voters)) << voters;
}

void expect_even_load(const Catalog& catalog) {
  std::map<NodeId, int> copies;
  for (const Partition& partition : catalog.find("k")->partitions) {
    for (const NodeId owner : final_owners(partition)) ++copies[owner];
  }
  for (const auto& [region, nodes] : by_region(catalog, active_members(catalog))) {
    const auto [least, most] = std::ranges::minmax(nodes, {}, [&](NodeId node) { return copies[node]; });
    ASSERT_LE(copies[most], copies[least] + 1);
  }
}

TEST(Regions, ReplicasStaySpreadThroughRandomChanges) {
  for (std::uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Rng random(seed);
    const auto any_region = [&] { return static_cast<char>('a' + random.below(2 + seed % 3)); };
    const auto any_copies = [&] { return static_cast<std::uint32_t>(random.between(1, 6)); };
    std::string regions = "a";
    while (regions.size() < 9) regions += any_region();
    const KeyspaceSpec spec{.name = "k",
                            .mode = seed % 2 == 0 ? Mode::cp : Mode::ap,
                            .copies = any_copies(),
                            .partitions = 7,
                            .leader_region = seed % 4 == 0 ? "a" : ""};
    Catalog map = MUST(cluster_in(regions));
    map = MUST(create_keyspace(map, spec));
    for (std::uint32_t step = 0; step < 10; ++step) {
      expect_spread(map);
      const std::vector<NodeId> members = active_members(map);
      const NodeId node = members[random.below(members.size())];
      const std::uint64_t dice = random.below(members.size() > 6 ? 5 : 3);
      if (dice == 0) map = rebalanced(MUST(add_member(map, member_in(10 + step, any_region()))));
      if (dice == 1) map = rebalanced(MUST(label_member(map, node, std::string(1, any_region()))));
      if (dice == 2) map = MUST(alter_keyspace(map, {.name = "k", .read = {}, .write = {}, .copies = any_copies()}));
      if (dice == 3) map = MUST(remove_member(map, node));
      if (dice == 4 && spec.mode == Mode::cp && map.find("k")->copies > 2)
        map = MUST(accept_loss(map, {.epoch = map.epoch, .lost = {node}, .survivors = {}}));
      if (dice > 1) continue;
      expect_even_load(map);
      EXPECT_EQ(rebalanced(map), map);
    }
  }
}

TEST(Regions, TakeEffectWithTheLastLabel) {
  Catalog map = MUST(cluster_in("---------"));
  map = MUST(create_keyspace(map, {.name = "k", .partitions = 12}));
  for (std::uint32_t n = 0; n < 9; ++n) {
    EXPECT_FALSE(has_regions(map));
    EXPECT_EQ(rebalanced(map), map);
    map = MUST(label_member(map, NodeId(n + 1), std::string(1, "abc"[n / 3])));
  }
  expect_spread(rebalanced(map));
  expect_spread(MUST(alter_keyspace(map, {.name = "k", .read = {}, .write = {}, .leader_region = "c"})));
}

TEST(Regions, TheMapHasThreeVotersIfFiveWouldNotSurvive) {
  EXPECT_EQ(system_voters(MUST(cluster_in("aaabc"))), "abc");
  EXPECT_EQ(system_voters(MUST(cluster_in("aaabbc"))), "aabbc");
}

TEST(Regions, AReplacementKeepsItsRegion) {
  const Catalog map = MUST(cluster_in("abc"));
  Member member = member_in(2, '-');
  member.disk = {2, 2};
  EXPECT_EQ(replace_member(map, member)->member(NodeId(2))->region, "b");
  member.region = "a";
  EXPECT_THAT(replace_member(map, member).error().detail, HasSubstr("the cluster map says b"));
}

TEST(Regions, RefuseWhatCannotHold) {
  EXPECT_THAT(cluster_in("a-b").error().detail, HasSubstr("n2 has no region"));
  const Catalog map = MUST(cluster_in("abc"));
  EXPECT_THAT(add_member(map, member_in(4, '-')).error().detail, HasSubstr("node.region"));
  for (const char* name : {"EU", "1a", "a b", "a\x1b", "none"}) EXPECT_FALSE(label_member(map, NodeId(1), name));
  EXPECT_THAT(create_keyspace(map, {.name = "k", .leader_region = "d"}).error().detail, HasSubstr("are a, b, c"));
  EXPECT_FALSE(create_keyspace(map, {.name = "k", .mode = Mode::ap, .leader_region = "a"}));
  EXPECT_FALSE(create_keyspace(map, {.name = "k", .read = Level::local_majority}));
  EXPECT_FALSE(create_keyspace(map, {.name = "k", .mode = Mode::ap, .write = Level::local_majority, .atomic = true}));
}

}  // namespace
}  // namespace rift::topology::regions_test
