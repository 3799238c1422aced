// Damaged replicas: a state that differs from the others', or an unreadable record. They must be
// detected, do no harm meanwhile, and be healed from the others (repair.h).
#include <set>

#include "health_story.h"

namespace rift::cp {
namespace {

using kit::get;
using kit::put;

class Health : public HealthStory {};

TEST_F(Health, AgreementIsNoticedAndNothingHappens) {
  write(20, 60);
  group.expect_convergence();
  for (const NodeId n : group.all()) {
    EXPECT_FALSE(group.at(n).recorder().marks().contains("cp.state_differs"));
    EXPECT_EQ(counter(n, Counter::snapshots_installed), 0U);
    EXPECT_EQ(counter(n, Counter::malformed_commands), 0U);
  }
}

TEST_F(Health, AnOddFollowerIsQuarantinedAndRebuilt) {
  const NodeId odd = group.follower_of(group.elect());
  change_hash(odd);
  group.elect();
  write(20, 40);
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }));
  EXPECT_TRUE(group.at(odd).recorder().marks().contains("cp.quarantined"));
  EXPECT_EQ(space(odd).generation, Generation(2));
  write(40, 60);
  expect_same_state();
}

// A value has changed on one disk but can still be decoded.
TEST_F(Health, AFlippedValueIsFoundWhenItsKeyIsWrittenNextAndHealed) {
  const NodeId odd = group.follower_of(group.elect());
  group.crash(odd, Crash::kill);
  const auto key = wire::cp_data_key(group.partition(), space(odd).generation, "k7");
  const auto stored = MUST(store(odd).get(env::Table::state_cp, key));
  auto value = MUST(wire::decode_cp_value(*stored));
  value.value = Bytes("x7");
  store(odd).poke(env::Table::state_cp, key, wire::encode(value));
  MUST(group.restart(odd));
  group.elect();
  write(20, 40);
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }));
  expect_same_state();
}

TEST_F(Health, AnOddLeaderHandsOverAndIsRebuilt) {
  const NodeId odd = group.elect();
  change_hash(odd);
  group.run_for(2s);
  group.at(group.elect()).round([&](Replica& replica, Turn& turn) {
    MUST(static_cast<CpReplica&>(replica).transfer(odd, turn));
  });
  group.run_for(2s);
  ASSERT_EQ(group.elect(), odd);
  for (int i = 20; i < 60; ++i) group.call(odd, put("k" + std::to_string(i % 20), "v" + std::to_string(i)), 2s);
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }));
  const auto history = group.replica(odd).status().history;
  EXPECT_TRUE(std::any_of(history.begin(), history.end(), [](const RoleEvent& e) { return e.reason == "quarantined"; }))
      << "why it gave the leadership away";
  write(60, 80);
  expect_same_state();
}

// A quarantined replica leads, and the voters that could replace it are unreachable. It can do
// nothing, so it must sleep instead of waking again and again.
TEST_F(Health, AQuarantinedLeaderRests) {
  const NodeId odd = group.follower_of(group.elect());
  const auto others = group.others(odd);
  group.at(odd).round([&](Replica&, Turn& turn) { put_health(group.partition(), cp::Health::quarantined, turn); });
  group.crash(odd, Crash::kill);
  for (const NodeId other : others) group.crash(other, Crash::kill);
  MUST(group.restart(odd));
  MUST(group.restart(others[0]));
  group.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    const auto* core = decoded ? std::get_if<raft::Message>(&*decoded) : nullptr;
    return from == others[0] && core != nullptr && std::holds_alternative<raft::PreVote>(*core);
  });
  ASSERT_TRUE(group.run_until([&] { return group.replica(odd).is_leader(); }, 30s));
  for (int i = 0; i < 3; ++i) group.at(odd).tick();
  ASSERT_TRUE(group.at(odd).next_wake().has_value());
  EXPECT_GT(*group.at(odd).next_wake(), group.at(odd).now().steady);
}

TEST_F(Health, AQuarantinedReplicaServesNothingAndStaysSoAfterARestart) {
  const NodeId leader = group.elect();
  const NodeId odd = group.follower_of(leader);
  change_hash(odd);
  group.elect();
  group.set_filter([](NodeId, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    // Keeps the replica from being healed.
    return decoded && std::holds_alternative<wire::SnapshotOffer>(*decoded);
  });
  write(20, 40);
  ASSERT_TRUE(group.run_until([&] { return group.replica(odd).status().role == ReplicaRole::quarantined; }));
  EXPECT_EQ(group.must_call(odd, kit::with_level(get("k1"), Level::one)).code, Code::not_ready);
  EXPECT_EQ(group.must_call(odd, get("k1")).code, Code::not_ready);
  group.crash(odd, Crash::kill);
  MUST(group.restart(odd));
  EXPECT_EQ(group.replica(odd).status().role, ReplicaRole::quarantined);
  EXPECT_EQ(group.must_call(odd, kit::with_level(get("k1"), Level::one)).code, Code::not_ready);
  write(40, 50);
  group.set_filter(nullptr);
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }));
  expect_same_state();
}

