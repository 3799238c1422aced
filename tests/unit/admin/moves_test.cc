// Moves as an operator sees them: plans, progress, departures, and how long to wait.
#include "admin/moves.h"

#include <gmock/gmock.h>

#include "admin/agreement.h"
#include "admin/rebalance.h"
#include "health/tolerance.h"
#include "tests/unit/admin/surveyed.h"

namespace rift::admin::test {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Moves = topology::KeyspaceAlteration::Moves;

// The ap partition bank/0 is moving from n3 to n4.
struct Moving : Cluster {
  explicit Moving(const std::vector<NodeId>& answer = {n1, n2, n3, n4}) : Cluster(answer, {n1, n2, n3, n4}) {
    survey.groups.front().mode = keyspace().mode = Mode::ap;
    voters.clear();
    own({n1, n2, n3});
    partition().next_owners = {n1, n2, n4};
    for (const NodeId node : answer) {
      follows_the_map(node);
      survey.nodes.at(node)->status.reachable = answer;
      holds({.node = node.value(), .role = node == n4 ? ReplicaRole::joining : ReplicaRole::owner});
    }
  }
  topology::Keyspace& keyspace() { return survey.catalog.keyspaces.at("bank"); }
  ReplicaStatus& replica(NodeId node) { return survey.groups.front().replicas.at(node); }
  void finish() { own(std::exchange(partition().next_owners, {})); }
};

TEST(Moves, SayHowFarTheyAreAndWhoIsSilent) {
  Moving cluster({n1, n2, n4});
  cluster.replica(n4).counters.set(Counter::filled_percent, 40);
  const auto moves = moves_in(cluster.survey, "bank");
  ASSERT_EQ(moves.size(), 1U);
  EXPECT_EQ(route_of(moves.front()), "from n3 to n4");
  EXPECT_EQ(describe(moves), "bank/0 is moving, 40 % copied; n3 is unreachable");
  cluster.finish();
  EXPECT_THAT(moves_in(cluster.survey, "bank"), IsEmpty());
}

TEST(Moves, OfACpGroupEndWhenItsVotersAreItsOwners) {
  Cluster cluster({n1, n2, n3});
  Group& group = cluster.survey.groups.front();
  group.settled = true;
  group.voters = {n3, n1};
  EXPECT_EQ(route_of(moves_in(cluster.survey, "bank").at(0)), "to n2 too");
  group.voters = {n3, n1, n2};
  EXPECT_THAT(moves_in(cluster.survey, "bank"), IsEmpty());
}

TEST(WhatCanFail, CountsTheNextOwnersToo) {
  Moving whole;
  EXPECT_EQ(margins_of(whole.survey, whole.keyspace()).majority, 1);
  Moving cluster({n1, n2, n3});
  EXPECT_THAT(what_can_fail(cluster.survey, cluster.keyspace()),
              HasSubstr("2 of 3 replicas available; tolerates no more failures at MAJORITY, 1 at ONE"));
  EXPECT_EQ(margins_of(cluster.survey, cluster.keyspace()).all, -1);
}

TEST(Departure, WaitsForTheMoveAndThenForTheHandOver) {
  Moving cluster;
  EXPECT_EQ(departure_of(cluster.survey, n3).progress, "bank/0 is moving, 0 % copied");
  cluster.finish();
  cluster.replica(n3).role = ReplicaRole::fallback;
  EXPECT_EQ(departure_of(cluster.survey, n3).progress, "n3 is handing off its writes for bank/0");
  cluster.survey.groups.front().replicas.erase(n3);
  EXPECT_THAT(departure_of(cluster.survey, n3).groups, IsEmpty());
}

TEST(Departure, NamesAFullDiskThatHoldsItUp) {
  Moving cluster;
  const env::Space full{.reserve_bytes = 1};
  cluster.survey.nodes.at(n3)->status.disk = full;  // it only gives data away
  cluster.survey.nodes.at(n4)->status.disk = full;
  cluster.survey.nodes.at(n1)->status.disk = full;  // it gets no copy before the hand-over
  EXPECT_EQ(departure_of(cluster.survey, n3).progress, "bank/0 is moving, 0 % copied; n4 has a full disk");
  TimeLeft time_left;
  time_left.describe(moves_in(cluster.survey, "bank"), Time());
  cluster.replica(n4).counters.set(Counter::filled_percent, 40);
  EXPECT_EQ(time_left.describe(moves_in(cluster.survey, "bank"), Time(10s)), "");
  cluster.finish();
  cluster.replica(n3).role = ReplicaRole::fallback;
  EXPECT_THAT(departure_of(cluster.survey, n3).why_stuck,
              HasSubstr("(n3 is handing off its writes for bank/0; n1, n4 have full disks); to continue, free disk "
                        "space on n1, n4, then run `rift members remove n3`"));
}

TEST(Departure, OfADeadOwnerNeedsTheWordOfTheOperator) {
  Moving cluster({n1, n2, n4});
  cluster.finish();
  EXPECT_THAT(departure_of(cluster.survey, n3).why_stuck,
              AllOf(HasSubstr("may hold writes that no other node has"), HasSubstr("recover --lost n3")));
}

TEST(Patience, LastsWhileThereIsProgress) {
  Moving cluster;
  Time now{};
  Patience patience(10s, now);
  const auto is_over_after = [&](Duration time) {
    now += time;
    patience.observe(cluster.survey, {"bank/0"}, now);
    return patience.is_over(now);
  };
  EXPECT_FALSE(is_over_after(0s));
  for (const Counter counter : {Counter::filled_percent, Counter::keys_fetched, Counter::keys_fetched}) {
    cluster.replica(n4).counters.add(counter);
    EXPECT_FALSE(is_over_after(11s)) << name_of(counter);
  }
  cluster.replica(n4).counters.set(Counter::filled_percent, 100);
  EXPECT_FALSE(is_over_after(11s));
  cluster.replica(n4).counters.add(Counter::keys_fetched);
  EXPECT_FALSE(is_over_after(9s));
  EXPECT_TRUE(is_over_after(1s)) << "a full copy that fetches the writes of a load";
  ++cluster.partition().placement;
  cluster.replica(n4).counters.set(Counter::filled_percent, 1);
  EXPECT_FALSE(is_over_after(11s)) << "the move has begun again";
  cluster.finish();
  cluster.replica(n3).role = ReplicaRole::fallback;
  EXPECT_FALSE(is_over_after(11s));
  cluster.replica(n3).counters.add(Counter::hints_delivered);
  EXPECT_FALSE(is_over_after(11s));
  EXPECT_TRUE(is_over_after(11s));
  for (const std::uint64_t percent : {10U, 20U}) {
    cluster.replica(n3).counters.set_resync_percent(n4, percent);
    EXPECT_FALSE(is_over_after(11s)) << "it offers keys that n4 has";
  }
  cluster.replica(n3).counters.set_resync_percent(n4, 15);
  EXPECT_TRUE(is_over_after(11s)) << "n4 has refused a value, and the scan repeats";
}

TEST(CheckReplacement, CountsNoNextOwnerAsACopy) {
  Moving cluster({n1, n3, n4});
  cluster.replica(n4).counters.set(Counter::filled_percent, 100);
  EXPECT_THAT(check_replacement(cluster.survey, n3).error().detail, HasSubstr("(missing: n2)"));
  EXPECT_TRUE(check_replacement(cluster.survey, n4).has_value()) << "the owners have all that it had";
}

TEST(PlanLoss, SaysWhatBecomesOfAMove) {
  EXPECT_THAT(plan_loss(Moving({n1, n2, n3}).survey, {n4})->consequences,
              ElementsAre(HasSubstr("the move restarts, to n1, n2 only"),
                          HasSubstr("even in partitions that lost no replica")));
  EXPECT_THAT(plan_loss(Moving({n4}).survey, {n1, n2, n3})->consequences,
              ElementsAre(HasSubstr("recovery keeps the data already copied to n4, and the rest is lost")));
  Moving calm({n1, n2, n4});
  calm.partition().next_owners.clear();
  EXPECT_THAT(plan_loss(calm.survey, {n3})->consequences, ElementsAre(HasSubstr("`rift keyspace rebalance bank`")));
}

TEST(Copies, AgreeIfOnlyTheirTombstonesDiffer) {
  Copies copies;
  copies.held[bank] = {{n1, {.keys = 5, .hash = 7}}, {n2, {.keys = 3, .hash = 7}}};
  EXPECT_TRUE(copies.agree());
  copies.held[bank][n2] = {.keys = 5, .hash = 8};
  EXPECT_FALSE(copies.agree());
}

topology::Member member(std::uint32_t n) {
  const std::string port = std::to_string(n);
  return {.node = NodeId(n), .client_address = "c:" + port, .peer_address = "p:" + port, .disk = {.high = 1, .low = n}};
}

// Three nodes with two keyspaces, and a fourth that has just joined.
topology::Catalog grown() {
  auto map = MUST(topology::found({.high = 1, .low = 2}, {member(1), member(2), member(3)}));
  map = MUST(topology::create_keyspace(map, {.name = "bank", .mode = Mode::cp, .partitions = 4}));
  map = MUST(topology::create_keyspace(map, {.name = "carts", .mode = Mode::ap, .partitions = 4}));
  return MUST(topology::add_member(map, member(4)));
}

Result<Rebalancing> plan_rebalance(const topology::Catalog& map, const RebalanceRequest& request) {
  topology::Catalog planned = map;
  return rebalance(map, request, [&](const auto& change) {
    auto altered = topology::alter_keyspace(planned, change);
    if (altered) planned = *altered;
    return altered;
  });
}

TEST(Rebalance, IsPlannedAsItIsDoneAndCanBeAborted) {
  topology::Catalog map = grown();
  const Alter alter = [&](const auto& change) { return map = MUST(topology::alter_keyspace(map, change)); };
  const Rebalancing plan = MUST(plan_rebalance(map, {}));
  EXPECT_EQ(plan.moves.size(), 6U);
  for (const Move& move : plan.moves) EXPECT_THAT(route_of(move), testing::EndsWith(" to n4"));
  const Rebalancing done = MUST(rebalance(grown(), {}, alter));
  EXPECT_EQ(partitions_of(done.moves), partitions_of(plan.moves));
  EXPECT_EQ(MUST(plan_rebalance(map, {})).moves.size(), 3U) << "those of ap are still under way";
  EXPECT_TRUE(check_same_destinations(done.map, map, {"bank", "carts"}).has_value());

  EXPECT_EQ(MUST(rebalance(done.map, {.moves = Moves::abort}, alter)).moves.size(), 3U);
  EXPECT_THAT(check_same_destinations(done.map, map, {"carts"}).error().detail, HasSubstr("were aborted"));
}

TEST(Rebalance, SkipsARefusedKeyspaceUnlessItIsNamed) {
  topology::Catalog map = grown();
  map.keyspaces.at("carts").copies = 5;
  const Rebalancing plan = MUST(plan_rebalance(map, {}));
  EXPECT_EQ(plan.moves.size(), 3U);
  EXPECT_THAT(plan.skipped.at("carts"), HasSubstr("replication factor 5 needs 5 nodes"));
  EXPECT_EQ(plan_rebalance(map, {.keyspace = "carts"}).error().code, Code::invalid);
  EXPECT_EQ(plan_rebalance(map, {.keyspace = "none"}).error().code, Code::unknown_keyspace);
}

TEST(Rebalance, ThatFailsHalfwayHasAnUnknownOutcome) {
  const Alter alter = [](const auto& change) -> Result<topology::Catalog> {
    if (change.name == "carts") return rift::fail(Code::no_leader, "no leader");
    return topology::alter_keyspace(grown(), change);
  };
  EXPECT_EQ(outcome_of(rebalance(grown(), {}, alter).error().code), Outcome::unknown);
}

TEST(TimeLeft, FollowsThePaceOfAllMovesAlsoWhenOneHasEnded) {
  const auto at = [](int seconds) { return Time(std::chrono::seconds(seconds)); };
  const auto filled = [](std::uint64_t percent, const std::vector<NodeId>& silent = {}) {
    return Move{.keyspace = "k", .partition = "k/0", .from = {}, .to = {}, .filled_percent = percent, .silent = silent};
  };
  TimeLeft left;
  EXPECT_EQ(left.describe({filled(0), filled(0)}, at(100)), "");
  EXPECT_EQ(left.describe({filled(5), filled(0)}, at(101)), "");
  EXPECT_EQ(left.describe({filled(50), filled(0)}, at(110)), ", about 30 s left");
  EXPECT_EQ(left.describe({filled(50)}, at(130)), ", about 10 s left");
  EXPECT_EQ(left.describe({filled(50, {NodeId(3)})}, at(900)), "");
  EXPECT_EQ(left.describe({filled(75)}, at(920)), ", about 20 s left");
  EXPECT_EQ(left.describe({filled(100)}, at(940)), "");
}

}  // namespace
}  // namespace rift::admin::test
