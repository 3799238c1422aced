// Accidents that a storm would rarely draw, each played from beginning to end on a simulated
// cluster in virtual time.
#include <map>
#include <memory>
#include <optional>

#include <gtest/gtest.h>

#include <fmt/format.h>

#include "base/assert.h"
#include "chaos/run/judge.h"
#include "chaos/sim/cluster.h"
#include "chaos/sim/sim_client.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::chaos::sim {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

class Story : public ::testing::Test {
 protected:
  explicit Story(Cluster::Options options) : cluster_(world_, std::move(options)) { MUST(cluster_.found()); }

  // Sends the operation to `node` only. Returns nullopt if no answer comes in time.
  std::optional<Response> call(NodeId node, caller::Operation operation) {
    auto& client = clients_[node];
    if (client == nullptr) {
      client = std::make_unique<SimClient>(
          world_, cluster_.nodes(),
          SimClient::Options{.sink = SinkId(100 + node.value()), .pinned = node, .caller = {}});
    }
    // Shared, because the answer may arrive after this call has given up.
    const auto answer = std::make_shared<std::optional<Response>>();
    client->submit(std::move(operation), [answer](const caller::Completion& done) { *answer = done.response; });
    cluster_.wait([&] { return answer->has_value(); }, seconds(20));
    return *answer;
  }
  std::optional<Response> put(NodeId node, const std::string& keyspace, const std::string& key, Bytes value) {
    return call(node, {.keyspace = keyspace, .verb = Verb::put, .key = Bytes(key), .value = std::move(value)});
  }
  std::string get(NodeId node, const std::string& keyspace, const std::string& key, Level level) {
    const auto answer = call(node, {.keyspace = keyspace, .verb = Verb::get, .level = level, .key = Bytes(key)});
    return answer && answer->found ? answer->value.to_string() : "<absent>";
  }

  void crash(NodeId node, SimDisk::Crash kind) {
    cluster_.node(node).crash(kind);
    for (auto& [id, client] : clients_) client->node_down(node);
  }

  World world_{20'261'219};
  Cluster cluster_;
  std::map<NodeId, std::unique_ptr<SimClient>> clients_;
};

class SetBack : public Story {
 protected:
  SetBack() : Story({.nodes = 5, .network = {}, .disk = {}}) {
    MUST(cluster_.create_keyspace(
        {.name = "carts", .mode = Mode::ap, .copies = 3, .read = Level::majority, .write = Level::majority}));
  }
  void set_clock(NodeId node, milliseconds offset) { cluster_.node(node).executor().set_wall_offset(offset); }
  // Writes one key through each node in turn. Each write must be done and win over all earlier
  // ones.
  void expect_that_each_write_wins(const std::string& when) {
    for (const NodeId node : cluster_.ids()) {
      const std::string value = fmt::format("{} {} {}", when, to_string(node), ++writes_);
      const auto written = put(node, "carts", "k", Bytes(value));
      ASSERT_TRUE(written.has_value()) << value;
      ASSERT_EQ(written->outcome, Outcome::done) << value << ": " << written->why;
      EXPECT_FALSE(written->receipt.superseded) << value;
      for (const NodeId reader : cluster_.ids()) EXPECT_EQ(get(reader, "carts", "k", Level::majority), value);
    }
  }
  void restart(NodeId node, milliseconds offset) {
    crash(node, SimDisk::Crash::power_loss);
    start(node, offset);
  }
  void start(NodeId node, milliseconds offset) {
    MUST(cluster_.restart(node));
    set_clock(node, offset);
  }
  // Cuts `node` off from all others.
  void cut_off(NodeId node) {
    std::vector<NodeId> others = cluster_.ids();
    std::erase(others, node);
    cluster_.split({{node}, others});
  }
  // At the level `any`, it is enough that `node` has the write.
  void write_at_any(NodeId node, const std::string& value) {
    const auto written = call(
        node, {.keyspace = "carts", .verb = Verb::put, .level = Level::any, .key = Bytes("k"), .value = Bytes(value)});
    ASSERT_TRUE(written.has_value()) << value;
    ASSERT_EQ(written->outcome, Outcome::done) << value << ": " << written->why;
  }
  int writes_ = 0;
};