TEST_F(Health, WithoutAMajorityTheGroupStops) {
  const auto followers = group.others(group.elect());
  change_hash(followers[0], 1);
  change_hash(followers[1], 2);
  for (int i = 0; i < 40; ++i) {
    if (const auto leader = group.with_role(ReplicaRole::leader)) group.call(*leader, put("k", "v"), 500ms);
    group.run_for(10ms);
  }
  for (const NodeId n : group.all()) {
    ASSERT_TRUE(group.at(n).failure().has_value()) << to_string(n);
    EXPECT_NE(group.at(n).failure()->find("no hash has a majority"), std::string::npos);
  }
}

TEST_F(Health, AValueThatCannotBeReadIsRestored) {
  const NodeId damaged = group.follower_of(group.elect());
  damage_value(damaged, "k7");
  group.submit(damaged, kit::with_level(get("k7"), Level::one));
  EXPECT_EQ(group.replica(damaged).status().role, ReplicaRole::repair);
  ASSERT_TRUE(group.run_until([&] { return is_healed(damaged); }));
  expect_same_state();
}

TEST_F(Health, ALeaderThatCannotReadItsStateIsReplacedAndRestored) {
  const NodeId damaged = group.elect();
  damage_value(damaged, "k7");
  group.submit(damaged, put("k7", "new"));
  ASSERT_TRUE(group.run_until([&] { return is_healed(damaged); }));
  write(20, 40);
  expect_same_state();
}

// A replica finds damage while requests are open, some of them from the same round. Each must get
// exactly one final answer.
class LastAnswers : public Health {
 protected:
  RequestId ask(Request request) {
    request.id = RequestId(next_++);
    requests_.push_back(std::move(request));
    return requests_.back().id;
  }
  // Submits each request in a verb of its own, all in one Turn.
  void submit_apart(NodeId node) {
    group.at(node).round([&](Replica& replica, Turn& turn) {
      for (Request& request : requests_) replica.submit(std::span(&request, 1), turn);
    });
  }
  void submit_together(NodeId node) {
    group.at(node).round([&](Replica& replica, Turn& turn) { replica.submit(requests_, turn); });
  }
  void expect_one_last_answer(NodeId node) {
    group.run_for(8s);
    for (std::uint64_t id = 1; id < next_; ++id) EXPECT_EQ(group.at(node).final_reply_count(RequestId(id)), 1U) << id;
  }
  static Request watch(std::uint64_t from) {
    Request request = kit::with_budget(get(""), 1s);
    request.verb = Verb::watch;
    request.operands.ensure().revision = Revision(from);
    return request;
  }
  std::uint64_t next_ = 1;
  std::vector<Request> requests_;
};

TEST_F(LastAnswers, OfReadsThatCameWithTheOneOfADamagedKey) {
  for (const bool leads : {true, false}) {
    const NodeId damaged = leads ? group.elect() : group.follower_of(group.elect());
    damage_value(damaged, "k7");
    requests_.clear();
    next_ = leads ? 1 : 1000;
    for (const Level level : {Level::majority, Level::one, Level::all}) ask(kit::with_level(get("k1"), level));
    const RequestId first = ask(kit::with_level(get("k1"), Level::one));
    ask(kit::with_level(get("k7"), Level::one));
    const RequestId after = ask(kit::with_level(get("k2"), Level::one));
    submit_together(damaged);
    EXPECT_EQ(group.replica(damaged).status().role, ReplicaRole::repair);
    EXPECT_EQ(group.take_reply(damaged, first)->outcome, Outcome::done);
    const auto refused = group.take_reply(damaged, after);
    ASSERT_TRUE(refused.has_value());
    EXPECT_EQ(refused->code, Code::not_ready);
    EXPECT_EQ(refused->outcome, Outcome::not_done);
    for (const Request& request : requests_) {
      group.run_for(2s);
      EXPECT_EQ(group.at(damaged).final_reply_count(request.id), 1U) << request.id.value();
    }
    ASSERT_TRUE(group.run_until([&] { return is_healed(damaged); }));
  }
}

TEST_F(LastAnswers, OfWritesAndReadsThatWereAnsweredEarlierInTheRound) {
  const NodeId damaged = group.elect();
  damage_value(damaged, "k7");
  const RequestId read = ask(kit::with_level(get("k1"), Level::one));
  const RequestId dropped = ask(kit::with_budget(put("k1", "new"), 2s));
  ask(kit::with_level(get("k7"), Level::one));
  submit_apart(damaged);
  EXPECT_EQ(group.take_reply(damaged, read)->outcome, Outcome::done);
  expect_one_last_answer(damaged);
  EXPECT_EQ(group.take_reply(damaged, dropped)->outcome, Outcome::unknown);
}

