// What the reports of ap owners add up to, and the advice on levels that follows from them.
#include "admin/upkeep.h"

#include <gmock/gmock.h>

#include "admin/advice.h"
#include "tests/unit/admin/surveyed.h"

namespace rift::admin::test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using Count = Staleness::Count;

// n1 and n2 own the ap partition bank/0, together with n3, which does not answer.
struct Owned : Cluster {
  Owned() : Cluster({n1, n2}) {
    survey.groups.front().mode = Mode::ap;
    for (const std::uint32_t n : {1U, 2U}) holds({.node = n, .role = ReplicaRole::owner});
  }
  ReplicaStatus& replica(NodeId node) { return survey.groups.front().replicas.at(node); }
  Upkeep upkeep() const { return upkeep_of(survey, "bank"); }
};

TEST(Upkeep, CountsEachTombstoneOnceAndNamesWhoHoldsThemUp) {
  Owned cluster;
  cluster.replica(n1).counters = {{Counter::tombstones, 7}, {Counter::horizon_ms, 5000}};
  cluster.replica(n2).counters = {{Counter::tombstones, 9}, {Counter::horizon_ms, 3000}};
  for (const NodeId node : {n1, n2}) cluster.replica(node).holdups = {{.node = n3, .why = Holdup::Why::silent}};
  const Upkeep upkeep = cluster.upkeep();
  EXPECT_EQ(upkeep.tombstones, 9U);
  EXPECT_EQ(upkeep.purged_until, WallTime(3s));
  ASSERT_EQ(upkeep.holdups.size(), 1U);
  EXPECT_THAT(upkeep.holdups.at({n3, Holdup::Why::silent}), ElementsAre("bank/0"));
  EXPECT_THAT(upkeep.silent, ElementsAre(n3));
  cluster.replica(n2).counters = {};
  EXPECT_EQ(cluster.upkeep().purged_until, WallTime(5s)) << "n2 has nothing to purge";
}

TEST(Upkeep, AdvisesNoReplacementOfAMemberThatIsLeaving) {
  Owned cluster;
  EXPECT_THAT(explain_holdup(cluster.survey.catalog, n3, Holdup::Why::silent), HasSubstr("members replace n3"));
  cluster.survey.catalog.members.at(n3).state = topology::MemberState::leaving;
  EXPECT_THAT(explain_holdup(cluster.survey.catalog, n3, Holdup::Why::silent), testing::Not(HasSubstr("replace")));
}

TEST(Upkeep, NamesTheOldestComparison) {
  Owned cluster;
  cluster.replica(n1).comparisons = {{.peer = n2, .at = WallTime(99s), .keys_differed = 2},
                                     {.peer = n3, .at = WallTime(70s)}};
  cluster.replica(n2).comparisons = {{.peer = n1, .at = WallTime(98s), .keys_differed = 1}};
  EXPECT_EQ(describe_comparisons(cluster.upkeep(), WallTime(100s)),
            "anti-entropy: n2 has not yet compared bank/0 with n3; the last comparisons found 3 differing keys");
  cluster.replica(n2).comparisons.push_back({.peer = n3, .at = WallTime(80s)});
  EXPECT_EQ(
      describe_comparisons(cluster.upkeep(), WallTime(100s)),
      "anti-entropy: the replicas were last compared up to 30 s ago; the last comparisons found 3 differing keys");
}

Staleness some_stale() {
  Owned cluster;
  cluster.replica(n1).counters = {{Counter::reads_sampled, 900},
                                  {Counter::reads_stale, 6},
                                  {Counter::stale_100ms, 4},
                                  {Counter::stale_1s, 2},
                                  {Counter::behind_1, 6}};
  cluster.replica(n2).counters = {
      {Counter::reads_sampled, 100}, {Counter::reads_stale, 1}, {Counter::stale_longer, 1}, {Counter::behind_10, 1}};
  return cluster.upkeep().staleness;
}

TEST(Staleness, IsARangeBetweenTheBoundsOfItsBuckets) {
  const Staleness staleness = some_stale();
  EXPECT_EQ(staleness.staler_than(0ms), (Count{7, 7}));
  EXPECT_EQ(staleness.staler_than(50ms), (Count{3, 7}));
  EXPECT_EQ(staleness.staler_than(100ms), (Count{3, 3}));
  EXPECT_EQ(staleness.staler_than(1h), (Count{0, 1}));
  EXPECT_EQ(describe(staleness),
            "7 of 1000 sampled reads at ONE were stale, by more than 60 s and at most 10 versions");
}

Advice healthy(Mode mode) {
  return {.keyspace = {.id = KeyspaceId(1), .name = "carts", .mode = mode, .partitions = {}},
          .within = 100ms,
          .one = {.keys = 64, .latencies = {200us, 200us, 9ms}},
          .majority = {.keys = 64, .latencies = {1500us}},
          .all = {.keys = 64, .latencies = {40ms}},
          .margins = {.one = 2, .majority = 1, .all = 0},
          .staleness = some_stale()};
}

TEST(Advice, IsOneSentence) {
  EXPECT_EQ(sentence_of(healthy(Mode::ap)),
            "A read of carts at ONE takes 0.2 ms, was more than 100 ms stale in 3 of 1000 sampled reads and tolerates "
            "2 failures; MAJORITY takes 1.5 ms, sees every write acknowledged at MAJORITY and tolerates 1 failure; ALL "
            "takes 40 ms, sees writes acknowledged at ONE too and tolerates no failures.");
}

TEST(Advice, AdmitsWhatTheSamplesCannotTell) {
  Advice advice = healthy(Mode::ap);
  advice.within = 50ms;
  EXPECT_THAT(sentence_of(advice), HasSubstr("in 3 to 7 of 1000 sampled reads"));
  advice.staleness = {.sampled = 12, .unchecked = 5};
  EXPECT_THAT(sentence_of(advice),
              HasSubstr("in 0 of 12 sampled reads (too few samples, 5 more could not be checked)"));
  advice.staleness = {};
  EXPECT_THAT(sentence_of(advice), HasSubstr("may be arbitrarily stale (no reads were sampled yet)"));
}

TEST(Advice, NamesLevelsThatFailOrDoNotMeet) {
  Advice advice = healthy(Mode::ap);
  advice.keyspace.write = Level::one;
  advice.majority.refused = 8;
  advice.all = {.keys = 64, .refused = 64};
  EXPECT_THAT(sentence_of(advice), testing::EndsWith("may return stale data (by default, this keyspace acknowledges a "
                                                     "write once a single replica has it) and currently "
                                                     "fails for 8 of 64 keys; ALL currently fails."));
}

TEST(Advice, PromisesNoOverlapInATeachingKeyspace) {
  Advice advice = healthy(Mode::ap);
  advice.keyspace.wall_clock = true;
  EXPECT_THAT(sentence_of(advice), testing::AllOf(HasSubstr("may miss any write"), testing::Not(HasSubstr("sees"))));
}

TEST(Advice, FitsCpAndAtomicKeyspaces) {
  Advice cp = healthy(Mode::cp);
  cp.one.stale_bounds = {20ms, 150ms};
  EXPECT_THAT(sentence_of(cp), HasSubstr("was guaranteed to be at most 100 ms behind in 1 of 3 reads"));
  Advice atomic = healthy(Mode::ap);
  atomic.keyspace.atomic = true;
  EXPECT_THAT(
      sentence_of(atomic),
      HasSubstr(
          "reads at ONE run at MAJORITY in a keyspace created with --atomic; MAJORITY takes 1.5 ms, is never stale"));
}

}  // namespace
}  // namespace rift::admin::test
