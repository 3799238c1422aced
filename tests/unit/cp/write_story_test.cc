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

TEST(CpWrites, AKeyIsNotAbsentSinceACompactedRevision) {
  Group group;
  const auto is_absent_since = [&](std::uint64_t revision, const Bytes& value = "1") {
    Request txn = kit::get("k");
    txn.verb = Verb::txn;
    txn.operands = Operands{.compares = {{"k", {.kind = Condition::Kind::absent, .version = revision, .value = value}}},
                            .then_steps = {{.verb = Verb::put, .key = "result"}}};
    return group.write(txn).results->succeeded;
  };
  for (const Request& write : {put("other", "1"), put("k", "1"), del("k")}) group.write(write);
  EXPECT_FALSE(is_absent_since(3));
  Request compact = kit::get("");
  compact.verb = Verb::compact;
  compact.operands.ensure().revision = Revision(3);
  ASSERT_EQ(group.write(compact).code, Code::ok);
  group.write(put("other", "2"));  // the next entry erases the tombstone
  ASSERT_EQ(group.write(kit::get("k")).version.modify_revision, Revision());
  EXPECT_FALSE(is_absent_since(1));
  EXPECT_FALSE(is_absent_since(3));
  EXPECT_TRUE(is_absent_since(4));
  EXPECT_TRUE(is_absent_since(1, ""));  // as earlier releases ask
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
    const auto leader = group.with_role(ReplicaRole::leader);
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
  EXPECT_NE(
      response.why.find(to_string(leader) + " can reach 2 of 5 voters of k/0, and a quorum needs 3; no leader for "),
      std::string::npos)
      << response.why;
}

TEST(CpWrites, ARepeatedRangeDeleteSaysThatItsAnswerIsWhole) {
  Group group;
  const NodeId leader = group.elect();
  Request request = with_op(put("a", ""), op_of(1, 1));
  request.verb = Verb::del_range;
  request.operands.ensure().range_end = Bytes("b");
  ASSERT_EQ(group.must_call(leader, request).outcome, Outcome::done);
  const auto again = group.must_call(leader, request);
  ASSERT_TRUE(again.receipt.duplicate);
  EXPECT_TRUE(again.results->succeeded);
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

TEST(CpWrites, HandOverMovesTheLeadershipAtOnce) {
  Group group;
  const NodeId leader = group.elect();
  group.at(leader).round([](Replica& replica, Turn& turn) { static_cast<CpReplica&>(replica).hand_over(turn); });
  EXPECT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader).value_or(leader) != leader; }, 400ms));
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
