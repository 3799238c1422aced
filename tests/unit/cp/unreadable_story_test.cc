// Several replicas cannot read a record. They keep what they have, and a restart brings them back.
#include "health_story.h"
#include "tests/kit/misreading.h"

namespace rift::cp {
namespace {

class Unreadable : public HealthStory {
 protected:
  void reject(NodeId node) {
    group.run_for(50ms);
    kit::reject_record(store(node), env::Table::state_cp,
                       wire::cp_data_key(group.partition(), space(node).generation, "k7"));
  }
  void give_up(NodeId node) {
    reject(node);
    group.submit(node, kit::with_level(kit::get("k7"), Level::one));
    ASSERT_EQ(role(node), ReplicaRole::repair);
  }
  void restart(const std::vector<NodeId>& nodes) {
    for (const NodeId node : nodes) {
      group.crash(node, Crash::kill);
      MUST(group.restart(node));
    }
    group.run_for(5s);
  }
  ReplicaRole role(NodeId node) { return group.replica(node).status().role; }
};

TEST_F(Unreadable, OnAllReplicasLosesNothingOnceItDecodesAgain) {
  for (const NodeId node : group.all()) give_up(node);
  restart(group.all());
  for (const NodeId node : group.all()) {
    EXPECT_EQ(role(node), ReplicaRole::quarantined);
    kit::accept_records(store(node));
  }
  restart(group.all());
  for (int i = 0; i < 20; ++i) EXPECT_EQ(group.read(NodeId(1), "k" + std::to_string(i)), "v" + std::to_string(i));
  write(20, 40);
  expect_same_state();
}

TEST_F(Unreadable, OnAMajorityIsRepairedFromTheLastSoundReplica) {
  const auto damaged = group.others(group.follower_of(group.elect()));
  for (const NodeId node : damaged) reject(node);
  group.submit(group.elect(), kit::put("k7", "new"));
  group.run_for(5s);
  for (const NodeId node : damaged) ASSERT_EQ(role(node), ReplicaRole::repair);
  restart(damaged);
  for (const NodeId node : damaged) EXPECT_EQ(group.read(node, "k7"), "new");
  expect_same_state();
}

TEST_F(Unreadable, InAllLogsAtTheStartLosesNothing) {
  for (const NodeId node : group.all()) {
    kit::reject_record(store(node), env::Table::log,
                       wire::log_key(group.partition(), space(node).group, group.replica(node).status().last));
  }
  restart(group.all());
  for (const NodeId node : group.all()) {
    EXPECT_EQ(role(node), ReplicaRole::repair);
    kit::accept_records(store(node));
  }
  restart(group.all());
  EXPECT_EQ(group.read(NodeId(1), "k19"), "v19");
}

TEST_F(Unreadable, LeavesTheVoteInTheStore) {
  const NodeId leader = group.elect();
  give_up(leader);
  const auto stored =
      MUST(store(leader).get(env::Table::meta, wire::partition_meta_key(group.partition(), "hard_state")));
  EXPECT_EQ(MUST(wire::decode_hard_state(*stored)).vote, leader);
}

TEST_F(Unreadable, AReplicaWhoseLogHasShrunkStaysSilent) {
  const NodeId leader = group.elect();
  group.isolate(leader);
  group.submit(leader, kit::put("k1", "durable"));
  group.run_for(20ms);
  const LogIndex last = group.replica(leader).status().last;
  give_up(leader);
  kit::accept_records(store(leader));
  store(leader).poke(env::Table::log, wire::log_key(group.partition(), space(leader).group, last), std::nullopt);
  restart({leader});
  EXPECT_EQ(role(leader), ReplicaRole::repair);
}

TEST_F(Unreadable, IsNotPassedOnInASnapshot) {
  const NodeId leader = group.elect();
  const NodeId receiver = group.follower_of(leader);
  damage_value(leader, "k3");
  give_up(receiver);
  group.run_for(5s);
  ASSERT_EQ(counter(receiver, Counter::snapshots_installed), 0U);
  restart({leader, receiver});
  expect_same_state();
}

}  // namespace
}  // namespace rift::cp
