#include "chaos/experiment/group_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace rift::chaos::experiment {
namespace {

using std::chrono::seconds;

constexpr PartitionId watched_partition{7};
const std::vector<NodeId> owners = {NodeId(1), NodeId(2), NodeId(3)};

// Three replicas; those that claim to lead have a term.
Statuses statuses(const std::map<std::uint32_t, std::uint64_t>& leaders,
                  std::vector<std::uint64_t> applied = {9, 9, 9}) {
  Statuses all;
  for (std::uint32_t n = 1; n <= 3; ++n) {
    ReplicaStatus& replica = all[NodeId(n)].replicas.emplace_back();
    replica.partition = watched_partition;
    replica.role = leaders.contains(n) ? ReplicaRole::leader : ReplicaRole::follower;
    replica.term = Term(leaders.contains(n) ? leaders.at(n) : 1);
    replica.commit = replica.applied = LogIndex(applied[n - 1]);
    replica.voters = owners;
    replica.settled = true;
  }
  return all;
}

TEST(GroupWatch, BelievesTheLeaderOfTheHighestTerm) {
  GroupWatch watch(watched_partition, owners);
  watch.observe(Time(seconds(1)), statuses({{1, 2}}), std::nullopt);
  EXPECT_EQ(watch.leader(), NodeId(1));
  watch.observe(Time(seconds(2)), statuses({{1, 2}, {3, 4}}), std::nullopt);
  EXPECT_EQ(watch.leader(), NodeId(3));
  watch.observe(Time(seconds(3)), statuses({}), std::nullopt);
  EXPECT_FALSE(watch.leader().has_value());
}

TEST(GroupWatch, TellsWhenTheCutOffLeaderSteppedDown) {
  GroupWatch watch(watched_partition, owners);
  watch.observe(Time(seconds(1)), statuses({{1, 2}}), std::nullopt);
  watch.begin_fault(Time(seconds(5)));
  watch.observe(Time(seconds(6)), statuses({{1, 2}, {3, 4}}), std::nullopt);
  check::RowFacts facts;
  watch.add_to(facts);
  EXPECT_TRUE(facts.leader_changed);
  EXPECT_FALSE(facts.stepped_down_after.has_value());
  EXPECT_EQ(facts.terms_grown, 2U);
  watch.observe(Time(seconds(7)), statuses({{3, 4}}), std::nullopt);
  watch.add_to(facts);
  EXPECT_EQ(facts.stepped_down_after, seconds(2));
}

TEST(GroupWatch, TellsWhenAllReplicasHadCaughtUp) {
  GroupWatch watch(watched_partition, owners);
  watch.observe(Time(seconds(1)), statuses({{1, 2}}), std::nullopt);
  watch.begin_fault(Time(seconds(2)));
  watch.end_fault(Time(seconds(3)));
  check::RowFacts facts;
  for (const std::uint64_t third : {2U, 8U, 9U}) {
    watch.add_to(facts);
    EXPECT_FALSE(facts.caught_up_after.has_value());
    watch.observe(Time(seconds(3 + third)), statuses({{1, 2}}, {9, 9, third}), std::nullopt);
  }
  watch.add_to(facts);
  EXPECT_EQ(facts.caught_up_after, seconds(9));
}

}  // namespace
}  // namespace rift::chaos::experiment
