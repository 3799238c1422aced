#include "group.h"

#include "tests/unit/cp/group.h"

namespace rift::cp {
namespace {

using kit::cas_absent;
using kit::cas_value;
using kit::del;
using kit::op_of;
using kit::put;
using kit::with_budget;
using kit::with_level;
using kit::with_op;

TEST(CpWrites, PutGetCasDelWithReceipts) {
  Group group;
  const NodeId leader = group.elect();
  const auto written = group.must_call(leader, put("k", "one"));
  EXPECT_EQ(written.code, Code::ok);
  EXPECT_EQ(written.outcome, Outcome::done);
  EXPECT_EQ(written.receipt.reached, Level::majority);
  EXPECT_EQ(written.receipt.leader, leader);
  EXPECT_EQ(written.receipt.served_by, leader);
  EXPECT_GE(written.receipt.acknowledged_by.size(), 2U);
  EXPECT_GT(written.receipt.index, LogIndex(1));
  EXPECT_EQ(written.version.modify_revision, Revision(1));
  EXPECT_EQ(group.must_call(leader, cas_value("k", "one", "two")).code, Code::ok);
  const auto failed = group.must_call(leader, cas_absent("k", "three"));
  EXPECT_EQ(failed.code, Code::condition_failed);
  EXPECT_EQ(failed.outcome, Outcome::not_done);
  EXPECT_EQ(failed.value, Bytes("two"));
  EXPECT_EQ(group.read(leader, "k"), "two");
  EXPECT_EQ(group.must_call(leader, del("k")).version.modify_revision, Revision(3));
  const auto absent = group.must_call(leader, kit::get("k"));
  EXPECT_FALSE(absent.found);
  EXPECT_EQ(absent.version.modify_revision, Revision(3));
  group.expect_convergence();
}

TEST(CpWrites, ARoundOfManyIsOneEntryAndOneAppliedRecord) {
  Group group;
  const NodeId leader = group.elect();
  const auto before = group.replica(leader).status();
  std::vector<Request> round;
  for (int i = 0; i < 64; ++i) round.push_back(put("k" + std::to_string(i), "v"));
  const auto ids = group.submit(leader, std::move(round));
  for (const RequestId id : ids) {
    std::optional<Response> reply;
    ASSERT_TRUE(group.run_until([&] { return (reply = group.take_reply(leader, id)).has_value(); }));
    EXPECT_EQ(reply->outcome, Outcome::done);
  }
  EXPECT_EQ(group.replica(leader).status().last - before.last, 1U);
  EXPECT_EQ(group.replica(leader).applied().revision, Revision(64));
}

TEST(CpWrites, AFollowerNamesTheLeader) {
  Group group;
  const NodeId leader = group.elect();
  const auto refused = group.must_call(group.follower_of(leader), put("k", "v"));
  EXPECT_EQ(refused.code, Code::not_leader);
  EXPECT_EQ(refused.outcome, Outcome::not_done);
  EXPECT_EQ(refused.receipt.leader, leader);
}

TEST(CpWrites, NothingIsAcknowledgedBeforeAMajorityIsOnDisk) {
  Group group;
  const NodeId leader = group.elect();
  for (const NodeId n : group.others(leader)) group.hold_disk(n);
  const RequestId id = group.submit(leader, with_budget(put("k", "v"), 5s));
  group.run_for(200ms);
  EXPECT_FALSE(group.take_reply(leader, id).has_value());
  group.release_disk(group.follower_of(leader));
  std::optional<Response> reply;
  EXPECT_TRUE(group.run_until([&] { return (reply = group.take_reply(leader, id)).has_value(); }, 1s));
  EXPECT_EQ(reply->outcome, Outcome::done);
}

TEST(CpWrites, AWriteAtOneIsServedAsMajorityAndSaysSo) {
  Group group;
  const auto response = group.write(with_level(put("k", "v"), Level::one));
  EXPECT_EQ(response.receipt.asked, Level::one);
  EXPECT_EQ(response.receipt.reached, Level::majority);
}

TEST(CpWrites, AllWaitsForEveryVoter) {
  Group group;
  const NodeId leader = group.elect();
  const auto response = group.must_call(leader, with_level(put("k", "v"), Level::all));
  EXPECT_EQ(response.outcome, Outcome::done);
  EXPECT_EQ(response.receipt.reached, Level::all);
  EXPECT_EQ(response.receipt.acknowledged_by.size(), 3U);
}

TEST(CpWrites, AllIsRefusedBeforeProposingWhenAVoterIsKnownToBeDown) {
  Group group;
  const NodeId leader = group.elect();
  const LogIndex last = group.replica(leader).status().last;
  group.split({group.follower_of(leader)});
  const auto response = group.must_call(leader, with_level(put("k", "v"), Level::all));
  EXPECT_EQ(response.code, Code::level_unreachable);
  EXPECT_EQ(response.outcome, Outcome::not_done);
  EXPECT_EQ(group.replica(leader).status().last, last);
}

TEST(CpWrites, AllThatIsLostOnTheWayIsDoneWithTheLevelNotReached) {
  Group group;
  const NodeId leader = group.elect();
  group.isolate(group.follower_of(leader));  // the views do not show it yet
  const Time begin = group.now();
  const auto response = group.must_call(leader, with_budget(with_level(put("k", "v"), Level::all), 400ms));
  EXPECT_EQ(response.outcome, Outcome::done);
  EXPECT_EQ(response.code, Code::ok);
  EXPECT_EQ(response.receipt.reached, Level::majority);
  EXPECT_EQ(response.receipt.acknowledged_by.size(), 2U);
  EXPECT_FALSE(response.why.empty());
  EXPECT_LT(group.now() - begin, 450ms);
}

TEST(CpWrites, ADeposedLeadersWriteIsProvedNotDoneWhenAnotherEntryTakesItsPlace) {
  Group group(five());
  const NodeId old_leader = group.elect();
  group.split({old_leader});
  const RequestId id = group.submit(old_leader, with_budget(put("k", "lost"), 30s));
  EXPECT_EQ(group.write(put("k", "kept")).outcome, Outcome::done);
  EXPECT_FALSE(group.take_reply(old_leader, id).has_value());
  group.rejoin();
  std::optional<Response> reply;
  ASSERT_TRUE(group.run_until([&] { return (reply = group.take_reply(old_leader, id)).has_value(); }));
  EXPECT_EQ(reply->code, Code::superseded_entry);
  EXPECT_EQ(reply->outcome, Outcome::not_done);
  EXPECT_EQ(group.at(old_leader).final_reply_count(id), 1U);
  EXPECT_EQ(group.read(old_leader, "k"), "kept");
  group.expect_convergence();
}

TEST(CpWrites, AWriteWithoutAMajorityEndsUnknown) {
  Group group(five());
  const NodeId old_leader = group.elect();
  group.split({old_leader, group.follower_of(old_leader)});
  const auto response = group.must_call(old_leader, with_budget(put("k", "maybe"), 2s));
  EXPECT_EQ(response.outcome, Outcome::unknown);
  EXPECT_EQ(response.code, Code::leadership_lost);
}

// The old leader's entry has reached the next leader, so the write is done, and the client must be
// told so.
TEST(CpWrites, ADeposedLeadersWriteThatSurvivesIsDone) {
  Group group(five());
  const NodeId old_leader = group.elect();
  const auto others = group.others(old_leader);
  // The append arrives, but no reply returns.
  for (const NodeId n : others) group.cut(n, old_leader);
  const RequestId id = group.submit(old_leader, with_budget(put("k", "survives"), 30s));
  group.run_for(20ms);
  group.split({old_leader});
  ASSERT_TRUE(group.run_until([&] {
    const auto leader = group.with_role("leader");
    return leader && *leader != old_leader;
  }));
  group.rejoin();
  std::optional<Response> reply;
  ASSERT_TRUE(group.run_until([&] { return (reply = group.take_reply(old_leader, id)).has_value(); }));
  EXPECT_EQ(reply->outcome, Outcome::done) << reply->why;
  EXPECT_EQ(group.read(old_leader, "k"), "survives");
}

TEST(CpWrites, TheMinorityRefusesFastAndExplains) {
  Group group(five());
  const NodeId leader = group.elect();
  group.split({leader, group.follower_of(leader)});
  group.run_for(3s);
  const Time begin = group.now();
  const auto response = group.must_call(leader, put("k", "v"));
  EXPECT_EQ(response.code, Code::no_leader);
  EXPECT_EQ(response.outcome, Outcome::not_done);
  EXPECT_EQ(group.now() - begin, Duration::zero());
  EXPECT_NE(response.why.find(to_string(leader) + " reaches 2 of 5 voters of k/0, needs 3, for "), std::string::npos)
      << response.why;
}

TEST(CpWrites, ARetryAfterAFailoverIsAnsweredFromTheWindow) {
  Group group;
  const NodeId first = group.elect();
  EXPECT_EQ(group.must_call(first, with_op(put("k", "a"), op_of(1, 1))).outcome, Outcome::done);
  EXPECT_EQ(group.must_call(first, put("k", "b")).outcome, Outcome::done);
  group.crash(first);
  const NodeId second = group.elect();
  OpId again = op_of(1, 1);
  again.retry = true;
  const auto response = group.must_call(second, with_op(put("k", "a"), again));
  EXPECT_EQ(response.outcome, Outcome::done);
  EXPECT_TRUE(response.receipt.duplicate);
  EXPECT_EQ(response.version.modify_revision, Revision(1));
  EXPECT_EQ(group.read(second, "k"), "b");
}

// The original write is held by a leader that is cut off, and the client resolves it at the next
// leader. The old leader's copy must not take effect later.
TEST(CpWrites, ResolveRefusesWhatAnOldLeaderStillHolds) {
  Group group;
  const NodeId old_leader = group.elect();
  EXPECT_EQ(group.must_call(old_leader, with_op(put("k", "v4"), op_of(1, 1))).outcome, Outcome::done);
  group.split({old_leader});
  const RequestId jammed = group.submit(old_leader, with_budget(with_op(put("k", "v5"), op_of(1, 5)), 30s));
  const auto never = group.write(kit::resolve("k", op_of(1, 5)));
  EXPECT_EQ(never.code, Code::refused);
  EXPECT_EQ(never.outcome, Outcome::not_done);
  EXPECT_EQ(group.write(with_op(put("k", "v6"), op_of(1, 6))).outcome, Outcome::done);
  group.rejoin();
  std::optional<Response> reply;
  ASSERT_TRUE(group.run_until([&] { return (reply = group.take_reply(old_leader, jammed)).has_value(); }));
  EXPECT_EQ(reply->outcome, Outcome::not_done);
  EXPECT_EQ(group.write(with_op(put("k", "v5"), op_of(1, 5))).code, Code::refused);
  EXPECT_EQ(group.read(old_leader, "k"), "v6");
}

TEST(CpWrites, TheLargestValueTravels) {
  Group group;
  const NodeId leader = group.elect();
  const std::string key(limits::key_bytes_max, 'k');
  const std::string value(limits::value_bytes_max, 'v');
  std::vector<Request> round;
  for (int i = 0; i < 3; ++i) round.push_back(put(key, value));
  const auto ids = group.submit(leader, std::move(round));
  std::optional<Response> reply;
  ASSERT_TRUE(group.run_until([&] { return (reply = group.take_reply(leader, ids.back())).has_value(); }));
  EXPECT_EQ(reply->outcome, Outcome::done);
  EXPECT_EQ(group.read(group.follower_of(leader), key), value);
  group.expect_convergence();
}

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
  EXPECT_TRUE(group.run_until([&] { return group.with_role("leader").value_or(leader) != leader; }, 1s));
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
    EXPECT_TRUE(group.run_until([&] { return group.with_role("leader") == well; }, 400ms)) << to_string(full);
  }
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
    const auto leader = group.with_role("leader");
    return leader && *leader != old;
  }
  // Counts how often the leader changes.
  int count_moves(Duration time) {
    int moves = 0;
    std::optional<NodeId> last = group.with_role("leader");
    for (Duration spent{}; spent < time; spent += 1ms) {
      group.run_for(1ms);
      const auto leader = group.with_role("leader");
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
    EXPECT_TRUE(group.run_until([&] { return group.with_role("leader") == well; }, 2s)) << to_string(well);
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
    if (const auto leader = group.with_role("leader")) group.submit(*leader, del("k"));
    group.run_for(1ms);
  }
  EXPECT_EQ(group.with_role("leader"), well);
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

TEST(CpWrites, HandOverMovesTheLeadershipAtOnce) {
  Group group;
  const NodeId leader = group.elect();
  group.at(leader).round([](Replica& replica, Turn& turn) { static_cast<CpReplica&>(replica).hand_over(turn); });
  EXPECT_TRUE(group.run_until([&] { return group.with_role("leader").value_or(leader) != leader; }, 400ms));
}

TEST(CpWrites, HandOverPassesADeadPeerBy) {
  Group group;
  const NodeId leader = group.elect();
  group.write(put("k", "v"));
  group.expect_convergence();
  // Both followers have the same log, so the first one in order is asked.
  const NodeId dead = group.others(leader).front();
  group.crash(dead);
  group.run_for(700ms);
  ASSERT_TRUE(group.replica(leader).is_leader());
  group.at(leader).round([](Replica& replica, Turn& turn) { static_cast<CpReplica&>(replica).hand_over(turn); });
  const NodeId other = group.others(leader).back();
  EXPECT_TRUE(group.run_until([&] { return group.replica(other).is_leader(); }, 400ms));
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

// The leader was paused, and the first thing that it hears is an append of its successor. So in one
// step it loses its leadership and the entries that it had proposed.
TEST(CpWrites, WhatASuccessorHasOverwrittenDoesNotCountWhenTheLeaderLeadsAgain) {
  CpReplica::Options base;
  base.raft.uncommitted_bytes_max = 64 * limits::kibi;
  base.uncommitted_entries_max = 1000;
  base.spread_after = 10min;
  Group group({}, base);
  const NodeId leader = group.elect();
  group.expect_convergence();
  std::optional<std::pair<NodeId, Bytes>> append;
  group.set_filter([&](NodeId from, const Outgoing& message) {
    if (message.to == leader && !append) {
      const auto decoded = wire::decode<wire::CpMessage>(message.message);
      const auto* core = decoded ? std::get_if<raft::Message>(&*decoded) : nullptr;
      if (core != nullptr && std::holds_alternative<raft::Append>(*core)) append.emplace(from, message.message);
    }
    return from == leader || message.to == leader;
  });
  for (int i = 0; i < 600; ++i) group.submit(leader, put("k", std::string(100, 'v')));
  const LogIndex long_end = group.replica(leader).status().last;
  group.pause(leader);
  ASSERT_TRUE(group.run_until([&] { return append.has_value(); }));
  group.at(leader).receive(append->first, env::Lane::data, append->second);
  ASSERT_FALSE(group.replica(leader).is_leader());
  ASSERT_LT(group.replica(leader).status().last, long_end);
  group.set_filter(nullptr);
  group.resume(leader);
  group.expect_convergence();
  group.move_leadership(leader);
  for (int i = 0; i < 3; ++i) {
    const Response written = group.must_call(leader, put("k", std::string(20'000, 'v')));
    EXPECT_EQ(written.outcome, Outcome::done) << i << ": " << written.why;
  }
}

// Trap 5: the wall clock of a node may change at any time in both directions. Log time must not
// follow it.
TEST(CpWrites, LogTimeFollowsTheLeadersSteadyClockAndStandsStillWithoutOne) {
  Group group;
  const NodeId leader = group.elect();
  Request lives = put("lives", "v");
  lives.operands.emplace().ttl = 60s;
  EXPECT_EQ(group.must_call(leader, lives).outcome, Outcome::done);
  Duration second = group.replica(leader).applied().log_time;
  for (const auto step : {std::chrono::hours(5), std::chrono::hours(-5)}) {
    const Duration first = second;
    for (const NodeId n : group.nodes()) group.set_wall_offset(n, step);
    group.run_for(10s);
    group.must_call(leader, put("k", "b"));
    second = group.replica(leader).applied().log_time;
    EXPECT_GE(second - first, 10s);
    EXPECT_LT(second - first, 11s);
    EXPECT_EQ(group.read(leader, "lives"), "v");
  }
  for (const NodeId n : group.nodes()) group.crash(n);
  group.run_for(std::chrono::hours(1));
  for (const NodeId n : group.nodes()) MUST(group.restart(n));
  group.write(put("k", "c"));
  EXPECT_LT(group.replica(group.elect()).applied().log_time - second, 15s);
}

}  // namespace
}  // namespace rift::cp
