// Writes and leadership when a disk is full, slow or hanging.
#include "group.h"

#include "tests/unit/cp/group.h"

namespace rift::cp {
namespace {

using kit::del;
using kit::put;

TEST(CpWrites, AFullDiskTakesDeletesOnlyAndHandsOver) {
  Group group;
  const NodeId leader = group.elect();
  EXPECT_EQ(group.must_call(leader, put("k", "v")).outcome, Outcome::done);
  group.at(leader).store().set_pressure(env::Pressure::disk_full);
  const auto ids = group.submit(leader, {put("k", "more"), del("k")});
  std::optional<Response> deleted;
  ASSERT_TRUE(group.run_until([&] { return (deleted = group.take_reply(leader, ids[1])).has_value(); }));
  EXPECT_EQ(group.take_reply(leader, ids[0])->code, Code::disk_full);
  EXPECT_EQ(deleted->outcome, Outcome::done);
  EXPECT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader).value_or(leader) != leader; }, 1s));
}

// Tells `node` which other disks are full.
void tell_full(Group& group, NodeId node, std::set<NodeId> full, std::vector<NodeId> reachable) {
  group.at(node).observe(std::make_shared<const topology::View>(
      topology::View{.catalog = std::make_shared<const topology::Catalog>(group.catalog()),
                     .self = node,
                     .reachable = std::move(reachable),
                     .full = std::move(full)}));
}

TEST(CpWrites, AFullLeaderHandsOverToOneWithRoom) {
  for (const bool is_first_full : {true, false}) {
    Group group;
    const NodeId leader = group.elect();
    group.write(put("k", "v"));
    group.expect_convergence();
    group.run_for(50ms);  // both followers have acknowledged the whole log
    const auto others = group.others(leader);
    const NodeId full = is_first_full ? others.front() : others.back();
    const NodeId well = is_first_full ? others.back() : others.front();
    tell_full(group, leader, {full}, group.all());
    group.at(leader).store().set_pressure(env::Pressure::disk_full);
    EXPECT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader) == well; }, 400ms))
        << to_string(full);
  }
}

TEST(CpWrites, AFullLeaderStaysIfTheOthersAreFullToo) {
  Group group;
  const NodeId leader = group.elect();
  tell_full(group, leader, {group.others(leader).front(), group.others(leader).back()}, group.all());
  group.at(leader).store().set_pressure(env::Pressure::disk_full);
  EXPECT_FALSE(group.run_until([&] { return group.with_role(ReplicaRole::leader) != leader; }, 2s));
}

TEST(CpWrites, AFullLeaderHandsOverAgainIfItsSuccessorHasJustDied) {
  for (const bool is_first_dead : {true, false}) {
    Group group;
    const NodeId leader = group.elect();
    group.expect_convergence();
    group.run_for(50ms);
    const auto others = group.others(leader);
    group.crash(is_first_dead ? others.front() : others.back());
    group.at(leader).store().set_pressure(env::Pressure::disk_full);
    const NodeId well = is_first_dead ? others.back() : others.front();
    EXPECT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader) == well; }, 2s)) << is_first_dead;
  }
}

TEST(CpWrites, WhilePutsAreRefusedTheHistoryGivesUpDeletedLargeValues) {
  Group group;
  const NodeId leader = group.elect();
  const auto others = group.others(leader);
  const std::string large(32 * limits::kibi, 'v');
  group.submit(leader, {put("deleted", large), put("in the same record", "v")});
  group.run_for(100ms);
  group.write(put("kept", large));
  group.write(del("deleted"));
  const auto swept_when_full = [&](std::set<NodeId> full) {
    tell_full(group, leader, std::move(full), group.all());
    group.run_for(1s);
    return group.replica(leader).applied().swept;
  };
  EXPECT_EQ(swept_when_full({others[0]}), Revision(0));
  EXPECT_EQ(swept_when_full({others[0], others[1]}), Revision(2));
}

TEST(CpWrites, AFullLeaderKeepsTheHistoryIfTheOthersHaveRoom) {
  Group group;
  const NodeId leader = group.elect();
  group.write(put("k", std::string(32 * limits::kibi, 'v')));
  group.write(del("k"));
  tell_full(group, leader, {}, group.all());
  group.at(leader).store().set_pressure(env::Pressure::disk_full);
  group.run_for(1s);
  EXPECT_EQ(group.replica(leader).applied().compacted, Revision(0));
}

