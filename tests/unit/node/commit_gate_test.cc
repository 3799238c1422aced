#include "node/loop/commit_gate.h"

#include <gtest/gtest.h>

#include "tests/kit/requests.h"
#include "tests/unit/node/node_world.h"

namespace rift::node {
namespace {

Time gate_time(int millis) { return Time(std::chrono::milliseconds(1000 + millis)); }
bool is_closed(const CommitGate& gate, int millis) { return gate_time(millis) < gate.waves().gate_opens_at(); }

TEST(CommitGate, ALoneWriteLeavesItOpenAndACommitOpensIt) {
  CommitGate gate;
  gate.update({.proposed = 1}, gate_time(0));
  EXPECT_FALSE(is_closed(gate, 1));
  gate.update({.proposed = 1}, gate_time(1));
  EXPECT_TRUE(is_closed(gate, 2));
  gate.update({.waiters = {PartitionId(3), PartitionId(4), PartitionId(3)}}, gate_time(2));
  EXPECT_TRUE(gate.take_waiters(gate_time(2)).empty());
  gate.update({.committed = gate_time(0)}, gate_time(3));
  EXPECT_EQ(gate.take_waiters(gate_time(3)), (std::vector{PartitionId(3), PartitionId(4)}));
  EXPECT_EQ(gate.due(), Time::max());
}

TEST(CommitGate, AfterALargeWaveItOpensForTheNextRequest) {
  CommitGate gate;
  gate.update({.proposed = 30}, gate_time(0));
  gate.update({.committed = gate_time(0), .waiters = {PartitionId(3)}}, gate_time(2));
  EXPECT_EQ(gate.due(), gate_time(3));
  gate.on_request();
  EXPECT_FALSE(is_closed(gate, 2));
}

TEST(CommitGate, AGroupWithoutAMajorityDelaysAnotherOnceAndBriefly) {
  NodeWorld world(2);
  topology::Catalog catalog = world.first_catalog(2);
  NodeWorld::add(catalog, "pair", Mode::cp, {{NodeId(1), NodeId(2)}});
  NodeWorld::add(catalog, "on1", Mode::cp, {{NodeId(1)}});
  NodeWorld::add(catalog, "on2", Mode::cp, {{NodeId(2)}});
  world.found(catalog);
  world.await_leaders(1);
  world.await_leaders(2);
  const auto put_in = [](const std::string& keyspace) {
    Request request = kit::put("k", "v");
    request.keyspace = keyspace;
    return request;
  };
  const std::uint32_t leader = world.call(put_in("pair")).receipt.leader.value();
  world.cut(1, 2);
  for (int wave = 0; wave < 4; ++wave) {
    for (int i = 0; i < 3; ++i) world.submit(put_in("pair"), leader);
    world.settle();
    const RequestId id = world.submit(put_in("on" + std::to_string(leader)), leader);
    world.settle();
    if (wave == 0) {
      EXPECT_FALSE(world.take_reply(id, leader)) << "the groups share the gate";
      world.pass(pacing::commit_patience);
    }
    const auto reply = world.take_reply(id, leader);
    ASSERT_TRUE(reply) << wave;
    EXPECT_EQ(reply->outcome, Outcome::done);
  }
}

TEST(CommitGate, AGroupThatIsOnlyAsSlowAsItsDiskStaysInTheWaves) {
  NodeWorld world;
  topology::Catalog catalog = world.first_catalog(1);
  NodeWorld::add(catalog, "k", Mode::cp, {{NodeId(1)}});
  world.found(catalog);
  const auto last_after_puts = [&] {
    for (int i = 0; i < 2; ++i) world.submit(kit::put("k", "v"));
    world.settle();
    return world.status().replicas.back().last;
  };
  world.seat().hold_disk = true;
  last_after_puts();
  world.pass(2 * pacing::commit_patience);
  world.seat().hold_disk = false;
  world.settle();
  world.seat().hold_disk = true;
  const LogIndex wave = last_after_puts();
  EXPECT_EQ(last_after_puts(), wave);
}

TEST(CommitGate, AFollowerOnALoadedNodeAppliesLaterUnlessItIsReadOrWatched) {
  using std::chrono::milliseconds;
  NodeWorld world(2);
  topology::Catalog catalog = world.first_catalog(2);
  NodeWorld::add(catalog, "on1", Mode::cp, {{NodeId(1)}});
  NodeWorld::add(catalog, "on2", Mode::cp, {{NodeId(2)}});
  NodeWorld::add(catalog, "k", Mode::cp, {{NodeId(1), NodeId(2)}});
  world.found(catalog);
  const std::uint32_t follower = 3 - world.call(kit::put("k", "v")).receipt.leader.value();
  Rng random(1);
  const auto write_under_load = [&](const std::string& value) {
    world.pass(milliseconds(20 + 5 * random.below(10)));
    for (int i = 0; i < 4; ++i) world.submit(in("on" + std::to_string(follower), kit::put("k", "v")), follower);
    world.settle();
    return world.call(kit::put("k", value)).receipt.index;
  };
  const auto longest_delay = [&] {
    Duration longest{};
    for (int i = 0; i < 10; ++i) {
      const LogIndex index = write_under_load("v");
      const Time begun = world.seat().executor.now().steady;
      world.pass_until([&] { return world.status(follower).replicas.back().applied >= index; });
      longest = std::max(longest, world.seat().executor.now().steady - begun);
    }
    return longest;
  };
  const Duration unwatched = longest_delay();
  EXPECT_GT(unwatched, milliseconds(10));
  EXPECT_LE(unwatched, pacing::loaded_tick);
  write_under_load("new");
  EXPECT_EQ(world.call(kit::with_level(kit::get("k"), Level::one), follower).value.view(), "new");
  Request watch = kit::get("");
  watch.verb = Verb::watch;
  watch.operands.ensure().revision = Revision(1);
  world.submit(watch, follower);
  EXPECT_LE(longest_delay(), milliseconds(10));
}

// The bursts cross the sizes of a large wave and of a full entry, and the pauses cross both ticks.
// Messages and syncs take no time here, so every delay is one of pacing.
TEST(CommitGate, RandomBurstsAreAnsweredPromptlyAndReachEveryReplicaWithinThreeTicks) {
  using std::chrono::milliseconds;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    Rng random(seed);
    NodeWorld world(3);
    topology::Catalog catalog = world.first_catalog(3);
    const std::vector<std::string> names = {"a", "b", "c", "d"};
    for (const std::string& name : names) NodeWorld::add(catalog, name, Mode::cp, {{NodeId(1), NodeId(2), NodeId(3)}});
    world.found(catalog);
    std::map<std::string, Receipt> last;
    for (const std::string& name : names) last[name] = world.call(in(name, kit::put("k", "v"))).receipt;
    for (int burst = 0; burst < 30; ++burst) {
      std::vector<std::pair<std::string, RequestId>> sent;
      for (std::uint64_t left = random.between(1, 12); left > 0; --left) {
        const std::string& name = names[random.below(names.size())];
        const std::string value(random.chance(0.03) ? limits::entry_bytes_soft : 10, 'v');
        sent.emplace_back(name, world.submit(in(name, kit::put("k", value)), last[name].leader.value()));
        if (random.chance(0.3)) world.settle();
      }
      world.pass(pacing::commit_patience);
      for (const auto& [name, id] : sent) {
        const auto reply = world.take_reply(id, last[name].leader.value());
        ASSERT_TRUE(reply && reply->outcome == Outcome::done) << burst;
        last[name] = reply->receipt;
      }
      if (random.chance(0.7)) continue;
      world.pass(3 * pacing::loaded_tick);
      for (const std::uint32_t node : {1U, 2U, 3U}) {
        for (const ReplicaStatus& replica : world.status(node).replicas) {
          const auto written = last.find(replica.name.substr(0, 1));
          if (written == last.end()) continue;
          EXPECT_GE(replica.applied, written->second.index) << replica.name << " on n" << node;
        }
      }
    }
  }
}

}  // namespace
}  // namespace rift::node
