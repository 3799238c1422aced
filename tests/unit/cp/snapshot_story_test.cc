// Compacted logs, and followers that need compacted entries. Tests the whole way from the leader's
// log to the follower's new state, with lost messages and changes of the leader (traps 17, 39, 40).
#include <limits>
#include <map>
#include <set>

#include "snapshot_story.h"

namespace rift::cp {
namespace {

using kit::get;
using kit::op_of;
using kit::put;
using kit::with_op;

TEST_F(Snapshots, TheLogStaysShortAndARestartFindsItWhole) {
  group.elect();
  write(0, 200);
  group.expect_convergence();
  for (const NodeId n : group.all()) {
    EXPECT_LE(counter(n, Counter::log_entries), 32U) << to_string(n);
    EXPECT_GE(counter(n, Counter::compactions), 10U) << to_string(n);
    // The leader has waited for the active followers.
    EXPECT_EQ(counter(n, Counter::snapshots_installed), 0U) << to_string(n);
  }
  for (const Crash crash : {Crash::kill, Crash::power_loss}) {
    for (const NodeId n : group.all()) group.crash(n, crash);
    for (const NodeId n : group.all()) MUST(group.restart(n));
    group.elect();
    for (int i = 180; i < 200; ++i)
      EXPECT_EQ(group.read(NodeId(1), "k" + std::to_string(i % 20)), "v" + std::to_string(i));
    write(180, 200);
    group.expect_convergence();
  }
}

TEST_F(Snapshots, AFollowerThatWasAwayTakesASnapshot) {
  const NodeId away = leave_one_behind();
  MUST(group.restart(away));
  expect_caught_up(away);
  EXPECT_EQ(counter(away, Counter::snapshots_installed), 1U);
  group.run_for(100ms);
  EXPECT_EQ(leftovers(away), 0U);
  // The follower continues from the snapshot, and keeps it after a crash.
  write(100, 110);
  group.expect_convergence();
  group.crash(away, Crash::power_loss);
  MUST(group.restart(away));
  group.elect();
  group.expect_convergence();
  EXPECT_EQ(counter(away, Counter::snapshots_installed), 0U);
}

// The snapshot includes the dedup windows, so the receiver recognizes requests that were executed
// before.
TEST_F(Snapshots, DedupWindowsTravelAlong) {
  const NodeId away = group.follower_of(group.elect());
  group.crash(away, Crash::kill);
  auto first = with_op(put("once", "first"), op_of(7, 1));
  first.op->first = true;
  ASSERT_EQ(group.write(first).outcome, Outcome::done);
  write(0, 100);
  MUST(group.restart(away));
  expect_caught_up(away);
  for (const NodeId n : group.all()) {
    if (n != away) group.crash(n, Crash::kill);
  }
  MUST(group.restart(group.others(away).front()));
  auto again = with_op(put("once", "first"), op_of(7, 1));
  again.op->retry = true;
  const Response response = group.write(again);
  EXPECT_EQ(response.outcome, Outcome::done);
  EXPECT_TRUE(response.receipt.duplicate);
}

// Trap 51: expiry times must survive the transfer, and keys that had expired before must stay
// absent.
TEST_F(Snapshots, LocksAndTimesToLiveTravelAlong) {
  const auto lock = [&](std::string_view key, std::string_view holder, Duration ttl) {
    Request request = put(key, holder);
    request.verb = Verb::lock;
    request.operands.emplace().ttl = ttl;
    return group.write(request);
  };
  const Response early = lock("early", "one", 2s);
  ASSERT_EQ(early.outcome, Outcome::done);
  const Response late = lock("late", "one", 30s);
  ASSERT_EQ(late.outcome, Outcome::done);
  Request key = put("key", "v");
  key.operands.emplace().ttl = 30s;
  ASSERT_EQ(group.write(key).outcome, Outcome::done);
  const Time taken = group.now();
  const NodeId away = leave_one_behind();
  group.run_for(3s);
  MUST(group.restart(away));
  expect_caught_up(away);
  ASSERT_EQ(counter(away, Counter::snapshots_installed), 1U);
  // The receiver leads next, because the other running replica does not ask for votes.
  for (const NodeId n : group.others(away)) group.crash(n, Crash::kill);
  const NodeId other = group.others(away).front();
  group.set_filter([&](NodeId from, const Outgoing& out) {
    const auto message = wire::decode<wire::CpMessage>(out.message);
    const auto* raft = std::get_if<raft::Message>(&*message);
    return from == other && raft != nullptr &&
           (std::holds_alternative<raft::PreVote>(*raft) || std::holds_alternative<raft::Vote>(*raft));
  });
  MUST(group.restart(other));
  ASSERT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader) == away; }));
  EXPECT_EQ(group.read(away, "early"), "<absent>");
  const Response next = lock("early", "two", 30s);
  EXPECT_EQ(next.outcome, Outcome::done);
  EXPECT_GT(next.version.create_revision, early.version.create_revision);
  EXPECT_EQ(lock("late", "two", 30s).code, Code::condition_failed);
  EXPECT_EQ(group.read(away, "key"), "v");
  ASSERT_TRUE(group.run_until([&] { return group.read(away, "late", Level::one) == "<absent>"; }, 40s));
  EXPECT_GE(group.now() - taken, 30s);
  EXPECT_LE(group.now() - taken, 36s) << "but for the time without a leader";
  EXPECT_TRUE(group.run_until([&] { return group.read(away, "key", Level::one) == "<absent>"; }, 1s));
  EXPECT_GT(lock("late", "two", 30s).version.create_revision, late.version.create_revision);
}