// A leader with free space must also watch the disks of its followers. Otherwise a full follower
// would store puts until not even deletes fit.
TEST(CpWrites, ALeaderWithRoomTakesNoPutsForAMajorityWithout) {
  Group group;
  const NodeId leader = group.elect();
  const auto others = group.others(leader);
  const auto tell = [&](std::set<NodeId> full, std::vector<NodeId> reachable) {
    tell_full(group, leader, std::move(full), std::move(reachable));
  };
  tell({others[0]}, group.all());
  EXPECT_EQ(group.must_call(leader, put("k", "v")).outcome, Outcome::done) << "a majority has room";
  tell({others[0], others[1]}, group.all());
  const Response refused = group.must_call(leader, put("k", "more"));
  EXPECT_EQ(refused.code, Code::disk_full);
  EXPECT_EQ(refused.outcome, Outcome::not_done);
  EXPECT_EQ(group.must_call(leader, del("k")).outcome, Outcome::done);
  Request txn = del("k");
  txn.verb = Verb::txn;
  txn.operands.emplace().then_steps = {{.verb = Verb::del, .key = "k"}};
  EXPECT_EQ(group.must_call(leader, txn).outcome, Outcome::done);
  txn.operands->else_steps = {{.verb = Verb::put, .key = "k"}};
  EXPECT_EQ(group.must_call(leader, txn).code, Code::disk_full);
  auto without = group.all();
  std::erase(without, others[1]);
  tell({others[0]}, without);
  EXPECT_EQ(group.must_call(leader, put("k", "more")).code, Code::disk_full) << "it would take the full one";
}

// A store that cannot keep up refuses puts; reads and deletes continue.
TEST(CpWrites, AStalledStoreRefusesPutsAndTakesDeletes) {
  Group group({.nodes = 1});  // no other node could lead
  const NodeId leader = group.elect();
  EXPECT_EQ(group.must_call(leader, put("k", "v")).outcome, Outcome::done);
  group.at(leader).store().set_pressure(env::Pressure::stalled);
  const auto response = group.must_call(leader, put("k", "w"));
  EXPECT_EQ(response.code, Code::overloaded);
  EXPECT_EQ(response.outcome, Outcome::not_done);
  EXPECT_EQ(group.read(leader, "k"), "v");
  EXPECT_EQ(group.must_call(leader, del("k")).outcome, Outcome::done);
  EXPECT_EQ(group.read(leader, "k"), "<absent>");
}

class Pressed : public ::testing::TestWithParam<env::Pressure> {
 protected:
  void press(NodeId node, env::Pressure pressure) { group.at(node).store().set_pressure(pressure); }
  bool leads_another_than(NodeId old) {
    const auto leader = group.with_role(ReplicaRole::leader);
    return leader && *leader != old;
  }
  // Counts how often the leader changes.
  int count_moves(Duration time) {
    int moves = 0;
    std::optional<NodeId> last = group.with_role(ReplicaRole::leader);
    for (Duration spent{}; spent < time; spent += 1ms) {
      group.run_for(1ms);
      const auto leader = group.with_role(ReplicaRole::leader);
      if (leader && last && *leader != *last) ++moves;
      if (leader) last = leader;
    }
    return moves;
  }
  // Prevents transfers to the preferred leader, which would count as changes.
  static CpReplica::Options calm() {
    CpReplica::Options options;
    options.spread_after = 10min;
    return options;
  }
  Group group{{}, calm()};
};

