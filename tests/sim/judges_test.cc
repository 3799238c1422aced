// Tests the judges of lost writes with accidents made by hand: they must report each of them and
// nothing else. Most tests change the disks without the product's knowledge.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/assert.h"
#include "chaos/run/judge.h"
#include "chaos/run/losses.h"
#include "chaos/storm/loads/lives.h"
#include "chaos/storm/loads/sim_watcher.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::chaos::sim {
namespace {

using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class LostWrites : public ::testing::Test {
 protected:
  LostWrites() {
    MUST(cluster_.found());
    MUST(cluster_.create_keyspace({.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = 1}));
    store_.emplace(cluster_, run::SimStore::Options{}, world_.now());
  }

  void put(NodeId through, const std::string& value, Level level = Level::all, const std::string& to = "carts") {
    const auto outcome = std::make_shared<std::optional<Outcome>>();
    caller::Operation request{
        .keyspace = to, .verb = Verb::put, .level = level, .key = Bytes("k"), .value = Bytes(value)};
    request.deadline = seconds(1);
    store_->submit({.client = through.value(), .node = through, .request = std::move(request)},
                   [outcome](const Response& response, Time) { *outcome = response.outcome; });
    ASSERT_TRUE(cluster_.wait([&] { return outcome->has_value(); }, seconds(5)));
    ASSERT_EQ(**outcome, Outcome::done);
  }
  std::string disk_key() {
    const PartitionId partition = cluster_.keyspace("carts")->partitions.front().id;
    return wire::ap_data_key(partition, Generation(1), ByteView("k"));
  }
  void change_disk(NodeId id, const std::function<void(env::WriteBatch&)>& change) {
    env::WriteBatch batch;
    change(batch);
    MUST(cluster_.node(id).disk().apply(batch));
    cluster_.node(id).disk().sync([] {});
    world_.run_for(seconds(1));
  }
  void change_every_disk(const std::function<void(env::WriteBatch&)>& change) {
    for (const NodeId id : cluster_.ids()) change_disk(id, change);
  }
  // Returns a write of n2 with a timestamp far in the future. Its writer held no earlier write, but
  // its causal context claims to have seen `seen`.
  static causal::Envelope blind_write(const causal::Dot& seen) {
    causal::Envelope blind;
    blind.stamp = {.hlc = causal::Hlc(~std::uint64_t{0} >> 8),
                   .dot = {.node = NodeId(2), .incarnation = seen.incarnation, .sequence = seen.sequence + 9}};
    blind.payload = Bytes("b");
    blind.context = {{.node = seen.node, .incarnation = seen.incarnation, .sequence = seen.sequence}};
    return blind;
  }
  std::size_t lost() { return run::find_silent_losses(cluster_, "carts", *store_).size(); }

  World world_{7};
  Cluster cluster_{world_, {.nodes = 3, .network = {}, .disk = {}}};
  std::optional<run::SimStore> store_;
};

TEST_F(LostWrites, NoneWhereEachWriterHadSeenTheLast) {
  put(NodeId(1), "a");
  put(NodeId(2), "b");
  put(NodeId(1), "c");
  EXPECT_EQ(lost(), 0U);
}

TEST_F(LostWrites, AVersionThatNobodyHoldsIsLostAndSoIsWhatItStoodOn) {
  put(NodeId(1), "a");
  put(NodeId(2), "b");
  change_every_disk([&](env::WriteBatch& batch) { batch.erase(env::Table::state_ap, disk_key()); });
  EXPECT_EQ(lost(), 2U);
}

// A wrong rule of the product could put a write into a causal context whose writer has not seen it.
// The judge must not trust the context.
TEST_F(LostWrites, AContextIsNotBelieved) {
  put(NodeId(1), "a");
  const causal::Envelope blind = blind_write(run::dot_of(store_->answers().back().version));
  change_every_disk([&](env::WriteBatch& batch) { batch.erase(env::Table::state_ap, disk_key()); });
  change_every_disk([&](env::WriteBatch& batch) { batch.put(env::Table::state_ap, disk_key(), wire::encode(blind)); });
  EXPECT_EQ(lost(), 1U);
}

// Only one disk loses the write silently. The judge must report it although the others still hold
// the write, because they may be lost next.
TEST_F(LostWrites, EachDiskThatHasHeldAWriteMustTellWhatBecameOfIt) {
  put(NodeId(1), "a");
  const causal::Dot first = run::dot_of(store_->answers().back().version);
  const auto record = MUST(cluster_.node(NodeId(1)).disk().get(env::Table::state_ap, disk_key()));
  const causal::Envelope held = MUST(wire::decode_envelope(*record));
  const causal::Envelope blind = blind_write(first);
  change_disk(NodeId(3), [&](env::WriteBatch& batch) { batch.erase(env::Table::state_ap, disk_key()); });
  const auto silent = run::find_silent_losses(cluster_, "carts", *store_);
  ASSERT_EQ(silent.size(), 1U);
  EXPECT_EQ(silent.front().untold_by, NodeId(3));
  change_disk(NodeId(3), [&](env::WriteBatch& batch) {
    const PartitionId partition = cluster_.keyspace("carts")->partitions.front().id;
    batch.put(
        env::Table::ledger, wire::ledger_key(WallTime(), partition, "k", first),
        wire::encode(wire::LedgerRecord{.key = Bytes("k"), .winner = blind, .loser = held, .seen_by = NodeId(3)}));
  });
  EXPECT_EQ(lost(), 0U);
}

// A product that answers before its own disk has the write would lose it like this. The judge must
// not blame a replaced disk, for no disk was replaced.
TEST_F(LostWrites, AWriteThatNoDiskHasEverHeldDidNotDieWithOne) {
  MUST(cluster_.create_keyspace(
      {.name = "hasty", .mode = Mode::ap, .copies = 3, .partitions = 1, .durability = topology::Durability::wal}));
  const auto was_held = [this] {
    return cluster_.node(NodeId(1)).disk().lineage().held().contains(run::dot_of(store_->answers().back().version));
  };
  // Repeated, because a power loss may spare the write.
  for (int i = 0; i == 0 || (i < 20 && was_held()); ++i) {
    // Reserves timestamps, so that the next write needs no sync for its own.
    put(NodeId(1), "warm" + std::to_string(i), Level::all, "hasty");
    for (const NodeId other : {NodeId(2), NodeId(3)}) cluster_.network().cut(NodeId(1), other);
    cluster_.node(NodeId(1)).disk().stall(seconds(1));
    put(NodeId(1), std::to_string(i), Level::one, "hasty");
    cluster_.node(NodeId(1)).crash(SimDisk::Crash::power_loss);
    store_->node_down(NodeId(1));
    cluster_.node(NodeId(1)).disk().stall(Duration(0));
    cluster_.heal();
    MUST(cluster_.restart(NodeId(1)));
    world_.run_for(seconds(5));
  }
  ASSERT_FALSE(was_held());
  EXPECT_TRUE(run::find_died_with_disks(cluster_, store_->answers()).empty());
  EXPECT_EQ(run::find_silent_losses(cluster_, "hasty", *store_).size(), 1U);
}

TEST_F(LostWrites, WhatOnlyAReplacedDiskHeldMayBeGoneIfItWasAcknowledgedAtOne) {
  for (const NodeId other : {NodeId(2), NodeId(3)}) cluster_.network().cut(NodeId(1), other);
  put(NodeId(1), "a", Level::one);
  cluster_.node(NodeId(1)).wipe();
  cluster_.heal();
  MUST(cluster_.restart(NodeId(1)));
  EXPECT_EQ(lost(), 0U);
  EXPECT_EQ(run::find_died_with_disks(cluster_, store_->answers()).size(), 1U);
}

TEST_F(LostWrites, AreReportedForEachOwnerOfARecreatedKeyspace) {
  MUST(cluster_.create_keyspace({.name = "reborn", .mode = Mode::ap, .copies = 3, .partitions = 1}));
  storm::RecreatedKeyspaceLoad load(cluster_, {});
  load.start(world_.now() + seconds(1));
  world_.run_for(seconds(3));
  ASSERT_EQ(load.open_count(), 0U);
  std::vector<std::string> failures;
  load.judge(failures);
  EXPECT_THAT(failures, IsEmpty());
  EXPECT_EQ(run::find_disagreement(cluster_, "reborn"), "");
  const topology::Partition partition = cluster_.keyspace("reborn")->partitions.front();
  const NodeId last = partition.owners.back();
  change_disk(last, [&](env::WriteBatch& batch) {
    batch.erase(env::Table::state_ap, wire::ap_data_key(partition.id, Generation(1), ByteView("n1.1")));
  });
  load.judge(failures);
  EXPECT_THAT(failures, ElementsAre(AllOf(HasSubstr("are missing on " + to_string(last)),
                                          HasSubstr("the first is n1.1 at version "))));
  EXPECT_THAT(run::find_disagreement(cluster_, "reborn"), HasSubstr(to_string(last) + " has nothing"));
  EXPECT_FALSE(run::has_converged(cluster_, "reborn"));
}

TEST_F(LostWrites, AreReportedForEachWatcherThatWasNotTold) {
  MUST(cluster_.create_keyspace({.name = "bank", .mode = Mode::cp, .copies = 3, .partitions = 1}));
  std::vector<std::unique_ptr<storm::SimWatcher>> watchers;
  for (const SinkId sink : {SinkId(800'001), SinkId(800'002)}) {
    watchers.push_back(std::make_unique<storm::SimWatcher>(
        world_, cluster_.nodes(), sink, caller::WatchRange{.keyspace = "bank", .from = Revision(1)}));
    watchers.back()->start();
  }
  const auto judge = [&] {
    std::vector<std::string> failures;
    storm::judge_watchers(watchers, *cluster_.keyspace("bank"), store_->answers(), failures);
    return failures;
  };
  put(NodeId(1), "a", Level::unspecified, "bank");
  world_.run_for(seconds(2));
  EXPECT_THAT(judge(), IsEmpty());
  watchers.back()->stop();
  put(NodeId(1), "b", Level::unspecified, "bank");
  world_.run_for(seconds(2));
  EXPECT_THAT(judge(), ElementsAre(AllOf(HasSubstr("the write of k "), HasSubstr("watcher 2 did not receive it"))));
}

}  // namespace
}  // namespace rift::chaos::sim