TEST_F(Snapshots, ALinearizableReadOnTheReceiverWaitsIfItIsOnlyALittleBehind) {
  const NodeId away = leave_one_behind();
  MUST(group.restart(away));
  group.elect();
  EXPECT_EQ(group.read(away, "k19"), "v99");
}

// The snapshot may take hours.
TEST_F(Snapshots, ALinearizableReadOnAReceiverThatIsFarBehindIsLeftToTheLeader) {
  const NodeId away = leave_one_behind(200);
  group.set_filter([](NodeId, const Outgoing& message) {
    return std::holds_alternative<wire::SnapshotChunk>(MUST(wire::decode<wire::CpMessage>(message.message)));
  });
  MUST(group.restart(away));
  const NodeId leader = group.elect();
  const Response refused = group.must_call(away, get("k19"));
  EXPECT_EQ(refused.code, Code::not_leader) << refused.why;
  EXPECT_EQ(refused.outcome, Outcome::not_done);
  EXPECT_EQ(refused.receipt.leader, leader);
  group.set_filter({});
  expect_caught_up(away, 200);
  EXPECT_EQ(group.read(away, "k19"), "v199");
}

// A transfer of leadership would make the next leader send the snapshot from the beginning.
TEST(SnapshotsAndLeaders, TheLeadershipIsNotSpreadWhileOneIsOnItsWay) {
  CpReplica::Options options = small_logs();
  options.spread_after = 1s;
  std::uint64_t seed = 1;
  const auto preferred_leads = [&] {
    Group group({.seed = seed}, options);
    return group.elect() == group.catalog().keyspaces.at("k").partitions.front().owners.front();
  };
  while (preferred_leads()) ++seed;
  Group group({.seed = seed}, options);
  const NodeId preferred = group.catalog().keyspaces.at("k").partitions.front().owners.front();
  const NodeId leader = group.elect();
  auto others = group.others(leader);
  std::erase(others, preferred);
  const NodeId away = others.front();

  group.observe_all({leader, away});  // an unreachable node does not become leader
  group.crash(away, Crash::kill);
  for (int i = 0; i < 100; ++i)
    ASSERT_EQ(group.write(put("k" + std::to_string(i % 20), "v")).outcome, Outcome::done) << i;
  MUST(group.restart(away));
  ASSERT_TRUE(group.run_until([&] { return group.replica(leader).status().counters.at(Counter::snapshots_sent) > 0; }));
  group.hold_disk(away);
  group.observe_all(group.all());
  group.run_for(10s);
  EXPECT_EQ(group.with_role(ReplicaRole::leader), leader);
  group.release_disk(away);
  EXPECT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader) == preferred; }, 20s));
  EXPECT_EQ(group.replica(away).status().counters.at(Counter::snapshots_installed), 1U);
}