// The leader under store pressure refuses all that it is asked. It must still transfer its
// leadership, and the client whose write it refused must get a correct answer.
TEST_P(Pressed, ALeaderThatRefusesEveryWriteHandsOver) {
  const NodeId leader = group.elect();
  group.run_for(50ms);  // both followers have acknowledged the whole log
  press(leader, GetParam());
  const auto refused = group.must_call(leader, put("k", "v"));
  EXPECT_EQ(refused.code, GetParam() == env::Pressure::stalled ? Code::overloaded : Code::disk_full);
  EXPECT_EQ(refused.outcome, Outcome::not_done);
  EXPECT_TRUE(group.replica(leader).status().pending > 0 || !group.replica(leader).is_leader())
      << "the write itself has made it hand over";
  ASSERT_TRUE(group.run_until([&] { return leads_another_than(leader); }, 400ms));
  EXPECT_EQ(group.write(put("k", "v")).outcome, Outcome::done);
  const auto history = group.replica(leader).status().history;
  EXPECT_TRUE(
      std::any_of(history.begin(), history.end(), [](const auto& it) { return it.reason == "store_pressure"; }));
}

// The clients are idle or avoid this leader. It must transfer its leadership anyway, so that
// another node leads when they return.
TEST_P(Pressed, ALeaderThatIsAskedNothingHandsOver) {
  const NodeId leader = group.elect();
  press(leader, GetParam());
  ASSERT_TRUE(group.run_until([&] { return leads_another_than(leader); }, 400ms));
  EXPECT_EQ(group.write(put("k", "v")).outcome, Outcome::done);
}

TEST_P(Pressed, TheLeadershipFindsTheOneThatIsNot) {
  for (const NodeId well : group.all()) {
    for (const NodeId node : group.all()) press(node, node == well ? env::Pressure::none : GetParam());
    EXPECT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader) == well; }, 2s)) << to_string(well);
    EXPECT_LE(count_moves(30s), 0) << "it rests there";
    EXPECT_EQ(group.write(put("k", "v")).outcome, Outcome::done);
  }
}

// The only node that could take the puts is farther away than the others. So while clients delete,
// it never has as much of the log as they have.
TEST_P(Pressed, TheLeadershipFindsTheOneThatIsNotAtTheEndOfALongerLine) {
  const NodeId well(3);
  group.move_leadership(NodeId(1));
  for (const NodeId near : {NodeId(1), NodeId(2)}) {
    group.set_delay(near, well, 10ms);
    group.set_delay(well, near, 10ms);
  }
  group.run_for(50ms);
  for (const NodeId near : {NodeId(1), NodeId(2)}) press(near, GetParam());
  for (int i = 0; i < 2000; ++i) {
    if (const auto leader = group.with_role(ReplicaRole::leader)) group.submit(*leader, del("k"));
    group.run_for(1ms);
  }
  EXPECT_EQ(group.with_role(ReplicaRole::leader), well);
  EXPECT_EQ(group.write(put("k", "v")).outcome, Outcome::done);
}

// If all nodes are under pressure, the leadership may move once around in ten seconds, but not
// endlessly. Deletes are still accepted meanwhile.
TEST_P(Pressed, WhereNobodyIsBetterTheLeadershipRests) {
  group.elect();
  for (const NodeId node : group.all()) press(node, GetParam());
  EXPECT_LE(count_moves(9s), 3);
  EXPECT_LE(count_moves(30s), 10);
  EXPECT_EQ(group.write(del("k")).outcome, Outcome::done);
}

INSTANTIATE_TEST_SUITE_P(CpWrites, Pressed, ::testing::Values(env::Pressure::stalled, env::Pressure::disk_full));