TEST_F(SetBack, T02AllClocksAlikeAndNoWriteStopsOrLosesToAnEarlierOne) {
  expect_that_each_write_wins("before");
  for (const NodeId node : cluster_.ids()) set_clock(node, -hours(1));
  world_.run_for(seconds(1));
  expect_that_each_write_wins("an hour back");
  for (const NodeId node : cluster_.ids()) {
    restart(node, -hours(1));
    world_.run_for(seconds(2));
    expect_that_each_write_wins("after a restart of " + to_string(node));
  }
  for (const NodeId node : cluster_.ids()) restart(node, -hours(1));
  world_.run_for(seconds(5));
  expect_that_each_write_wins("after a restart of all");
  for (const NodeId node : cluster_.ids()) set_clock(node, milliseconds(0));
  world_.run_for(seconds(1));
  expect_that_each_write_wins("set right");
}

// All nodes have used timestamps an hour ahead of the right time. One of them restarts with the
// right clock and is cut off. It must continue above those timestamps, or earlier writes would hide
// its own.
TEST_F(SetBack, T02WhoIsRestartedAndCutOffAnswersAndItsWritesWin) {
  for (const NodeId node : cluster_.ids()) set_clock(node, hours(1));
  world_.run_for(seconds(1));
  expect_that_each_write_wins("an hour ahead");
  for (const NodeId node : cluster_.ids()) set_clock(node, milliseconds(0));
  world_.run_for(seconds(5));
  const NodeId alone = cluster_.ids().front();
  cut_off(alone);
  restart(alone, milliseconds(0));
  world_.run_for(seconds(5));
  write_at_any(alone, "alone");
  cluster_.heal();
  world_.run_for(seconds(10));
  for (const NodeId reader : cluster_.ids()) EXPECT_EQ(get(reader, "carts", "k", Level::majority), "alone");
  expect_that_each_write_wins("together");
}

// A node that has not written for long must still know how late it was when it went down.
// Otherwise, after a restart of all nodes, it could stamp a write below one that it has not seen.
TEST_F(SetBack, T02AfterARestartOfAllNobodyStampsBelowWritesItHasNotSeen) {
  expect_that_each_write_wins("before");
  world_.run_for(seconds(50));
  const NodeId first = cluster_.ids().front();
  cut_off(first);
  world_.run_for(seconds(2));
  write_at_any(first, "earlier");
  world_.run_for(seconds(5));
  for (const NodeId node : cluster_.ids()) crash(node, SimDisk::Crash::kill);
  cluster_.heal();
  for (const NodeId node : cluster_.ids()) {
    if (node != first) start(node, -hours(1));
  }
  world_.run_for(seconds(5));
  write_at_any(cluster_.ids().back(), "later");
  start(first, -hours(1));
  world_.run_for(seconds(10));
  for (const NodeId reader : cluster_.ids()) EXPECT_EQ(get(reader, "carts", "k", Level::majority), "later");
}

TEST_F(SetBack, T66ALeapOfASecondEndsNoTimeToLive) {
  caller::Operation lease{.keyspace = "carts", .verb = Verb::put, .key = Bytes("lease"), .value = Bytes("v")};
  lease.operands.ensure().ttl = hours(1);
  ASSERT_EQ(call(cluster_.ids().front(), std::move(lease))->outcome, Outcome::done);
  for (const NodeId node : cluster_.ids()) set_clock(node, hours(24));
  world_.run_for(seconds(1));
  for (const NodeId node : cluster_.ids()) set_clock(node, milliseconds(0));
  world_.run_for(seconds(1));
  for (const NodeId node : cluster_.ids()) EXPECT_EQ(get(node, "carts", "lease", Level::majority), "v");
  restart(cluster_.ids().front(), milliseconds(0));
  world_.run_for(seconds(5));
  for (const NodeId node : cluster_.ids()) EXPECT_EQ(get(node, "carts", "lease", Level::majority), "v");
}

TEST_F(SetBack, T02TheOddOneIsStillRefused) {
  expect_that_each_write_wins("before");
  const NodeId odd = cluster_.ids().front();
  for (const milliseconds offset : {milliseconds(-hours(1)), milliseconds(hours(1))}) {
    set_clock(odd, offset);
    world_.run_for(seconds(1));
    const auto refused = put(odd, "carts", "k", Bytes("odd"));
    ASSERT_TRUE(refused.has_value());
    EXPECT_EQ(refused->code, Code::clock_skewed);
    EXPECT_EQ(put(cluster_.ids().back(), "carts", "k", Bytes("even"))->outcome, Outcome::done);
    set_clock(odd, milliseconds(0));
    world_.run_for(seconds(1));
    expect_that_each_write_wins("set right");
  }
}

