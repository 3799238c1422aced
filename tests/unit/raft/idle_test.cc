// When a replica counts as idle, and what its owner may then exchange and report for it.
#include "cluster.h"

namespace rift::raft::test {
namespace {

// n1 leads, and every follower has answered a heartbeat with the newest commit index.
struct RaftIdle : ::testing::Test, Cluster {
  RaftIdle() : Cluster(3) {
    campaign(1);
    advance(2 * limits::heartbeat_interval);
  }
  bool is_idle(std::uint32_t id) { return raft(id).idle(now).has_value(); }
};

TEST_F(RaftIdle, NamesTheMessagesThatTheCoreWouldExchange) {
  ASSERT_TRUE(is_idle(1) && is_idle(2));
  const Idle leader = *raft(1).idle(now);
  const Idle::Exchange follower = raft(2).idle(now)->exchanges.at(0);
  ASSERT_EQ(leader.exchanges.size(), 2U);
  now = leader.next_heartbeat;
  tick(1);
  flush(1);
  const Envelope heartbeat = take_messages<Heartbeat>(1, 2).at(0);
  EXPECT_TRUE(heartbeat.message == leader.exchanges[0].sends);
  EXPECT_TRUE(heartbeat.message == follower.expects);
  step(heartbeat);
  const Envelope reply = take_messages<HeartbeatAck>(2, 1).at(0);
  EXPECT_TRUE(reply.message == follower.sends);
  EXPECT_TRUE(reply.message == leader.exchanges[0].expects);
}

TEST_F(RaftIdle, ALeaderIsNotIdleWhileAFollowerLacksAnEntry) {
  cut(1, 3);
  MUST(propose(1, {"x"}));
  flush(1);
  EXPECT_FALSE(is_idle(1));
  advance(2 * limits::heartbeat_interval);
  ASSERT_EQ(raft(1).commit(), raft(1).last_index());
  EXPECT_FALSE(is_idle(1));
  heal();
  advance(limits::election_timeout_min);
  EXPECT_TRUE(is_idle(1));
}

TEST_F(RaftIdle, ALeaderIsNotIdleWhileAReadWaits) {
  MUST(read(1));
  flush(1);
  EXPECT_FALSE(is_idle(1));
}

TEST_F(RaftIdle, NoReplicaIsIdleOnceItsPeerIsSilent) {
  now += limits::election_timeout_min;
  EXPECT_FALSE(is_idle(1));
  EXPECT_FALSE(is_idle(2));
}

TEST_F(RaftIdle, ReportedHeartbeatsKeepTheLeader) {
  const Term term = raft(1).term();
  now += 10 * limits::election_timeout_max;
  EXPECT_FALSE(raft(1).has_quorum_contact(now));
  for (const std::uint32_t follower : {2U, 3U}) {
    raft(1).heard_while_idle(NodeId(follower), context(1));
    raft(follower).heard_while_idle(NodeId(1), context(follower));
  }
  raft(1).sent_while_idle(now + limits::heartbeat_interval);
  EXPECT_TRUE(raft(1).has_quorum_contact(now));
  ASSERT_TRUE(is_idle(1));
  EXPECT_EQ(raft(1).idle(now)->next_heartbeat, now + limits::heartbeat_interval);
  advance(limits::election_timeout_max);
  EXPECT_EQ(leader(), 1U);
  EXPECT_EQ(raft(1).term(), term);
}

}  // namespace
}  // namespace rift::raft::test