// The receiver has installed its snapshot, and its acknowledgements always lag by more entries than
// a follower keeps. The preferred leader has compacted them, so it would send another snapshot.
TEST(SnapshotsAndLeaders, TheLeadershipIsNotSpreadWhileTheReceiverCatchesUp) {
  CpReplica::Options options;
  options.compaction.entries_max = 200;
  options.compaction.patience = 10;        // the lag is within it
  options.uncommitted_entries_max = 1000;  // one entry for each write
  options.spread_after = 100ms;
  std::uint64_t seed = 1;
  const auto preferred_leads = [&] {
    Group group({.seed = seed}, options);
    return group.elect() == group.catalog().keyspaces.at("k").partitions.front().owners.front();
  };
  while (preferred_leads()) ++seed;
  Group group({.seed = seed}, options);
  const NodeId preferred = group.catalog().keyspaces.at("k").partitions.front().owners.front();
  const NodeId leader = group.elect();
  auto others = group.others(leader);
  std::erase(others, preferred);
  const NodeId away = others.front();
  const auto installed = [&] { return group.replica(away).status().counters.at(Counter::snapshots_installed); };
  const auto write = [&](int writes) {
    for (int i = 0; i < writes; ++i) {
      group.submit(leader, put("k", std::to_string(i)));
      group.run_for(1ms);
    }
  };

  group.observe_all({leader, away});  // an unreachable node does not become leader
  group.crash(away, Crash::kill);
  group.run_for(1s);  // the log does not wait for it any more
  write(300);
  group.set_delay(away, leader, 250ms);
  MUST(group.restart(away));
  for (int i = 0; i < 3000 && installed() == 0; ++i) write(1);
  ASSERT_EQ(installed(), 1U);
  group.observe_all(group.all());
  write(1500);
  EXPECT_EQ(group.with_role(ReplicaRole::leader), leader);
  EXPECT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader) == preferred; }, 20s));
  group.expect_convergence();
  EXPECT_EQ(installed(), 1U);
}

// A node receives only one snapshot at a time. A transfer whose sender is gone must not block those
// of other groups.
TEST_F(Snapshots, AReceiverLetsGoOfWhatItsFormerLeaderWasSending) {
  const NodeId away = leave_one_behind();
  const NodeId sender = group.elect();
  std::size_t chunks = 0;
  group.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    const bool is_chunk = std::holds_alternative<wire::SnapshotChunk>(*decoded);
    chunks += is_chunk ? 1 : 0;
    return is_chunk || (from != sender && std::holds_alternative<wire::SnapshotOffer>(*decoded));
  });
  MUST(group.restart(away));
  ASSERT_TRUE(group.run_until([&] { return chunks > 0; }));
  const auto is_free = [&] {
    bool free = false;
    group.at(away).round([&](Replica&, Turn& turn) { free = turn.take_receive_slot() != nullptr; });
    return free;
  };
  EXPECT_FALSE(is_free());
  group.at(sender).round([](Replica& replica, Turn& turn) { static_cast<CpReplica&>(replica).hand_over(turn); });
  ASSERT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader).value_or(sender) != sender; }));
  EXPECT_TRUE(group.run_until(is_free, 200ms));
}

TEST_F(Snapshots, MessagesMayBeLostRepeatedAndLate) {
  group.set_drop_probability(0.2);
  const NodeId away = leave_one_behind();
  MUST(group.restart(away));
  expect_caught_up(away);
  EXPECT_GE(counter(away, Counter::snapshots_installed), 1U);
}

TEST_F(Snapshots, WritesGoOnWhileItTravels) {
  const NodeId away = leave_one_behind();
  MUST(group.restart(away));
  const NodeId leader = group.elect();
  // The transfer takes longer than the log keeps its entries.
  group.set_delay(leader, away, 20ms);
  write(100, 300);
  EXPECT_GE(counter(leader, Counter::compactions), 2U);
  expect_caught_up(away, 300);
  EXPECT_EQ(counter(away, Counter::snapshots_installed), 1U) << "what the receiver needs next is kept";
}

// The leader keeps entries behind the snapshot while the log is smaller than the state, whatever
// the limit is: sending another state would cost more.
TEST_F(Snapshots, ALogSmallerThanTheStateOnItsWayIsKept) {
  CpReplica::Options options = small_logs();
  options.compaction.hold_bytes_max = 1;
  Group large({}, options);
  const NodeId leader = large.elect();
  const NodeId away = large.follower_of(leader);
  large.crash(away, Crash::kill);
  for (int i = 0; i < 100; ++i)
    ASSERT_EQ(large.write(put("k" + std::to_string(i), std::string(500, 'v'))).outcome, Outcome::done);
  MUST(large.restart(away));
  // The transfer takes longer than the log keeps its entries.
  large.set_delay(leader, away, 20ms);
  for (int i = 0; i < 200; ++i) ASSERT_EQ(large.write(put("k", std::to_string(i))).outcome, Outcome::done);
  ASSERT_EQ(large.elect(), leader) << "or nothing is shown";
  large.expect_convergence();
  EXPECT_EQ(large.replica(away).status().counters.at(Counter::snapshots_installed), 1U);
}