// Three nodes, of which two cannot reach each other.
class Bridge : public Story {
 protected:
  Bridge() : Story({.nodes = 3, .network = {}, .disk = {}}) {
    MUST(cluster_.create_keyspace({.name = "bank", .mode = Mode::cp}));
  }
  bool leads_within(NodeId node, Duration limit) {
    return cluster_.wait([&] { return cluster_.leader_of("bank") == node; }, limit);
  }
};

TEST_F(Bridge, TheLeaderInItsMiddleStaysUntilThePreferredNodeReachesEverybody) {
  const NodeId preferred = cluster_.owners("bank").front();
  ASSERT_TRUE(leads_within(preferred, seconds(30)));
  crash(preferred, SimDisk::Crash::kill);
  ASSERT_TRUE(cluster_.wait([&] { return cluster_.leader_of("bank").value_or(preferred) != preferred; }, seconds(10)));
  const NodeId middle = *cluster_.leader_of("bank");
  const NodeId other_end(1 + 2 + 3 - preferred.value() - middle.value());
  cluster_.split({{preferred}, {other_end}});
  MUST(cluster_.restart(preferred));

  EXPECT_FALSE(leads_within(preferred, seconds(60)));
  for (const NodeId node : cluster_.ids()) {
    const auto written = put(node, "bank", "k", Bytes("v"));
    EXPECT_TRUE(written && written->outcome == Outcome::done) << to_string(node);
  }
  cluster_.heal();
  EXPECT_TRUE(leads_within(preferred, seconds(20)));
}

// Three nodes with 100 ms and 100 Mbit/s between them.
class Far : public Story {
 protected:
  static constexpr std::uint64_t bytes_per_second = 100'000'000 / 8;
  static constexpr std::size_t value_bytes = 64 * limits::kibi;
  static constexpr std::size_t values = 256;  // 16 MiB

  static Cluster::Options options() {
    Cluster::Options options{.nodes = 3, .network = {}, .disk = {}};
    options.cp.compaction.bytes_max = limits::mebi;
    options.cp.spread_after = hours(1);
    return options;
  }
  Far() : Story(options()) { MUST(cluster_.create_keyspace({.name = "bank", .mode = Mode::cp})); }
  void set_links() {
    for (const NodeId from : cluster_.ids()) {
      for (const NodeId to : cluster_.ids())
        if (from != to)
          cluster_.network().set_quality(from, to, {.delay = milliseconds(50), .bytes_per_second = bytes_per_second});
    }
  }
  std::optional<ReplicaStatus> replica(NodeId node) {
    const PartitionId bank = cluster_.keyspace("bank")->partitions.front().id;
    for (const ReplicaStatus& replica : cluster_.status(node).replicas) {
      if (replica.partition == bank) return replica;
    }
    return std::nullopt;
  }
};

TEST_F(Far, ASnapshotFillsTheLinkAndHoldsNobodyUp) {
  ASSERT_TRUE(cluster_.wait([&] { return cluster_.leader_of("bank").has_value(); }, seconds(10)));
  const NodeId leader = *cluster_.leader_of("bank");
  const NodeId away = leader == NodeId(1) ? NodeId(2) : NodeId(1);
  crash(away, SimDisk::Crash::kill);
  for (std::size_t i = 0; i < values; ++i) {
    const auto written = put(leader, "bank", fmt::format("k{}", i), Bytes(std::string(value_bytes, 'v')));
    ASSERT_TRUE(written && written->outcome == Outcome::done) << i;
  }
  set_links();
  world_.run_for(seconds(2));
  const Term term = replica(leader)->term;
  MUST(cluster_.restart(away));
  const auto is_sending = [&] { return replica(leader)->counters.at(Counter::snapshots_sent) > 0; };
  ASSERT_TRUE(cluster_.wait(is_sending, seconds(10)));
  const Time begun = world_.now();
  const auto is_installed = [&] {
    const auto status = replica(away);
    return status && status->counters.at(Counter::snapshots_installed) > 0;
  };
  Duration slowest{};
  while (!is_installed() && world_.now() < begun + seconds(60)) {
    const Time asked = world_.now();
    const auto written = put(leader, "bank", "meanwhile", Bytes("v"));
    ASSERT_TRUE(written && written->outcome == Outcome::done);
    slowest = std::max(slowest, world_.now() - asked);
  }
  ASSERT_TRUE(is_installed());
  const double took = to_seconds(world_.now() - begun);
  // Each value is also in the history.
  const double alone = 2.0 * values * value_bytes / bytes_per_second;
  RecordProperty("seconds", fmt::format("{:.2f}", took));
  EXPECT_LE(took, 1.25 * alone + 1) << "at the link's own rate it takes " << alone << " s";
  EXPECT_LE(slowest, milliseconds(400)) << "a put takes a round trip of 100 ms, and finds a queue on the link";
  EXPECT_EQ(replica(leader)->term, term) << "heartbeats arrived in time";
}

