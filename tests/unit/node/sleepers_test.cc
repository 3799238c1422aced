// Sleeping replicas must keep the times of those that stay awake, so each story runs with both.
#include "node/loop/sleepers.h"

#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"
#include "tests/unit/node/node_world.h"

namespace rift::node::sleepers_test {
namespace {

using namespace std::chrono_literals;

TEST(Sleepers, AnswerOnlyTheExpectedMessageAndMissEachGroupByItself) {
  Post network;
  Outbox outbox(network);
  Sleepers sleepers;
  for (const std::uint32_t id : {9U, 7U, 8U})
    sleepers.add(PartitionId(id), 1, {.exchanges = {{n2, "ack", "beat", Time(1s)}}, .patience = 500ms});
  sleepers.forget(PartitionId(8));
  const Time now(1200ms);
  EXPECT_FALSE(sleepers.receive(n3, {PartitionId(7), "beat", 1}, now, outbox));
  EXPECT_FALSE(sleepers.receive(n2, {PartitionId(7), "beat", 2}, now, outbox));
  EXPECT_FALSE(sleepers.receive(n2, {PartitionId(7), "vote", 1}, now, outbox));
  EXPECT_FALSE(sleepers.receive(n2, {PartitionId(8), "beat", 1}, now, outbox));
  EXPECT_TRUE(sleepers.receive(n2, {PartitionId(9), "beat", 1}, now, outbox));
  outbox.flush(MapEpoch());
  ASSERT_EQ(network.letters.size(), 1U);
  EXPECT_EQ(network.letters.front().message.view(), "ack");
  // The replica of 7 on n2 has stopped, or was removed, while its node runs on.
  EXPECT_EQ(sleepers.due(), Time(1500ms));
  EXPECT_EQ(sleepers.tick(Time(1500ms), outbox), std::vector{PartitionId(7)});
  EXPECT_EQ(sleepers.due(), Time(1700ms));
}

TEST(Sleepers, AgreeWithASetInAnyOrderOfPartitions) {
  Rng random(1);
  Sleepers sleepers;
  std::set<PartitionId> model;
  std::uint32_t id = 0;
  for (int i = 0; i < 20'000; ++i) {
    id = static_cast<std::uint32_t>(id + random.below(random.chance(0.8) ? 12 : 60)) % 60;
    const PartitionId partition(id + 1);
    ASSERT_EQ(sleepers.contains(partition), model.contains(partition)) << i;
    if (model.insert(partition).second) {
      sleepers.add(partition, 0, {.patience = id * 1ms});
    } else if (random.chance(0.2)) {
      sleepers.forget(partition);
      model.erase(partition);
    } else if (random.chance(0.2)) {
      ASSERT_EQ(sleepers.take(partition).value().patience, id * 1ms) << i;
      model.erase(partition);
    }
    ASSERT_TRUE(std::ranges::equal(sleepers.all(), model)) << i;
  }
}

class IdleGroup : public testing::TestWithParam<std::tuple<bool, int>>, public NodeWorld {
 protected:
  static constexpr Duration beat = limits::heartbeat_interval;
  static constexpr Duration calm = 33s;
  static constexpr Duration step = 5ms;  // of NodeWorld

  IdleGroup() : NodeWorld(3) {
    for (std::uint32_t n = 1; n <= 3; ++n) {
      kill(n);
      seat(n).cp = {.spread_after = calm, .sleeps = sleeps};
      seat(n).seed = random.next();
      MUST(start(n));
      seat(n).network.keeps_letters = false;
    }
    topology::Catalog catalog = first_catalog(3);
    add(catalog, "k", Mode::cp, {{n1, n2, n3}});
    found(catalog);
    serve_and_rest();
  }

  ReplicaStatus replica(std::uint32_t n) { return status(n).replicas.back(); }
  std::uint32_t follower(std::uint32_t which = 0) const { return (leader + which) % 3 + 1; }
  bool is_named_by(std::uint32_t n) { return replica(n).leader == NodeId(leader); }
  bool is_followed() { return is_named_by(follower(0)) && is_named_by(follower(1)); }
  void mute(std::uint32_t n) { seat(n).network.refused = {n1, n2, n3}; }
  void deafen(std::uint32_t n) {
    for (std::uint32_t other = 1; other <= 3; ++other) seat(other).network.refused.insert(NodeId(n));
  }
  Duration time_until(const std::function<bool()>& done) {
    const Time begun = seat().executor.now().steady;
    EXPECT_TRUE(pass_until(done, 1min));
    return seat().executor.now().steady - begun;
  }

  void serve_and_rest() {
    const std::string value = std::to_string(random.next());
    const Response written = call(kit::put("key", value));
    ASSERT_EQ(written.outcome, Outcome::done) << written.why;
    leader = written.receipt.leader.value();
    const Term term = replica(leader).term;
    for (const std::uint32_t n : {follower(), leader}) {
      EXPECT_EQ(call(kit::with_level(kit::get("key"), Level::majority), n).value.view(), value);
      pass(random.between(Duration(1100ms), Duration(2s)));
    }
    // A group wakes briefly when a replica renews its proof of freshness.
    const auto is_asleep = [&](std::uint32_t n) { return counter(NodeCounter::sleeping_replicas, n) == 2; };
    if (sleeps) pass_until([&] { return is_asleep(1) && is_asleep(2) && is_asleep(3); }, 500ms);
    for (std::uint32_t n = 1; n <= 3; ++n) {
      EXPECT_EQ(counter(NodeCounter::sleeping_replicas, n), sleeps ? 2U : 0U) << n;
      EXPECT_EQ(replica(n).term, term);
      EXPECT_EQ(replica(n).applied, replica(leader).last);
    }
  }
  void recover() {
    for (std::uint32_t n = 1; n <= 3; ++n) seat(n).network.refused.clear();
    pass(3s);
    serve_and_rest();
  }