TEST(CpWrites, TooMuchUncommittedIsRefusedAsNotDone) {
  CpReplica::Options base;
  base.raft.uncommitted_bytes_max = 64 * limits::kibi;
  base.uncommitted_entries_max = 1000;
  Group group({}, base);
  const NodeId leader = group.elect();
  for (const NodeId n : group.others(leader)) group.hold_disk(n);
  for (int i = 0; i < 3; ++i) group.submit(leader, put("k", std::string(20'000, 'v')));
  const auto response = group.must_call(leader, put("k", std::string(20'000, 'v')));
  EXPECT_EQ(response.code, Code::overloaded);
  EXPECT_EQ(response.outcome, Outcome::not_done);
}

// A write entered the write queue before the store came under pressure. It must be checked again
// before it is proposed.
TEST(CpWrites, HeldWritesAreJudgedAgainBeforeTheyAreProposed) {
  CpReplica::Options base;
  base.uncommitted_entries_max = 1;
  Group group({}, base);
  const NodeId leader = group.elect();
  for (const NodeId n : group.others(leader)) group.hold_disk(n);
  const RequestId proposed = group.submit(leader, put("k", "a"));
  const RequestId held = group.submit(leader, put("k", "b"));
  group.at(leader).store().set_pressure(env::Pressure::stalled);
  for (const NodeId n : group.others(leader)) group.release_disk(n);
  std::optional<Response> refused;
  ASSERT_TRUE(group.run_until([&] { return (refused = group.take_reply(leader, held)).has_value(); }));
  EXPECT_EQ(refused->code, Code::overloaded);
  EXPECT_EQ(refused->outcome, Outcome::not_done);
  EXPECT_EQ(group.take_reply(leader, proposed)->outcome, Outcome::done);
}

// Trap 31: the heartbeats of the leader do not wait for its disk, so no follower would campaign.
// The leader must step down itself.
TEST(CpWrites, ALeaderWhoseDiskHangsLetsAnotherOneLead) {
  Group group;
  const NodeId leader = group.elect();
  group.hold_disk(leader);
  group.submit(leader, put("k", "v"));
  const auto other_leads = [&] {
    const auto others = group.others(leader);
    return std::any_of(others.begin(), others.end(), [&](NodeId n) { return group.replica(n).is_leader(); });
  };
  EXPECT_TRUE(group.run_until(other_leads, 3s));
  EXPECT_FALSE(group.replica(leader).is_leader());
  const auto others = group.others(leader);
  const NodeId next = group.replica(others.front()).is_leader() ? others.front() : others.back();
  EXPECT_EQ(group.must_call(next, put("k", "w")).outcome, Outcome::done);
}

// After the commit, the leader's disk gets twice the time that the other disks have needed.
TEST(CpWrites, ALeaderIsPatientWithItsDiskIfAllDisksAreSlow) {
  Group group;
  const NodeId leader = group.elect();
  group.hold_disk(leader);
  for (const NodeId other : group.others(leader)) group.hold_disk(other);
  group.submit(leader, put("k", "v"));
  group.run_for(1s);
  for (const NodeId other : group.others(leader)) group.release_disk(other);
  const auto has_stepped_down = [&] { return !group.replica(leader).is_leader(); };
  EXPECT_FALSE(group.run_until(has_stepped_down, 1500ms));
  EXPECT_TRUE(group.run_until(has_stepped_down, 1s));
}

TEST(CpWrites, ALeaderWhoseDiskKeepsUpStaysThroughEverySlowSync) {
  Group group;
  const NodeId leader = group.elect();
  const Term term = group.replica(leader).status().term;
  for (int i = 0; i < 8; ++i) {
    group.hold_disk(leader);
    const RequestId id = group.submit(leader, put("k", std::to_string(i)));
    group.run_for(300ms);
    EXPECT_FALSE(group.take_reply(leader, id).has_value());  // committed, but not on this disk
    group.release_disk(leader);
    ASSERT_TRUE(group.run_until([&] { return group.take_reply(leader, id).has_value(); }));
  }
  EXPECT_TRUE(group.replica(leader).is_leader());
  EXPECT_EQ(group.replica(leader).status().term, term);
}

TEST(CpWrites, WhatALeaderHoldsBesideAHangingDiskIsBounded) {
  CpReplica::Options base;
  base.raft.uncommitted_bytes_max = 64 * limits::kibi;
  Group group({}, base);
  const NodeId leader = group.elect();
  group.hold_disk(leader);
  std::size_t refused = 0;
  for (int i = 0; i < 40; ++i) {
    const RequestId id = group.submit(leader, put("k", std::string(20'000, 'v')));
    group.run_for(5ms);  // committed by the other two
    const auto reply = group.take_reply(leader, id);
    if (!reply) continue;
    EXPECT_EQ(reply->code, Code::overloaded);
    EXPECT_EQ(reply->outcome, Outcome::not_done);
    ++refused;
  }
  EXPECT_GE(refused, 34U);
  const auto status = group.replica(leader).status();
  EXPECT_LT(status.last - status.applied, 8U);
  group.release_disk(leader);
  group.run_for(100ms);
  EXPECT_EQ(group.must_call(leader, put("k", "v")).outcome, Outcome::done);
}

}  // namespace
}  // namespace rift::cp