class GivenUp : public Story {
 protected:
  GivenUp() : Story({.nodes = 5, .network = {}, .disk = {}}) {
    MUST(cluster_.create_keyspace({.name = "carts",
                                   .mode = Mode::ap,
                                   .copies = 3,
                                   .partitions = 1,
                                   .read = Level::majority,
                                   .write = Level::majority}));
  }
  // Does what `rift members recover --accept-loss` does.
  void give_up(NodeId lost, NodeId through) {
    const auto done = std::make_shared<bool>(false);
    cluster_.node(through).executor().post([this, lost, through, done] {
      cluster_.node(through).admin().recover({.epoch = cluster_.catalog()->epoch, .lost = {lost}, .survivors = {}},
                                             [done](const Result<topology::Catalog>& map) { *done = map.has_value(); });
    });
    ASSERT_TRUE(cluster_.wait([&] { return *done; }, seconds(20)));
  }
};

// One owner misses a write, and the coordinator that kept the hint for it is given up. Then the
// third owner fails: the first must have got the write by then.
TEST_F(GivenUp, T60WhatItOwedIsThereWhenTheNextOneFails) {
  const auto owners = cluster_.owners("carts");
  const NodeId away = owners[0], other = owners[1], lost = owners[2];
  std::vector<NodeId> rest = cluster_.ids();
  std::erase(rest, away);
  cluster_.split({{away}, rest});
  world_.run_for(seconds(3));
  const auto written = put(lost, "carts", "k", Bytes("v"));
  ASSERT_TRUE(written && written->outcome == Outcome::done);
  world_.run_for(seconds(3));
  crash(lost, SimDisk::Crash::power_loss);
  cluster_.node(lost).wipe();
  cluster_.heal();
  world_.run_for(seconds(3));
  give_up(lost, away);
  world_.run_for(seconds(10));
  crash(other, SimDisk::Crash::power_loss);
  world_.run_for(seconds(3));
  EXPECT_EQ(get(away, "carts", "k", Level::one), "v");
}

class AgedLosses : public Story {
 protected:
  static constexpr std::uint64_t aged = 5'000;

  AgedLosses() : Story({.nodes = 3, .network = {}, .disk = {}}) {
    MUST(cluster_.create_keyspace({.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = 1}));
    env::WriteBatch rows;
    for (std::uint64_t i = 1; i <= aged; ++i) {
      causal::Envelope loser;
      loser.stamp.dot = {.node = NodeId(2), .incarnation = 1, .sequence = i};
      rows.put(env::Table::ledger,
               wire::ledger_key(WallTime(wall_begin) - hours(48), PartitionId(99), std::to_string(i), loser.stamp.dot),
               wire::encode(wire::LedgerRecord{.key = Bytes("k"), .winner = {}, .loser = loser, .seen_by = node_}));
    }
    MUST(cluster_.node(node_).disk().apply(rows));
  }
  void put_at_one(NodeId node, int key) {
    const auto written = call(node, {.keyspace = "carts",
                                     .verb = Verb::put,
                                     .level = Level::one,
                                     .key = Bytes(std::to_string(key)),
                                     .value = Bytes(to_string(node))});
    ASSERT_TRUE(written && written->outcome == Outcome::done);
  }
  // Loses writes of a few keys, which the node records in its ledger.
  void lose_some() {
    cluster_.split({{node_}, {NodeId(2), NodeId(3)}});
    for (const NodeId writer : {node_, NodeId(2)}) {
      for (int key = 0; key < 10; ++key) put_at_one(writer, key);
    }
    cluster_.heal();
    world_.run_for(seconds(3));
  }
  std::size_t rows() {
    const auto all = wire::ledger_range(WallTime(), WallTime::max());
    return MUST(cluster_.node(node_).disk().scan(env::Table::ledger, all, SIZE_MAX, SIZE_MAX)).size();
  }
  const NodeId node_{1};
};

