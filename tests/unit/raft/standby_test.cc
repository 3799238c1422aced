// Voters that no majority needs get entries and read rounds later, and replace slow ones.
#include "cluster.h"

namespace rift::raft::test {
namespace {

constexpr Duration interval = 5ms;

// n1 leads. An interval has just begun, and every follower has had its one message of it.
struct Resting : Cluster {
  explicit Resting(std::uint32_t size = 3, std::uint64_t seed = 1)
      : Cluster(size, seed, [](Options& options) { options.has_standbys = true; }) {
    pause_end = [this] { return now + interval - now.time_since_epoch() % interval; };
    campaign(1);
    advance(limits::heartbeat_interval - now.time_since_epoch() % limits::heartbeat_interval + interval);
    write();
    EXPECT_EQ(holders().size(), size - 1);
  }
  void write() {
    MUST(propose(1, {"x"}));
    flush(1);
    settle();
  }
  void confirm_read() {
    MUST(read(1));
    flush(1);
    settle();
  }
  // The followers that have the whole log.
  std::vector<std::uint32_t> holders() {
    std::vector<std::uint32_t> found;
    for (std::uint32_t id = 2; id <= size(); ++id) {
      if (raft(id).last_index() == raft(1).last_index()) found.push_back(id);
    }
    return found;
  }
  std::ptrdiff_t echoes() {
    const auto peers = raft(1).peers();
    const std::uint64_t newest = node(1).reads_ready.back().position.number;
    return std::count_if(peers.begin(), peers.end(), [&](const auto& peer) { return peer.read_position == newest; });
  }
  bool is_committed() { return raft(1).commit() == raft(1).last_index(); }
};

TEST(RaftStandby, AMajorityCommitsAtOnceAndTheOthersGetOneAppendLater) {
  for (const std::uint32_t size : {2U, 3U, 4U, 5U, 7U}) {
    Resting cluster(size);
    for (int i = 0; i < 10; ++i) cluster.write();
    EXPECT_TRUE(cluster.is_committed());
    EXPECT_EQ(cluster.holders().size(), size / 2);
    cluster.now += interval;
    cluster.flush(1);
    const auto appends = cluster.take_messages<Append>(1);
    EXPECT_EQ(appends.size(), size - 1 - size / 2);
    for (const Envelope& append : appends) EXPECT_EQ(std::get<Append>(append.message).entries.size(), 10U);
  }
}

TEST(RaftStandby, TheLeaderWakesForThemAndNotWithoutNeed) {
  Resting cluster;
  EXPECT_GT(cluster.raft(1).next_wake(), cluster.now + interval);
  cluster.write();
  cluster.advance(interval);
  EXPECT_EQ(cluster.holders().size(), 2U);
}

TEST(RaftStandby, ASilentFollowerCostsOneIntervalOnce) {
  Resting cluster;
  cluster.write();
  cluster.isolate(cluster.holders().front());
  cluster.write();
  EXPECT_FALSE(cluster.is_committed());
  cluster.advance(interval);
  EXPECT_TRUE(cluster.is_committed());
  cluster.write();
  EXPECT_TRUE(cluster.is_committed()) << "the standby has taken its place";
}

TEST(RaftStandby, AfterAPauseItGetsAnEntryAtOnceUnlessItIsToldToRest) {
  for (const bool rests : {false, true}) {
    Resting cluster;
    cluster.advance(2 * interval);
    if (rests) cluster.standbys_rest_until = cluster.now + 3 * interval;
    cluster.write();
    EXPECT_TRUE(cluster.is_committed());
    cluster.advance(2 * interval);
    EXPECT_EQ(cluster.holders().size(), rests ? 1U : 2U);
    cluster.advance(interval);
    EXPECT_EQ(cluster.holders().size(), 2U);
  }
}

TEST(RaftStandby, ASecondCommitNoticeWaitsForTheEndOfThePause) {
  Resting cluster(2);
  cluster.write();
  EXPECT_LT(cluster.raft(2).commit(), cluster.raft(1).commit());
  cluster.advance(interval);
  EXPECT_EQ(cluster.raft(2).commit(), cluster.raft(1).commit());
}

TEST(RaftStandby, TheSameHoldsForReads) {
  Resting cluster;
  cluster.write();
  const std::uint32_t needed = cluster.holders().front();
  cluster.confirm_read();
  EXPECT_EQ(cluster.echoes(), 1);
  cluster.isolate(needed);
  cluster.confirm_read();
  EXPECT_EQ(cluster.node(1).reads_ready.size(), 1U);
  cluster.advance(interval);
  EXPECT_EQ(cluster.node(1).reads_ready.size(), 2U);
  cluster.confirm_read();
  EXPECT_EQ(cluster.node(1).reads_ready.size(), 3U);
}

TEST(RaftStandby, AHurriedRoundReachesAllAlsoIfItWaitsForEarlierOnes) {
  Resting cluster;
  for (std::size_t i = 0; i <= read_rounds_in_flight_max; ++i) {
    MUST(cluster.read(1));
    if (i == read_rounds_in_flight_max) cluster.raft(1).hurry();
    cluster.flush(1);
  }
  cluster.settle();
  EXPECT_EQ(cluster.node(1).reads_ready.size(), read_rounds_in_flight_max + 1);
  EXPECT_EQ(cluster.echoes(), 2);
}

TEST(RaftStandby, LeadershipMovesToOneWithoutDelay) {
  Resting cluster;
  cluster.write();
  const std::uint32_t standby = 5 - cluster.holders().front();
  MUST(cluster.raft(1).transfer(NodeId(standby), cluster.context(1)));
  cluster.flush(1);
  cluster.settle();
  EXPECT_TRUE(cluster.raft(standby).is_leader());
}

// Without standbys, the first of four timeouts ends a failover. With them, two voters cannot win.
TEST(RaftStandby, AFailoverDoesNotWaitForTheTimeoutOfAVoterThatHasAllEntries) {
  std::vector<Duration> times;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Resting cluster(5, seed);
    cluster.write();
    ASSERT_EQ(cluster.holders().size(), 2U);
    const std::vector<std::uint32_t> holders = cluster.holders();
    cluster.isolate(1);
    const Time begin = cluster.now;
    while (!cluster.raft(holders[0]).is_leader() && !cluster.raft(holders[1]).is_leader()) {
      cluster.advance(1ms);
      ASSERT_LT(cluster.now - begin, 2 * limits::election_timeout_max);
    }
    times.push_back(cluster.now - begin);
  }
  std::sort(times.begin(), times.end());
  // The 95th percentile is 763 ms for the first of four timeouts, and 888 ms for the first of two.
  EXPECT_LT(times[times.size() * 95 / 100], 810ms);
}

}  // namespace
}  // namespace rift::raft::test