  const bool sleeps = std::get<0>(GetParam());
  Rng random{static_cast<std::uint64_t>(std::get<1>(GetParam()))};
  std::uint32_t leader = 0;
};

TEST_P(IdleGroup, MissesAMuteLeaderAfterAnElectionTimeout) {
  mute(leader);
  const Duration took = time_until([&] { return !is_followed(); });
  EXPECT_GE(took, limits::election_timeout_min - beat - step);
  EXPECT_LE(took, limits::election_timeout_max + step);
  recover();
}

TEST_P(IdleGroup, EntersTheBriefStatusWhenItLosesItsLeader) {
  EXPECT_EQ(node(follower()).brief_status().replicas.size(), sleeps ? 0U : 2U);
  deafen(follower());
  pass(limits::election_timeout_max + step);
  EXPECT_EQ(std::ranges::count(node(follower()).brief_status().replicas, NodeId(), &ReplicaStatus::leader), 2);
}

TEST_P(IdleGroup, LosesADeafLeaderByCheckQuorum) {
  deafen(leader);
  const Duration took = time_until([&] { return !is_named_by(leader); });
  EXPECT_GE(took, limits::election_timeout_min - beat - step);
  EXPECT_LE(took, limits::election_timeout_min + beat + step);
  recover();
}

TEST_P(IdleGroup, KeepsItsLeaderWhileOneFollowerIsDeafOrRestarts) {
  const Term term = replica(leader).term;
  deafen(follower());
  pass(2s);
  recover();
  lose_power(follower(1));
  MUST(start(follower(1)));
  EXPECT_LE(time_until([&] { return replica(follower(1)).applied == replica(leader).last && is_followed(); }),
            2 * beat);
  recover();
  EXPECT_EQ(replica(leader).term, term);
}

TEST_P(IdleGroup, ReplacesALeaderThatRestartsAtOnce) {
  const Term term = replica(leader).term;
  kill(leader);
  MUST(start(leader));
  EXPECT_LE(time_until([&] { return replica(follower()).term > term; }), limits::election_timeout_min - 2 * beat)
      << "the new process proves that the leader is gone, so no timeout is needed";
  recover();
}

TEST_P(IdleGroup, LosesAPausedLeaderAsSoonAsItRunsAgain) {
  deafen(leader);
  seat(leader).executor.advance(2s);
  settle();
  EXPECT_FALSE(is_named_by(leader));
}

TEST_P(IdleGroup, LeavesALeaderWhoseStoreStalls) {
  seat(leader).store.set_pressure(env::Pressure::stalled);
  EXPECT_LE(time_until([&] { return !is_named_by(leader); }), beat + step);
}

TEST_P(IdleGroup, LeavesALeaderThatStops) {
  ASSERT_TRUE(stop(leader));
  EXPECT_NE(replica(follower()).leader, NodeId());
  EXPECT_FALSE(is_followed());
}

TEST_P(IdleGroup, KeepsTheWatchOfAFollower) {
  Request watch = kit::get("");
  watch.verb = Verb::watch;
  watch.operands.ensure().revision = Revision(1);
  const RequestId id = submit(watch, follower());
  pass(8s);
  while (const auto reply = take_reply(id, follower())) EXPECT_TRUE(reply->more) << reply->why;
  EXPECT_EQ(replica(follower()).counters.at(Counter::watches), 1U);
}

TEST_P(IdleGroup, StopsItsTtlsOnlyWhileItHasNoLeader) {
  Request put = kit::put("lease", "v");
  put.operands.ensure().ttl = 4s;
  ASSERT_EQ(call(put).outcome, Outcome::done);
  // Log time gets an entry at each whole second. The followers sleep for most of the next one.
  const Duration led = 1900ms - seat(leader).executor.now().steady.time_since_epoch() % 1s;
  pass(led);
  EXPECT_EQ(counter(NodeCounter::sleeping_replicas, follower()), sleeps ? 2U : 0U);
  const auto revision = [&] { return replica(follower()).counters.at(Counter::revision); };
  const std::uint64_t before = revision();
  mute(leader);
  time_until([&] { return !is_named_by(follower()) && replica(follower()).leader != NodeId(); });
  const Duration lived = led + time_until([&] { return revision() > before; });
  EXPECT_GE(lived, 4s);
  EXPECT_LE(lived, 4s + 2 * beat);
}

TEST_P(IdleGroup, ReturnsToItsPreferredLeaderOnTime) {
  ASSERT_TRUE(stop(1));
  kill(1);
  pass(2s);
  MUST(start(1));
  pass(calm - 5s);  // between two proofs of freshness, for which the group wakes
  for (const std::uint32_t n : {2U, 3U}) EXPECT_EQ(counter(NodeCounter::sleeping_replicas, n), sleeps ? 2U : 0U);
  pass(3s);
  EXPECT_LE(time_until([&] { return replica(1).leader == n1; }), 3s);
}

TEST_P(IdleGroup, DropsItsLog) {
  ASSERT_EQ(call(kit::put("large", std::string(300'000, 'x'))).outcome, Outcome::done);
  pass(20s + 2 * beat);
  for (std::uint32_t n = 1; n <= 3; ++n) EXPECT_EQ(replica(n).counters.at(Counter::log_entries), 0U) << n;
}

INSTANTIATE_TEST_SUITE_P(Seeds, IdleGroup, testing::Combine(testing::Bool(), testing::Range(1, 4)));

}  // namespace
}  // namespace rift::node::sleepers_test