TEST_F(AgedLosses, OfAnotherKeyspaceDoNotShowInACursor) {
  std::string cursor;
  cluster_.node(node_).executor().post([&] {
    cluster_.node(node_).admin().conflicts("carts", {}, 100,
                                           [&](const Result<LossPage>& page) { cursor = MUST(page).next; });
  });
  world_.run_for(seconds(1));
  EXPECT_EQ(cursor.size(), 12U) << "a time and a partition, but no hash of a key and no writer";
}

TEST_F(AgedLosses, GoWithLaterOnesAndLeaveNothingToStepOver) {
  lose_some();
  ASSERT_GT(rows(), aged);
  world_.run_for(seconds(61));  // a node trusts a clock after a minute without a change
  for (int piece = 0; piece < 6; ++piece) lose_some();
  EXPECT_LT(rows(), aged / 10);
  std::size_t told = 0;
  cluster_.node(node_).executor().post([&] {
    cluster_.node(node_).admin().conflicts("carts", {}, 100,
                                           [&](const Result<LossPage>& page) { told = MUST(page).losses.size(); });
  });
  world_.run_for(seconds(1));
  EXPECT_GE(told, 10U);
  std::vector<std::string> failures;
  run::judge_steps(cluster_, failures);
  EXPECT_TRUE(failures.empty()) << failures.front();
}

// Every sync takes this many seconds on every node, and all nodes have just started.
class SlowDisks : public ::testing::TestWithParam<int> {};

TEST_P(SlowDisks, ALeaderIsFoundAndStaysWhileWritesGoOn) {
  const seconds sync(GetParam());
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    World world(seed);
    Cluster::Options options{.nodes = 3, .network = {}, .disk = {}};
    options.cp.spread_after = hours(1);
    Cluster cluster(world, options);
    MUST(cluster.found());
    MUST(cluster.create_keyspace({.name = "bank", .mode = Mode::cp}));
    ASSERT_TRUE(cluster.wait([&] { return cluster.leader_of("bank").has_value(); }, seconds(10)));
    for (const NodeId id : cluster.ids()) {
      cluster.node(id).crash(SimDisk::Crash::kill);
      cluster.node(id).disk().stall(sync);
    }
    for (const NodeId id : cluster.ids()) MUST(cluster.restart(id));
    ASSERT_TRUE(cluster.wait([&] { return cluster.leader_of("bank").has_value(); }, 15 * sync));
    const NodeId leader = *cluster.leader_of("bank");
    const auto term = [&] {
      for (const ReplicaStatus& replica : cluster.status(leader).replicas) {
        if (replica.name == "bank/0") return replica.term;
      }
      return Term();
    };
    const Term elected = term();
    SimClient client(world, cluster.nodes(), SimClient::Options{.sink = SinkId(7), .pinned = {}, .caller = {}});
    int done = 0;
    for (int i = 0; i < 100; ++i) {
      client.submit({.keyspace = "bank",
                     .verb = Verb::put,
                     .key = Bytes(std::to_string(i)),
                     .value = "v",
                     .deadline = seconds(20)},
                    [&](const caller::Completion& ended) { done += ended.response.outcome == Outcome::done; });
      world.run_for(milliseconds(300));
    }
    world.run_for(seconds(20));
    EXPECT_EQ(done, 100);
    EXPECT_EQ(cluster.leader_of("bank"), leader);
    EXPECT_EQ(term(), elected);
  }
}

INSTANTIATE_TEST_SUITE_P(Seconds, SlowDisks, ::testing::Values(1, 2));

}  // namespace
}  // namespace rift::chaos::sim