// The long interval stands for the long rounds of a busy leader. At one chunk per round, the log
// would outgrow the state before the transfer ends.
TEST_F(Snapshots, ItOutrunsTheLogOfABusyLeader) {
  CpReplica::Options options = small_logs();
  options.compaction.hold_bytes_max = 1;
  options.snapshot = {.chunk_bytes = 500, .chunk_interval = 1s};
  options.history.revisions_max = 4;
  Group busy({}, options);
  const NodeId away = busy.follower_of(busy.elect());
  busy.crash(away, Crash::kill);
  const auto write_large = [&](int key) { return busy.write(put(std::to_string(key), std::string(500, 'v'))).outcome; };
  for (int i = 0; i < 100; ++i) ASSERT_EQ(write_large(i), Outcome::done);
  MUST(busy.restart(away));
  busy.run_for(200ms);
  const auto installed = [&] { return busy.replica(away).status().counters.at(Counter::snapshots_installed); };
  ASSERT_EQ(installed(), 0U);
  for (int i = 0; i < 80; ++i) ASSERT_EQ(write_large(0), Outcome::done);
  ASSERT_EQ(installed(), 1U) << "before the log is as large as the state";
  busy.expect_convergence();
  EXPECT_EQ(installed(), 1U);
}

// The log is compacted beyond the snapshot while that is in transit, again and again. The leader
// must start another transfer, whether it first learns that the snapshot is installed or that the
// follower needs later entries.
TEST_F(Snapshots, AnOvertakenOwnerIsResyncedAgain) {
  for (const auto delay : {5ms, 20ms, 60ms}) {
    CpReplica::Options options = small_logs();
    options.compaction.hold_bytes_max = 1;
    Group quick({}, options);
    const NodeId leader = quick.elect();
    const NodeId away = quick.follower_of(leader);
    quick.crash(away, Crash::kill);
    for (int i = 0; i < 100; ++i) ASSERT_EQ(quick.write(put("k", std::to_string(i))).outcome, Outcome::done);
    MUST(quick.restart(away));
    quick.set_delay(leader, away, delay);
    for (int i = 0; i < 200; ++i) ASSERT_EQ(quick.write(put("k", std::to_string(i))).outcome, Outcome::done);
    ASSERT_EQ(quick.elect(), leader) << "or nothing is shown";
    quick.expect_convergence();
    EXPECT_EQ(quick.read(away, "k", Level::one), "199");
  }
}

// A faulty peer requests a state at an index that does not exist yet. The leader must drop the
// request instead of waiting for that index.
TEST_F(Snapshots, AnAbsurdWishHoldsNobodyUp) {
  const NodeId away = leave_one_behind();
  const NodeId leader = group.elect();
  for (const NodeId liar : group.others(leader)) {
    if (liar == away) continue;
    const wire::SnapshotRequest request_id{.term = group.replica(leader).status().term,
                                           .request_id = ~std::uint64_t{0},
                                           .at_least = LogIndex(~std::uint64_t{0}),
                                           .amnesiac = false};
    group.at(leader).receive(liar, env::Lane::data, wire::encode_message(request_id));
  }
  EXPECT_EQ(counter(leader, Counter::messages_dropped), 1U);
  MUST(group.restart(away));
  expect_caught_up(away);
}

// The leader keeps entries for a recently active follower that has missed some appends, up to a
// multiple of the limits. Beyond that the follower gets a snapshot.
TEST_F(Snapshots, WhoIsALittleBehindIsWaitedFor) {
  const NodeId slow = group.follower_of(group.elect());
  const auto miss = [&](int writes) {
    const std::uint64_t before = counter(slow, Counter::snapshots_installed);
    group.isolate(slow);
    write(0, writes);
    group.rejoin();
    group.expect_convergence();
    return counter(slow, Counter::snapshots_installed) - before;
  };
  write(0, 20);
  EXPECT_EQ(miss(40), 0U) << "more than twice the limit, within the patience with it";
  EXPECT_EQ(miss(100), 1U);
}

