#include "topology/moves.h"

#include <gtest/gtest.h>

#include <map>

#include "base/node_list.h"
#include "topology/changes.h"
#include "topology/loss.h"
#include "topology/owners.h"
#include "topology/verify.h"

namespace rift::topology {
namespace {

using Moves = KeyspaceAlteration::Moves;

Member member_with_disk(std::uint32_t n, std::uint64_t disk = 1) {
  const std::string name = std::to_string(n);
  return {.node = NodeId(n), .client_address = "c" + name, .peer_address = "p" + name, .disk = {disk, n}};
}

Catalog cluster_with_ap(std::uint32_t nodes, std::uint32_t partitions = 16) {
  std::vector<Member> members;
  for (std::uint32_t n = 1; n <= nodes; ++n) members.push_back(member_with_disk(n));
  const Catalog empty = MUST(found({1, 2}, members));
  return MUST(create_keyspace(empty, {.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = partitions}));
}

const std::vector<Partition>& partitions(const Catalog& catalog) { return catalog.find("carts")->partitions; }

Catalog alter(const Catalog& catalog, std::uint32_t copies, Moves moves = Moves::none) {
  Catalog next =
      MUST(alter_keyspace(catalog, {.name = "carts", .read = {}, .write = {}, .copies = copies, .moves = moves}));
  MUST(verify(next));
  return next;
}

std::vector<Arrival> arrivals(const Catalog& catalog) {
  std::vector<Arrival> all;
  for (const Partition& partition : partitions(catalog)) all.push_back({partition.id, partition.placement});
  return all;
}

Catalog finished(const Catalog& catalog) { return finish_moves(catalog, arrivals(catalog)); }

std::size_t copies_to_fetch(const Catalog& catalog) {
  std::size_t count = 0;
  for (const Partition& partition : partitions(catalog))
    count += holders_of(partition).size() - partition.owners.size();
  return count;
}

TEST(Moves, ARebalanceMovesNoMoreThanTheShareOfTheNewMember) {
  const Catalog moving = alter(MUST(add_member(cluster_with_ap(5), member_with_disk(6))), 0, Moves::rebalance);
  EXPECT_EQ(copies_to_fetch(moving), 8U);
  EXPECT_TRUE(names_merges_or_moves(moving));
  const Catalog done = finished(moving);
  std::map<NodeId, int> copies;
  for (const Partition& partition : partitions(done)) {
    EXPECT_TRUE(partition.next_owners.empty());
    for (const NodeId owner : partition.owners) ++copies[owner];
  }
  for (const auto& [node, count] : copies) EXPECT_EQ(count, 8) << to_string(node);
  EXPECT_EQ(alter(done, 0, Moves::rebalance), done);
}

TEST(Moves, TheOwnersStayUntilTheMoveIsFinished) {
  const Catalog before = cluster_with_ap(5, 1);
  const Catalog moving = alter(before, 5);
  EXPECT_EQ(partitions(moving)[0].owners, partitions(before)[0].owners);
  EXPECT_EQ(full_copies_of(*moving.find("carts"), partitions(moving)[0]), 3U);
  EXPECT_EQ(partitions(finished(moving))[0].owners.size(), 5U);
  const Catalog aborted = alter(moving, 0, Moves::abort);
  EXPECT_EQ(aborted.find("carts")->copies, 3U);
  EXPECT_TRUE(partitions(aborted)[0].next_owners.empty());
}

TEST(Moves, T41AnArrivalOfAnEarlierMoveFinishesNoLaterOne) {
  const Catalog first = alter(cluster_with_ap(5, 1), 4);
  for (const Catalog& later :
       {alter(first, 5), alter(alter(first, 0, Moves::abort), 4),
        MUST(replace_member(first, member_with_disk(partitions(first)[0].next_owners.back().value(), 2)))})
    EXPECT_EQ(finish_moves(later, arrivals(first)), later);
}

TEST(Moves, AMemberIsForgottenOnlyAfterItsPartitionsHaveMoved) {
  const Catalog leaving = MUST(remove_member(cluster_with_ap(5), NodeId(2)));
  for (const Partition& partition : partitions(leaving)) EXPECT_FALSE(holds(final_owners(partition), NodeId(2)));
  EXPECT_NE(forget_member(leaving, NodeId(2)).error().detail.find("still moving"), std::string::npos);
  const Catalog without = MUST(forget_member(finished(leaving), NodeId(2)));
  MUST(verify(without));
  const Catalog stays = alter(leaving, 0, Moves::abort);
  EXPECT_TRUE(is_active(stays, NodeId(2)));
  EXPECT_TRUE(holds(stays.find("_system")->partitions[0].owners, NodeId(2)));
}

TEST(Moves, AMoveGoesOnWithoutTheMembersThatAreLost) {
  const Catalog moving = alter(cluster_with_ap(5, 1), 5);
  const Partition& before = partitions(moving)[0];
  const auto lose = [&](std::vector<NodeId> lost) {
    return partitions(MUST(accept_loss(moving, {.epoch = moving.epoch, .lost = std::move(lost), .survivors = {}})))[0];
  };
  const Partition one_less = lose({before.next_owners.back()});
  EXPECT_EQ(one_less.next_owners.size(), 4U);
  EXPECT_GT(one_less.placement, before.placement);
  const Partition taken_over = lose(before.owners);
  EXPECT_EQ(taken_over.owners.size(), 2U);
  EXPECT_TRUE(taken_over.next_owners.empty());
}

TEST(MergePolicy, BelongsToApKeyspacesWithoutOneOrder) {
  const Catalog catalog = cluster_with_ap(3);
  EXPECT_FALSE(names_merges_or_moves(catalog));
  EXPECT_TRUE(
      names_merges_or_moves(MUST(create_keyspace(catalog, {.name = "a", .mode = Mode::ap, .merge = Merge::set}))));
  EXPECT_FALSE(create_keyspace(catalog, {.name = "a", .mode = Mode::cp, .merge = Merge::set}));
  EXPECT_FALSE(create_keyspace(catalog, {.name = "a", .mode = Mode::ap, .atomic = true, .merge = Merge::set}));
  EXPECT_FALSE(create_keyspace(catalog, {.name = "a", .mode = Mode::ap, .grace = true})) << "it is for teaching";
}

TEST(Moves, TheAdministratorOfAKeyspaceCannotCancelARemoval) {
  const KeyspaceAlteration abort{
      .name = "carts", .read = {}, .write = {}, .moves = Moves::abort, .may_change_members = false};
  EXPECT_TRUE(alter_keyspace(alter(cluster_with_ap(5), 5), abort).has_value());
  const auto refused = alter_keyspace(MUST(remove_member(cluster_with_ap(5), NodeId(2))), abort);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Code::denied);
}

std::vector<Arrival> begun_moves(const Catalog& catalog) {
  std::vector<Arrival> begun;
  for (const Partition& partition : partitions(catalog)) {
    if (!partition.next_owners.empty() && !partition.is_move_queued)
      begun.push_back({partition.id, partition.placement});
  }
  return begun;
}

TEST(Moves, AFewRunAtATimeUnlessAMemberIsNotReady) {
  const auto ready = [](NodeId) { return true; };
  const Catalog calm = cluster_with_ap(5);
  Catalog map = pace_moves(calm, alter(calm, 4), ready);
  EXPECT_EQ(pace_moves(map, map, ready), map);

  const Catalog released = pace_moves(map, map, [](NodeId node) { return node != NodeId(2); });
  EXPECT_EQ(begun_moves(released).size(), 16U);
  EXPECT_GT(released.epoch, map.epoch);
  EXPECT_GT(partitions(released).back().placement, partitions(map).back().placement);
  EXPECT_EQ(pace_moves(released, released, ready), released) << "a move that has begun goes on";
  EXPECT_FALSE(partitions(pace_moves(map, alter(map, 0, Moves::abort), ready)).back().is_move_queued);

  for (std::size_t left = 16; left > 0; --left) {
    ASSERT_EQ(begun_moves(map).size(), std::min(left, concurrent_moves_min));
    map = pace_moves(map, finish_moves(map, {begun_moves(map).back()}), ready);
    MUST(verify(map));
  }
  for (const Partition& partition : partitions(map)) EXPECT_EQ(partition.owners.size(), 4U);
}

}  // namespace
}  // namespace rift::topology
