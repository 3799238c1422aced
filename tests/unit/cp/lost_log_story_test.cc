// A replica whose log has lost durable entries is silent until it has a new state.
#include <set>

#include "health_story.h"

namespace rift::cp {
namespace {

using kit::get;
using kit::put;

class ManyProposals : public HealthStory {
 protected:
  ManyProposals() : HealthStory(few_bytes()) {}
  static CpReplica::Options few_bytes() {
    CpReplica::Options options = HealthStory::options();
    options.raft.uncommitted_bytes_max = 64 * limits::kibi;
    options.uncommitted_entries_max = 1000;  // one entry for each write
    options.spread_after = 10min;
    return options;
  }
};

// The leader has proposed as much as it may when it loses its log. When it leads again, its new
// entries have lower indexes than those, so applying them would not release the old ones.
TEST_F(ManyProposals, OfALostLogDoNotCountWhenTheReplicaLeadsAgain) {
  const NodeId damaged = group.elect();
  group.isolate(damaged);
  for (int i = 0; i < 600; ++i) group.submit(damaged, put("k1", std::string(100, 'v')));
  damage_value(damaged, "k7");
  group.submit(damaged, kit::with_level(get("k7"), Level::one));
  ASSERT_EQ(group.replica(damaged).status().role, ReplicaRole::repair);
  ASSERT_TRUE(group.run_until([&] { return group.with_role(ReplicaRole::leader).has_value(); }));
  group.heal();
  ASSERT_TRUE(group.run_until([&] { return is_healed(damaged); }));
  group.expect_convergence();
  group.move_leadership(damaged);
  for (int i = 0; i < 3; ++i) {
    const Response written = group.must_call(damaged, put("k1", std::string(20'000, 'v')));
    EXPECT_EQ(written.outcome, Outcome::done) << i << ": " << written.why;
  }
}

class Forgetful : public HealthStory {
 protected:
  // The replica loses all log entries after `last`, as after a loss of the log's end, and knows
  // that it has lost records.
  void forget(NodeId node, LogIndex last) {
    group.crash(node, Crash::kill);
    for (const auto& pair : MUST(store(node).scan(env::Table::log, env::Range{}, 10'000, 1 << 24))) {
      if (MUST(wire::parse_log_key(pair.key)) > last) store(node).poke(env::Table::log, pair.key, std::nullopt);
    }
    for (const auto& pair : MUST(store(node).scan(env::Table::state_cp, env::Range{}, 10'000, 1 << 24)))
      store(node).poke(env::Table::state_cp, pair.key, std::nullopt);
    store(node).poke(env::Table::state_cp, wire::cp_applied_key(group.partition(), space(node).generation),
                     wire::encode(wire::AppliedRecord{}));
    store(node).poke(env::Table::meta, wire::partition_meta_key(group.partition(), "hard_state"),
                     wire::encode(raft::HardState{.term = Term(1), .vote = {}}));
    env::WriteBatch mark;
    put_recovering(group.partition(), mark);
    store(node).poke(env::Table::meta, mark.at(0).key, mark.value_at(0));
  }
};

TEST_F(Forgetful, IsSilentUntilItIsResyncedAndThenCounts) {
  const NodeId leader = group.elect();
  const NodeId lost = group.follower_of(leader);
  const NodeId other = group.others(leader)[0] == lost ? group.others(leader)[1] : group.others(leader)[0];
  forget(lost, LogIndex(1));
  group.crash(other, Crash::kill);
  MUST(group.restart(lost));
  group.run_for(5s);
  // The leader and the recovering replica are no majority: nothing is committed, and the vote of
  // the recovering replica elects nobody.
  EXPECT_EQ(group.replica(lost).status().role, ReplicaRole::repair);
  EXPECT_EQ(group.replica(leader).status().role == ReplicaRole::leader, false);
  const auto refused = group.call(leader, put("k", "v"), 3s);
  ASSERT_TRUE(refused.has_value());
  EXPECT_NE(refused->outcome, Outcome::done);
  MUST(group.restart(other));
  group.elect();
  ASSERT_TRUE(group.run_until([&] { return is_healed(lost); }));
  EXPECT_EQ(group.replica(lost).status().role, ReplicaRole::follower);
  // The healed replica counts again: the group works without the other follower.
  group.crash(other, Crash::kill);
  write(20, 30);
  MUST(group.restart(other));
  expect_same_state();
}

// The replica was disputed when it stopped. The state that it gets from the leader is another one.
TEST_F(Forgetful, ADisputeAboutTheLostStateIsOver) {
  const NodeId lost = group.follower_of(group.elect());
  group.at(lost).round([&](Replica&, Turn& turn) { put_disputed(group.partition(), true, turn); });
  forget(lost, LogIndex(1));
  MUST(group.restart(lost));
  ASSERT_TRUE(group.run_until([&] { return is_healed(lost); }));
  group.run_for(100ms);
  group.crash(lost, Crash::kill);
  MUST(group.restart(lost));
  EXPECT_EQ(group.replica(lost).status().role, ReplicaRole::follower);
}

// Only the leader and one follower hold an acknowledged write, and that follower loses it. Its vote
// must not help to elect the third replica, which never had the write.
TEST_F(Forgetful, AForgottenAcknowledgementElectsNobodyWithoutTheWrite) {
  const NodeId leader = group.elect();
  const auto followers = group.others(leader);
  group.cut_both(leader, followers[1]);
  group.cut_both(followers[0], followers[1]);
  // Stored on the leader and followers[0].
  ASSERT_EQ(group.must_call(leader, put("precious", "kept")).outcome, Outcome::done);
  forget(followers[0], LogIndex(2));
  group.crash(leader, Crash::kill);
  group.heal();
  MUST(group.restart(followers[0]));
  group.run_for(10s);
  // followers[1] lacks the write, so it must not be elected.
  EXPECT_FALSE(group.with_role(ReplicaRole::leader).has_value());
  MUST(group.restart(leader));
  group.elect();
  ASSERT_TRUE(group.run_until([&] { return is_healed(followers[0]); }));
  for (const NodeId n : group.all()) EXPECT_EQ(group.read(n, "precious"), "kept");
}

// A recovering replica may accept only a snapshot that answers its own request. One offered for
// another reason may be older than what the replica has promised.
TEST_F(Forgetful, OnlyTheAnswerToItsWishIsTaken) {
  const NodeId leader = group.elect();
  const NodeId lost = group.follower_of(leader);
  forget(lost, LogIndex(1));
  MUST(group.restart(lost));
  group.isolate(lost);
  group.at(lost).take_sent();
  const wire::SnapshotOffer offer{
      .term = Term(50),
      .id = 1,
      .request_id = 0,
      .meta = {
          .index = LogIndex(1000), .term = Term(50), .log_time = {}, .config = {LogIndex(1), {.voters = group.all()}}}};
  group.at(lost).receive(leader, env::Lane::data, wire::encode_message(offer));
  for (const Outgoing& sent : group.at(lost).take_sent()) {
    const auto message = MUST(wire::decode<wire::CpMessage>(sent.message));
    EXPECT_FALSE(std::holds_alternative<wire::SnapshotPull>(message));
  }
}

// After a quorum recovery the map already names three owners, but the group's configuration has
// only this replica. No other could send it a state, so it must report the corruption instead of
// waiting as a recovering replica.
TEST_F(Forgetful, ASingleVoterIsNotResyncedAndNotMarked) {
  const NodeId alone = group.follower_of(group.elect());
  group.crash(alone, Crash::kill);
  const auto places = wire::partition_meta_key(group.partition(), "config");
  const auto stored_places = MUST(store(alone).get(env::Table::meta, places));
  const LogIndex at = MUST(wire::decode_config_indexes(*stored_places)).back();
  const auto key = wire::log_key(group.partition(), space(alone).group, at);
  const auto stored = MUST(store(alone).get(env::Table::log, key));
  auto entry = MUST(wire::decode_log_record(*stored, at));
  entry.payload = raft::encode(raft::Config{.voters = {alone}, .outgoing = {}, .learners = {}});
  store(alone).poke(env::Table::log, key, wire::encode_log_record(entry));
  const auto last = MUST(store(alone).scan(env::Table::log, env::Range{}, 10'000, 1 << 24)).back();
  store(alone).poke(env::Table::log, last.key, Bytes("\x7f???"));
  const auto started = group.restart(alone);
  ASSERT_FALSE(started.has_value());
  EXPECT_EQ(started.error().code, Code::corruption);
  EXPECT_FALSE(MUST(store(alone).get(env::Table::meta, wire::partition_meta_key(group.partition(), "repair"))));
}

TEST_F(Forgetful, ADamagedLogIsFoundAtTheStartAndRestored) {
  const NodeId leader = group.elect();
  const NodeId damaged = group.follower_of(leader);
  group.crash(damaged, Crash::kill);
  const auto last = MUST(store(damaged).scan(env::Table::log, env::Range{}, 10'000, 1 << 24)).back();
  std::string flipped = last.value.to_string();
  flipped[flipped.size() / 2] = static_cast<char>(flipped[flipped.size() / 2] ^ 0x10);
  store(damaged).poke(env::Table::log, last.key, Bytes(flipped));
  MUST(group.restart(damaged));
  ASSERT_TRUE(group.run_until([&] { return is_healed(damaged); }));
  write(20, 40);
  expect_same_state();
}

}  // namespace
}  // namespace rift::cp