// A node is removed from the group and added again, and still repeats an older request. A state
// from before the entry that added it could have a configuration in which it votes.
TEST_F(Snapshots, ARequestOfANewcomerWaitsForTheEntryThatAddedIt) {
  const NodeId leader = group.elect();
  const NodeId newcomer = group.follower_of(leader);
  const NodeId other = group.others(leader).back();
  const auto want_owners = [&](const std::vector<NodeId>& owners) {
    topology::Catalog map = group.catalog();
    map.epoch = MapEpoch(map.epoch.value() + 1);
    topology::Keyspace& keyspace = map.keyspaces.at("k");
    keyspace.copies = 2;
    keyspace.partitions.front().owners = owners;
    group.change_catalog(map);
  };
  const auto status = [&] { return group.replica(leader).status(); };
  want_owners({leader, other});
  ASSERT_TRUE(
      group.run_until([&] { return status().voters.size() == 2 && status().learners.empty() && status().settled; }));
  group.crash(newcomer, Crash::kill);
  group.run_for(1s);
  const LogIndex before = status().last;

  std::vector<LogIndex> offered;
  group.set_filter([&](NodeId, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    if (const auto* offer = std::get_if<wire::SnapshotOffer>(&*decoded); offer != nullptr)
      offered.push_back(offer->meta.index);
    return false;
  });
  group.cut(other, leader);  // the entry that adds the newcomer cannot be committed
  want_owners({leader, other, newcomer});
  ASSERT_TRUE(group.run_until([&] { return !status().learners.empty(); }, 400ms));
  const wire::SnapshotRequest request{
      .term = status().term, .request_id = 5, .at_least = LogIndex(1), .amnesiac = false};
  group.at(leader).receive(newcomer, env::Lane::data, wire::encode_message(request));
  group.run_for(50ms);
  EXPECT_TRUE(offered.empty());
  group.heal();
  ASSERT_TRUE(group.run_until([&] { return !offered.empty(); }, 5s));
  EXPECT_GT(offered.front(), before);
}

TEST_F(Snapshots, AnotherLeaderBeginsAnew) {
  const NodeId away = leave_one_behind();
  MUST(group.restart(away));
  const NodeId old_leader = group.elect();
  group.set_delay(old_leader, away, 30ms);
  ASSERT_TRUE(group.run_until([&] { return counter(old_leader, Counter::snapshots_sent) == 1; }));
  group.run_for(50ms);
  ASSERT_EQ(counter(away, Counter::snapshots_installed), 0U);
  group.isolate(old_leader);
  ASSERT_TRUE(group.run_until([&] { return counter(away, Counter::snapshots_installed) == 1; }));
  group.heal();
  expect_caught_up(away);
  EXPECT_EQ(leftovers(away), 0U);
}

// The disk of a voter is replaced under load, and the leader changes right after the new disk has
// got its state. The new leader must still have the log from there on, or it sends the state
// again, and with every later change of the leader once more.
TEST_F(Snapshots, ANewLeaderGoesOnFromTheStateThatANewcomerHas) {
  const NodeId leader = group.elect();
  const NodeId newcomer = group.follower_of(leader);
  const NodeId successor = group.others(leader).back();
  const auto want_voters = [&](std::uint32_t copies) {
    topology::Catalog map = group.catalog();
    map.epoch = MapEpoch(map.epoch.value() + 1);
    topology::Keyspace& keyspace = map.keyspaces.at("k");
    keyspace.copies = copies;
    keyspace.partitions.front().owners = {leader, successor, newcomer};
    group.change_catalog(map);
  };
  want_voters(2);
  ASSERT_TRUE(group.run_until([&] { return group.replica(leader).status().voters.size() == 2; }));
  group.crash(newcomer, Crash::kill);
  write(0, 100);
  want_voters(3);
  MUST(group.restart(newcomer));
  group.set_delay(leader, newcomer, 20ms);
  for (int i = 100; counter(newcomer, Counter::snapshots_installed) == 0; ++i) write(i, i + 1);
  group.at(leader).round([](Replica& replica, Turn& turn) { static_cast<CpReplica&>(replica).hand_over(turn); });
  ASSERT_TRUE(group.run_until([&] { return group.replica(successor).is_leader(); }));
  group.expect_convergence();
  EXPECT_EQ(counter(newcomer, Counter::snapshots_installed), 1U);
}

TEST_F(Snapshots, TwoThatWereAwayAreServedOneAfterTheOther) {
  Group::Options five;
  five.nodes = 5;
  Group large(five, small_logs());
  const NodeId leader = large.elect();
  const auto others = large.others(leader);
  for (const NodeId n : {others[0], others[1]}) large.crash(n, Crash::kill);
  for (int i = 0; i < 100; ++i) ASSERT_EQ(large.write(put("k" + std::to_string(i), "v")).outcome, Outcome::done);
  for (const NodeId n : {others[0], others[1]}) MUST(large.restart(n));
  large.elect();
  large.expect_convergence();
  for (const NodeId n : {others[0], others[1]})
    EXPECT_EQ(large.replica(n).status().counters.at(Counter::snapshots_installed), 1U);
}

}  // namespace
}  // namespace rift::cp