// The write is committed and answered in the same Turn that then finds the damage. The answer is
// true, so it must be delivered.
TEST_F(LastAnswers, OfAWriteThatWasDoneInTheSameRound) {
  const NodeId leader = group.elect();
  damage_value(leader, "k7");
  std::vector<std::pair<NodeId, Bytes>> acks;
  group.set_filter([&](NodeId from, const Outgoing& message) {
    if (message.to != leader || message.lane != env::Lane::data) return false;
    acks.emplace_back(from, message.message);
    return true;
  });
  const RequestId written = ask(put("k1", "new"));
  submit_together(leader);
  ASSERT_TRUE(group.run_until([&] { return acks.size() >= 2; }, 1s));
  group.run_for(20ms);
  std::vector<Request> read{kit::with_level(get("k7"), Level::one)};
  read[0].id = RequestId(next_++);
  group.at(leader).round([&](Replica& replica, Turn& turn) {
    for (const auto& [from, message] : acks) replica.receive(from, env::Lane::data, message, turn);
    replica.submit(read, turn);
  });
  EXPECT_EQ(group.replica(leader).status().role, ReplicaRole::repair);
  group.set_filter(nullptr);
  const auto answer = group.take_reply(leader, written);
  ASSERT_TRUE(answer.has_value());
  EXPECT_EQ(answer->outcome, Outcome::done);
  expect_one_last_answer(leader);
  EXPECT_EQ(group.read(group.elect(), "k1"), "new");
}

TEST_F(LastAnswers, OfAWatchWhichIsToldWhatItsEndSaysItWasTold) {
  const NodeId damaged = group.follower_of(group.elect());
  damage_value(damaged, "k7");
  const RequestId watching = ask(watch(1));
  ask(kit::with_level(get("k7"), Level::one));
  submit_apart(damaged);
  Revision seen;
  Revision told;
  while (const auto reply = group.take_reply(damaged, watching)) {
    for (const Event& event : reply->results->events) seen = event.revision;
    told = reply->results->revision;
  }
  EXPECT_EQ(told, Revision(20));
  EXPECT_EQ(seen, told);
  expect_one_last_answer(damaged);
}

// Only the leader sends a state, and that may be a node that joined the group after the replica had
// lost its log.
TEST_F(Health, ARecoveringReplicaAsksTheOwnersOfNowToo) {
  const NodeId damaged = group.follower_of(group.elect());
  const auto rest = group.others(damaged);
  std::set<NodeId> asked;
  group.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    const bool asks = from == damaged && decoded && std::holds_alternative<wire::SnapshotRequest>(*decoded);
    if (asks) asked.insert(message.to);
    return asks;
  });
  damage_value(damaged, "k7");
  group.submit(damaged, kit::with_level(get("k7"), Level::one));
  ASSERT_EQ(group.replica(damaged).status().role, ReplicaRole::repair);
  topology::Catalog later = kit::catalog_of(4, Mode::cp, 3);
  topology::Partition& partition = later.keyspaces.at("k").partitions.front();
  ASSERT_EQ(partition.id, group.partition());
  partition.owners = {NodeId(4), rest[1], damaged};
  group.at(damaged).observe(kit::view_of(later, damaged, {NodeId(4), rest[1], damaged}));
  group.run_for(2s);
  EXPECT_EQ(asked, (std::set<NodeId>{rest[0], rest[1], NodeId(4)}));
}

// A new replica knows no voters, and the map may already leave out the node that leads the group.
TEST_F(Health, ANewReplicaAsksEveryMember) {
  const NodeId fresh = group.follower_of(group.elect());
  const auto rest = group.others(fresh);
  group.at(fresh).crash(kit::TurnHarness::Crash::kill);
  group.at(fresh).store() = kit::MapStore();
  env::WriteBatch mark;
  put_recovering(group.partition(), mark);
  mark.put(env::Table::meta, wire::partition_meta_key(group.partition(), "create"), wire::encode_u64(1));
  for (std::size_t i = 0; i < mark.size(); ++i)
    group.at(fresh).store().poke(mark.at(i).table, mark.at(i).key, mark.value_at(i));
  std::set<NodeId> asked;
  group.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    if (from == fresh && decoded && std::holds_alternative<wire::SnapshotRequest>(*decoded)) asked.insert(message.to);
    return from == fresh;
  });
  MUST(group.restart(fresh));
  topology::Catalog later = kit::catalog_of(4, Mode::cp, 3);
  later.keyspaces.at("k").partitions.front().owners = {rest[1], fresh};
  group.at(fresh).observe(kit::view_of(later, fresh, {rest[0], rest[1], fresh}));
  group.run_for(2s);
  EXPECT_EQ(asked, (std::set<NodeId>{rest[0], rest[1], NodeId(4)}));
}

// If a disk damages records again and again, the replica fails for good.
TEST_F(Health, AReplicaIsRestoredAFewTimesOnly) {
  const NodeId damaged = group.follower_of(group.elect());
  for (std::uint64_t i = 1; i <= 3; ++i) {
    damage_value(damaged, "k7");
    group.submit(damaged, kit::with_level(get("k7"), Level::one));
    ASSERT_TRUE(group.run_until([&] { return counter(damaged, Counter::healed) == i; })) << i;
  }
  damage_value(damaged, "k7");
  group.submit(damaged, kit::with_level(get("k7"), Level::one));
  EXPECT_TRUE(group.at(damaged).failure().has_value());
}

}  // namespace
}  // namespace rift::cp
