#include "admin/diagnosis.h"

#include <gmock/gmock.h>

#include "base/rng.h"
#include "health/quorum.h"
#include "tests/unit/health/reported.h"

namespace rift::admin {
namespace {

using health::Reported;

std::string problems_of(const Reported& cluster) {
  std::string text;
  for (const Diagnosis& found : diagnose(cluster.survey())) {
    if (found.severity == Diagnosis::Severity::problem) text += (text.empty() ? "" : " | ") + found.cause;
  }
  return text;
}

TEST(Diagnosis, NamesOneCauseOnce) {
  Reported cluster(Mode::cp);
  EXPECT_EQ(problems_of(cluster), "");
  cluster.lag(n3, Lag{.time = std::chrono::seconds(40), .bytes = 20'000'000});
  EXPECT_EQ(problems_of(cluster), "n3 is catching up in bank/0: 20.0 MB and 40 s behind; it does not count in bank/0");
  cluster.cut(n1, n3);
  EXPECT_EQ(problems_of(cluster), "one-way cut: no message passes from n1 to n3");
  cluster.cut(n2, n3);
  EXPECT_EQ(problems_of(cluster), "n3 has a one-way cut: it receives nothing from n1, n2");
  cluster.isolate(n3);
  EXPECT_EQ(problems_of(cluster), "n3 is isolated: it runs, but no message passes between it and n1, n2");
  cluster.isolate(n2);
  EXPECT_EQ(problems_of(cluster), "the network is partitioned: n1 / n2 / n3 | the quorum is lost in bank");
}

TEST(Diagnosis, AdvisesAReplacementAndNoHealForARegionOnNewDisks) {
  Reported cluster(Mode::cp);
  cluster.label({"us", "eu", "asia"});
  cluster.isolate(n3);
  EXPECT_THAT(problems_of(cluster), testing::HasSubstr("asia is cut off"));
  cluster.status(n3).identity.disk = DiskId{.high = 1, .low = 2};
  cluster.status(n3).ready = false;
  EXPECT_THAT(problems_of(cluster), testing::Not(testing::HasSubstr("asia is cut off")));
  EXPECT_THAT(diagnose(cluster.survey()),
              testing::Contains(testing::Field(&Diagnosis::remedy, testing::HasSubstr("members replace n3"))));
}

TEST(Diagnosis, NamesAReplicaInARegionThatIsToHaveNone) {
  health::Survey survey = Reported(Mode::cp).survey();
  for (auto& [node, member] : survey.catalog.members) member.region = node == n3 ? "asia" : "eu";
  survey.catalog.keyspaces.at("bank").region_copies = {{.region = "eu", .copies = 3}};
  EXPECT_THAT(diagnose(survey), testing::Contains(testing::Field(
                                    &Diagnosis::cause, "bank has a replica on n3, but is to stay out of asia")));
}

TEST(Diagnosis, NamesTheStuckIntentsOfLeaders) {
  Reported cluster(Mode::cp);
  cluster.replica(n2).counters = {
      {Counter::intents_stuck, 2}, {Counter::intent_home, 2}, {Counter::intent_age_ms, 4100}};
  EXPECT_EQ(problems_of(cluster), "");
  cluster.replica(n1).counters = cluster.replica(n2).counters;
  EXPECT_EQ(problems_of(cluster),
            "keys in bank/0 are locked by 2 stuck intents; the oldest has waited 4 s for the decision of bank/0");
}

TEST(Diagnosis, ALagBehindACutIsNoSecondProblemInAnotherPartition) {
  Reported cluster(Mode::cp);
  topology::Keyspace& carts = cluster.map.keyspaces["carts"] = Reported(Mode::ap).keyspace();
  carts.name = "carts";
  carts.partitions.front().id = PartitionId(3);
  for (const NodeId node : {n1, n2, n3})
    cluster.status(node).replicas.emplace_back(Reported(Mode::ap).replica(node)).partition = PartitionId(3);
  cluster.lag(n3, Lag{.time = std::chrono::seconds(40)});
  cluster.cut(n3, n1);
  EXPECT_EQ(problems_of(cluster), "one-way cut: no message passes from n3 to n1");
}

// Scripts wait with `until rift doctor`, and then stop any node.
TEST(Diagnosis, FindsAProblemWheneverSomeNodeMayNotStop) {
  Rng random(1);
  for (int run = 0; run < 2000; ++run) {
    Reported cluster(run % 2 == 0 ? Mode::cp : Mode::ap);
    for (const NodeId node : {n1, n2, n3}) {
      const NodeId other(1 + (node.value() + static_cast<std::uint32_t>(random.below(2))) % 3);
      if (random.chance(0.1)) cluster.replica(node).role = static_cast<ReplicaRole>(random.below(16));
      if (random.chance(0.1)) cluster.cut(node, other);
      if (random.chance(0.05)) std::erase(cluster.status(node).reachable, other);
      if (random.chance(0.05)) cluster.replica(node).debts = {{.target = other}};
      if (random.chance(0.05)) cluster.replica(node).counters = {{Counter::lags, 1}, {Counter::gaps, 1}};
      if (random.chance(0.05)) cluster.replica(node).settled = false;
      if (random.chance(0.05)) cluster.replica(node).leader = other;
      if (random.chance(0.05)) cluster.status(node).sync->wait = std::chrono::seconds(3);
      if (random.chance(0.05)) cluster.status(node).ready = false;
    }
    if (!problems_of(cluster).empty()) continue;
    for (const NodeId node : {n1, n2, n3}) ASSERT_TRUE(obstacles_to_stop(cluster.survey(), node).empty()) << run;
  }
}

TEST(Diagnosis, ARecoveryRefusesASurvivorWhoseDiskHangs) {
  Reported cluster(Mode::cp);
  cluster.kill(n1);
  cluster.kill(n2);
  EXPECT_TRUE(plan_loss(cluster.survey(), {n1, n2}));
  cluster.status(n3).sync->wait = std::chrono::seconds(30);
  const auto plan = plan_loss(cluster.survey(), {n1, n2});
  ASSERT_FALSE(plan);
  EXPECT_THAT(plan.error().detail, testing::HasSubstr("n3 has the newest data, but has a disk that hangs"));
}

}  // namespace
}  // namespace rift::admin
