// Elections after the hint that the leader's process has ended.
#include "cluster.h"

namespace rift::raft::test {
namespace {

void hint_leader_gone(Cluster& cluster, std::uint32_t id, std::size_t ahead) {
  ASSERT_TRUE(cluster.raft(id).replace_leader(ahead, cluster.context(id)).has_value());
  cluster.flush(id);
}

// The followers have logs of any length, get the hint in any order, and one may be dead too.
TEST(RaftLeaderGone, OneTermFindsALeaderWithoutATimeout) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    Cluster cluster(5, seed);
    cluster.campaign(1);
    const Term term = cluster.raft(1).term();
    for (std::uint64_t entries = rng.below(4); entries > 0; --entries) {
      cluster.cut(1, static_cast<std::uint32_t>(rng.between(2, 5)));
      ASSERT_TRUE(cluster.propose(1, {"x"}).has_value());
      cluster.flush(1);
      cluster.settle();
    }
    cluster.kill(1);
    if (rng.chance(0.3)) cluster.kill(static_cast<std::uint32_t>(rng.between(2, 5)));
    for (std::vector<std::uint32_t> left{2, 3, 4, 5}; !left.empty();) {
      const std::uint32_t id = left[rng.below(left.size())];
      std::erase(left, id);
      if (cluster.is_up(id) && cluster.raft(id).leader() == NodeId(1)) hint_leader_gone(cluster, id, id - 2);
      if (rng.chance(0.5)) cluster.advance(rng.between(Duration(0), Duration(20ms)));
    }
    cluster.advance(20ms);
    ASSERT_NE(cluster.leader(), 0U);
    EXPECT_EQ(cluster.raft(cluster.leader()).term(), next(term));
  }
}

TEST(RaftLeaderGone, ADeafVoterCostsNoTimeout) {
  Cluster cluster(5);
  cluster.campaign(1);
  cluster.kill(1);
  for (const std::uint32_t id : {3U, 4U, 5U}) cluster.cut(id, 2);
  for (const std::uint32_t id : {2U, 3U, 4U, 5U}) {
    hint_leader_gone(cluster, id, id - 2);
    cluster.settle();
  }
  cluster.advance(100ms);
  EXPECT_EQ(cluster.leader(), 3U);
}

TEST(RaftLeaderGone, ALateSyncDoesNotCostTheTurn) {
  Cluster cluster(3);
  cluster.campaign(1);
  cluster.auto_sync = false;
  ASSERT_TRUE(cluster.propose(1, {"x"}).has_value());
  cluster.flush(1);
  cluster.settle();
  hint_leader_gone(cluster, 2, 1);
  cluster.sync(2);
  EXPECT_LT(cluster.raft(2).next_wake(), cluster.now + 20ms);
}

TEST(RaftLeaderGone, AFalseHintOfAMinorityDeposesNobody) {
  Cluster cluster(5);
  cluster.campaign(1);
  for (int i = 0; i < 20; ++i) {
    hint_leader_gone(cluster, 2, 0);
    hint_leader_gone(cluster, 3, 1);
    cluster.advance(100ms);
    ASSERT_EQ(cluster.raft(2).leader(), NodeId(1));
  }
  EXPECT_EQ(cluster.leaders().size(), 1U);
}

TEST(RaftLeaderGone, ALearnerOnlyForgetsTheLeader) {
  Cluster cluster(3, 1, {}, 1);
  cluster.campaign(1);
  hint_leader_gone(cluster, 4, 0);
  EXPECT_EQ(cluster.raft(4).leader(), NodeId());
  EXPECT_TRUE(cluster.network.empty());
}

}  // namespace
}  // namespace rift::raft::test
