#include "health/quorum.h"

#include <gmock/gmock.h>

#include "health/fresh_survey.h"
#include "health/tolerance.h"
#include "kv/health_limits.h"
#include "tests/unit/health/reported.h"

namespace rift::health {
namespace {

using namespace std::chrono_literals;

std::string why_not_stop(const Reported& cluster, NodeId node) {
  const auto obstacles = obstacles_to_stop(cluster.survey(), node);
  return obstacles.empty() ? "" : obstacles.front().why;
}

TEST(SafeToStop, MeasuresLagInTimeAndBytes) {
  Reported cluster(Mode::cp);
  cluster.lag(n3, Lag{.time = limits::lag_time_max, .bytes = limits::lag_bytes_max});
  EXPECT_EQ(why_not_stop(cluster, n2), "");
  cluster.lag(n3, Lag{.time = 5ms, .bytes = limits::lag_bytes_max + 1});
  EXPECT_EQ(why_not_stop(cluster, n2), "n3 is catching up in bank/0: 4.2 MB and 5 ms behind");
  cluster.lag(n3, Lag{.time = limits::lag_time_max + 1ms, .bytes = 10});
  EXPECT_EQ(why_not_stop(cluster, n1), "n3 is catching up in bank/0: 10 B and 1 s behind");
  EXPECT_EQ(why_not_stop(cluster, n3), "");
  EXPECT_EQ(what_can_fail(cluster.survey(), cluster.keyspace()),
            "bank: 3 of 3 replicas available, but only 2 healthy; tolerates no more failures");
}

TEST(SafeToStop, CountsNoReplicaWithoutEvidence) {
  const std::vector<std::function<void(Reported&)>> flaws = {
      [](Reported& it) { it.lag(n3, std::nullopt); },
      [](Reported& it) { it.lag(n3, Lag{.is_more = true}); },
      [](Reported& it) { it.replica(n1).peers.pop_back(); },
      [](Reported& it) { it.replica(n3).counters.set(Counter::lags, 1); },
      [](Reported& it) { it.replica(n3).leader = NodeId(); },
      [](Reported& it) { it.replica(n3).role = parse_replica_role("witness"); },
      [](Reported& it) { it.replica(n3).role = ReplicaRole::disputed; },
      [](Reported& it) { it.status(n3).replicas.clear(); },
      [](Reported& it) { it.status(n3).ready = false; },
      [](Reported& it) { it.status(n3).sync->wait = limits::sync_hangs_from; },
      [](Reported& it) { it.status(n3).sync->age = limits::sync_age_max + 1ms; },
      [](Reported& it) { it.status(n3).disk = env::Space{.free_bytes = 1, .reserve_bytes = 2}; },
      [](Reported& it) { it.status(n3).identity.disk.low = 7; },
      [](Reported& it) { it.kill(n3); }};
  for (std::size_t i = 0; i < flaws.size(); ++i) {
    Reported cluster(Mode::cp);
    flaws[i](cluster);
    EXPECT_THAT(why_not_stop(cluster, n2), testing::StartsWith("n3 ")) << i;
    EXPECT_EQ(margins_of(cluster.survey(), cluster.keyspace()).majority, 0) << i;
    EXPECT_EQ(obstacles_to_count(cluster.survey(), n3).size(), 1U) << i;
    EXPECT_EQ(obstacles_to_count(cluster.survey(), n2).size(), 0U) << i;
  }
}

TEST(SafeToStop, KeepsTheNodeThatConnectsTheOthers) {
  Reported cluster(Mode::cp);
  cluster.cut(n2, n3);
  EXPECT_EQ(why_not_stop(cluster, n1), "n2 is cut off from n3");
  EXPECT_EQ(why_not_stop(cluster, n2), "");
}

TEST(SafeToStop, WaitsForHintsThatCanBeDelivered) {
  Reported cluster(Mode::ap);
  cluster.replica(n1).debts = {{.target = n3, .keys = 1200}};
  EXPECT_EQ(why_not_stop(cluster, n2), "n3 is catching up in bank/0: it waits for 1,200 hints from n1");
  cluster.isolate(n1);
  EXPECT_EQ(why_not_stop(cluster, n1), "");
}

TEST(SafeToStop, WaitsForAResyncThatItsSourceHasNotHeardOf) {
  Reported cluster(Mode::ap);
  cluster.replica(n3).counters.set_asks_for_resync(n1);
  EXPECT_EQ(why_not_stop(cluster, n2), "n3 is catching up in bank/0: it waits for a resync from n1");
  EXPECT_FALSE(obstacles_to_count(cluster.survey(), n3).empty());
  cluster.isolate(n1);
  EXPECT_EQ(why_not_stop(cluster, n1), "");
}

TEST(SafeToStop, CountsANodeThatCatchesUpInNoPartition) {
  Reported cluster(Mode::cp);
  cluster.keyspace().partitions.push_back({.id = PartitionId(3), .owners = {n1, n2, n3}});
  for (const NodeId node : {n1, n2, n3})
    cluster.status(node).replicas.emplace_back(cluster.replica(node)).partition = PartitionId(3);
  cluster.lag(n3, Lag{.time = 9s});
  EXPECT_EQ(obstacles_to_stop(cluster.survey(), n2).size(), 2U);
}

// A link may be so jammed that it looks cut. The next leader's transfer will jam another one.
TEST(SafeToStop, CountsNoNodeThatMustCatchUpFromTheNextLeader) {
  for (const bool lags : {false, true}) {
    Reported cluster(Mode::cp, {n1, n2, n3, n4, n5});
    cluster.map.keyspaces["carts"] = Reported(Mode::ap).keyspace();
    cluster.map.keyspaces["carts"].name = "carts";
    cluster.map.keyspaces["carts"].partitions.front().id = PartitionId(3);
    for (const NodeId node : {n1, n2, n3})
      cluster.status(node).replicas.emplace_back(Reported(Mode::ap).replica(node)).partition = PartitionId(3);
    cluster.cut(n1, n3);
    cluster.replica(n3).leader = NodeId();
    if (lags) cluster.lag(n3, Lag{.time = 4s, .bytes = 1'600'000});
    for (const ReplicaRole role : {ReplicaRole::pre_candidate, ReplicaRole::repair, ReplicaRole::stopped}) {
      cluster.replica(n3).role = role;
      EXPECT_EQ(why_not_stop(cluster, n1),
                lags && role != ReplicaRole::stopped
                    ? "n3 lags in bank/0 and is cut off from its leader n1 (`rift members transfer` moves the leader)"
                    : "");
    }
  }
}

TEST(SafeToStop, NeedsAQuorumBeforeAndAfterAMove) {
  Reported cluster(Mode::cp, {n1, n2, n3, n4});
  cluster.keyspace().partitions.front().owners = {n1, n2, n4};
  cluster.replica(n1).voters = {n1, n2, n3};
  cluster.replica(n4).role = ReplicaRole::learner;
  EXPECT_EQ(why_not_stop(cluster, n2), "n4 is catching up in bank/0");
  EXPECT_EQ(why_not_stop(cluster, n3), "");
  cluster.replica(n1).settled = false;
  EXPECT_EQ(why_not_stop(cluster, n3), "its voters are changing");
}

TEST(CaughtUp, NeedsTheHintsOfNodesThatAreNotConnectedYet) {
  Reported cluster(Mode::ap);
  cluster.replica(n1).debts = {{.target = n3, .keys = 5}};
  cluster.replica(n3).debts = {{.target = n1, .keys = 5}};
  cluster.isolate(n3);
  EXPECT_FALSE(obstacles_to_count(cluster.survey(), n3).empty());
  EXPECT_TRUE(obstacles_to_count(cluster.survey(), n1).empty());
}

TEST(CaughtUp, WaitsForTheLinkToTheSourceOfAResync) {
  Reported cluster(Mode::ap);
  cluster.replica(n3).counters.set_asks_for_resync(n1);
  cluster.cut(n1, n3);
  const std::vector<Obstacle> obstacles = obstacles_to_count(cluster.survey(), n3);
  ASSERT_EQ(obstacles.size(), 1U);
  EXPECT_EQ(obstacles[0].why, "n3 is not connected to n1, from which it needs a resync");
  cluster.isolate(n1);
  EXPECT_TRUE(obstacles_to_count(cluster.survey(), n3).empty());
}

TEST(CaughtUp, SkipsAGroupOnlyIfTheNodeItselfKnowsNoLeader) {
  Reported cluster(Mode::cp);
  cluster.kill(n1);
  cluster.kill(n2);
  EXPECT_FALSE(obstacles_to_count(cluster.survey(), n3).empty());
  cluster.replica(n3).leader = NodeId();
  EXPECT_TRUE(obstacles_to_count(cluster.survey(), n3).empty());
}

TEST(FreshSurvey, WaitsForPingsAndSyncsThatFollowTheQuestion) {
  Reported cluster(Mode::cp);
  FreshSurvey fresh{Time()};
  const auto accepts = [&](Duration at, Duration sync_age, Duration ping_age) {
    cluster.status(n3).sync->age = sync_age;
    cluster.status(n2).reachable_age = ping_age;
    Survey survey = cluster.survey();
    return fresh.accepts(survey, {.begun = Time(at), .ended = Time(at)});
  };
  EXPECT_FALSE(accepts(100ms, 101ms, 99ms));
  EXPECT_FALSE(accepts(200ms, 199ms, 201ms));
  EXPECT_TRUE(accepts(300ms, 299ms, 299ms));
}

TEST(FreshSurvey, CountsNoFollowerThatLosesALiveLeaderMeanwhile) {
  enum class Loss : std::uint8_t { before, ends_meanwhile, meanwhile, of_former_leader };
  for (const Loss loss : {Loss::before, Loss::ends_meanwhile, Loss::meanwhile, Loss::of_former_leader}) {
    Reported cluster(Mode::cp);
    cluster.replica(n1).term = Term(2);
    std::vector<RoleEvent>& history = cluster.replica(n3).history;
    history = {{.at = WallTime(1s), .term = Term(loss == Loss::of_former_leader ? 1 : 2), .leader = n1, .reason = {}}};
    const std::vector<RoleEvent> all = {history.front(),
                                        {.at = WallTime(2s), .term = history.front().term, .leader = {}, .reason = {}},
                                        {.at = WallTime(3s), .term = Term(2), .leader = n1, .reason = {}}};
    if (loss == Loss::before) history = all;
    if (loss == Loss::ends_meanwhile) history.push_back(all[1]);
    FreshSurvey fresh{Time()};
    Survey survey = cluster.survey();
    ASSERT_FALSE(fresh.accepts(survey, {}));
    history = all;
    survey = cluster.survey();
    ASSERT_TRUE(fresh.accepts(survey, {.begun = Time(1s), .ended = Time(1s)}));
    const bool counts = loss == Loss::before || loss == Loss::of_former_leader;
    EXPECT_EQ(describe_state(survey, survey.groups.back(), n3),
              counts ? "has caught up" : "has just lost contact with the leader of bank/0");
    EXPECT_EQ(obstacles_to_stop(survey, n2).empty(), counts);
  }
}

// A cut explains the loss of one leader. It says nothing about the node's other partitions.
TEST(FreshSurvey, CallsNoFollowerFlappingThatIsCutOffFromItsLeader) {
  Reported cluster(Mode::cp);
  cluster.replica(n3).history = {{.at = WallTime(1s), .term = Term(), .leader = n1, .reason = {}}};
  FreshSurvey fresh{Time()};
  Survey survey = cluster.survey();
  ASSERT_FALSE(fresh.accepts(survey, {}));
  cluster.replica(n3).history.push_back({.at = WallTime(2s), .term = Term(), .leader = {}, .reason = {}});
  for (const bool is_cut : {false, true}) {
    if (is_cut) cluster.cut(n1, n3);
    survey = cluster.survey();
    fresh.accepts(survey, {.begun = Time(1s), .ended = Time(1s)});
    EXPECT_EQ(survey.groups.back().flapping.empty(), is_cut);
  }
}

TEST(FreshSurvey, WaitsForNoEntryThatANewLeaderLacks) {
  Reported cluster(Mode::cp);
  cluster.replica(n1).last = LogIndex(200);
  FreshSurvey fresh{Time()};
  Survey survey = cluster.survey();
  ASSERT_FALSE(fresh.accepts(survey, {}));
  cluster.replica(n1).last = LogIndex(100);
  survey = cluster.survey();
  EXPECT_TRUE(fresh.accepts(survey, {.begun = Time(1s), .ended = Time(1s)}));
  EXPECT_TRUE(obstacles_to_stop(survey, n2).empty());
}

// n2 is down, so nothing commits until n3 has it. The leader's log keeps growing.
TEST(FreshSurvey, CountsNoFollowerWhoseLinkHoldsUpTheCommit) {
  for (const Duration arrival : {Duration(2500ms), Duration(3500ms)}) {
    Reported cluster(Mode::cp);
    cluster.kill(n2);
    FreshSurvey fresh{Time()};
    Survey survey;
    Time now{};
    cluster.replica(n1).last = LogIndex(1000);
    do {
      now += FreshSurvey::period;
      cluster.replica(n1).last = next(cluster.replica(n1).last);
      cluster.replica(n1).commit = cluster.progress(n3).match = LogIndex(now < Time(arrival) ? 1000 : 1001);
      survey = cluster.survey();
    } while (!fresh.accepts(survey, {.begun = now, .ended = now}));
    EXPECT_EQ(now, Time(std::min<Duration>(arrival, 3100ms)));
    EXPECT_EQ(describe_state(survey, survey.groups.back(), n3),
              arrival < 3s ? "has caught up" : "is catching up in bank/0");
  }
}

// The leader commits 10 entries between two surveys, and the follower never has the newest.
TEST(FreshSurvey, MeasuresTheLagUnderALeaderOfAnEarlierRelease) {
  for (const std::uint64_t behind : {30U, 150U}) {
    Reported cluster(Mode::cp);
    FreshSurvey fresh{Time()};
    Survey survey;
    Time now{};
    do {
      now += FreshSurvey::period;
      const auto commit = static_cast<std::uint64_t>(1000 + now.time_since_epoch() / 10ms);
      cluster.replica(n1).commit = cluster.progress(n2).match = LogIndex(commit);
      cluster.progress(n3) = {.node = n3, .match = LogIndex(commit - behind)};
      survey = cluster.survey();
    } while (!fresh.accepts(survey, {.begun = now, .ended = now}));
    EXPECT_EQ(obstacles_to_stop(survey, n2).empty(), behind == 30);
  }
}

}  // namespace
}  // namespace rift::health
