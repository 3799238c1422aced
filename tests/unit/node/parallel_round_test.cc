// A loop with several shards keeps the promises of a loop with one.
#include <gmock/gmock.h>

#include "loop_world.h"

namespace rift::node {
namespace {

using testing::ElementsAre;

// Gives each item to another shard, the last item first.
class BackwardShards final : public env::Shards {
 public:
  std::size_t count() const override { return 8; }
  void run(std::size_t items, const Work& work) override {
    rounds.push_back(items);
    for (std::size_t item = items; item-- > 0;) work({.item = item, .shard = item % count()});
  }
  std::vector<std::size_t> rounds;  // the number of items in each
};

struct ShardedWorld : LoopWorld {
  ShardedWorld() { env.shards = &shards; }
  BackwardShards shards;
};

TEST(ParallelRound, AllShardsShareOneBatchOneSyncAndOneFrame) {
  ShardedWorld world;
  for (const std::uint32_t partition : {1U, 2U, 3U}) world.host(partition);
  for (const std::uint32_t partition : {1U, 2U, 3U}) {
    world.submit(partition, "put", partition, Bytes(std::to_string(partition)));
    world.submit(partition, "send", 10 + partition);
  }
  world.executor.run();
  EXPECT_THAT(world.shards.rounds, ElementsAre(3));
  EXPECT_THAT(world.applied, ElementsAre(6));
  EXPECT_EQ(MUST(world.store.get(env::Table::state_cp, "3/3")), Bytes("3"));
  ASSERT_EQ(world.network.sent.size(), 1U);
  EXPECT_THAT(world.network.sent[0].messages, ElementsAre("early", "early", "early"));
  EXPECT_TRUE(world.replies.empty()) << "nothing is durable yet";

  world.store.finish_syncs();
  EXPECT_EQ(world.loop.counters().syncs, 1U);
  EXPECT_EQ(world.replies.size(), 3U);
  EXPECT_THAT(world.network.sent.back().messages, ElementsAre("durable", "durable", "durable"));
}

TEST(ParallelRound, AShardReadsWhatAJobHasNotStoredYet) {
  ShardedWorld world;
  const ObedientReplica& first = world.host(1);
  const ObedientReplica& second = world.host(2);
  world.loop.run([](Turn& turn) { turn.put(env::Table::state_cp, "job", Bytes("of a job")); });
  world.submit(1, "read", 0, "job");
  world.submit(2, "read", 0, "job");
  world.executor.run();
  EXPECT_THAT(world.shards.rounds, ElementsAre(2));
  EXPECT_EQ(first.found, Bytes("of a job"));
  EXPECT_EQ(second.found, Bytes("of a job"));
}

TEST(ParallelRound, WhatAShardHasFetchedIsCachedUntilItIsWritten) {
  ShardedWorld world;
  const ObedientReplica& reader = world.host(1);
  world.host(2);
  world.store.poke(env::Table::state_cp, "1/7", Bytes("old"));
  const auto read = [&] {
    world.submit(1, "read", 0, "1/7");
    world.submit(2, "quiet");
    world.executor.run();
    return reader.found;
  };
  EXPECT_EQ(read(), Bytes("old"));
  EXPECT_EQ(read(), Bytes("old"));
  EXPECT_EQ(world.loop.cache().misses(), 1U);
  EXPECT_EQ(world.loop.cache().hits(), 1U);
  world.submit(1, "now", 7, "new");
  EXPECT_EQ(read(), Bytes("new"));
  EXPECT_EQ(read(), Bytes("new"));
}

TEST(ParallelRound, AReplicaThatFailsTakesNothingOfTheOthersWithIt) {
  ShardedWorld world;
  world.host(1);
  world.host(2);
  world.submit(1, "now", 1);
  world.submit(2, "fail", 2);
  world.executor.run();
  EXPECT_THAT(world.applied, ElementsAre(1));
  ASSERT_EQ(world.replies.size(), 1U);
  EXPECT_EQ(world.replies[0].response.id, RequestId(1));
  EXPECT_FALSE(world.loop.runs(PartitionId(2)));
}

TEST(ParallelRound, WorkOnSharedRecordsRunsSeriallyAndJoinsTheBatch) {
  ShardedWorld world;
  for (std::uint32_t partition = 1; partition <= 3; ++partition) world.host(partition);
  for (std::uint32_t partition = 1; partition <= 3; ++partition) world.submit(partition, "append", partition, "x");
  world.executor.run();
  EXPECT_THAT(world.shards.rounds, ElementsAre(3));
  EXPECT_EQ(MUST(world.store.get(env::Table::state_cp, "all")), Bytes("xxx"));
  EXPECT_EQ(world.loop.counters().batches, 1U);

  world.submit(3, "quiet");
  world.executor.run();
  EXPECT_EQ(world.shards.rounds.size(), 1U) << "one item needs no other shard";
}

TEST(ParallelRound, AFullDiskKeepsAllReplicasOnOneShard) {
  ShardedWorld world;
  world.host(1);
  world.host(2);
  world.store.set_pressure(env::Pressure::disk_full);
  world.submit(1, "now");
  world.submit(2, "now");
  world.executor.run();
  EXPECT_EQ(world.replies.size(), 2U);
  EXPECT_TRUE(world.shards.rounds.empty());
}

// Each shard bounds only its own writes, and a batch that never fits would stop all groups.
TEST(ParallelRound, ANearlyFullDiskDoesTheSame) {
  ShardedWorld world;
  world.host(1);
  world.host(2);
  for (const std::uint64_t free_mebi : {60U, 1000U}) {
    EXPECT_TRUE(world.shards.rounds.empty());
    world.store.set_space({.free_bytes = free_mebi * limits::mebi, .reserve_bytes = 24 * limits::mebi});
    world.submit(1, "now");
    world.submit(2, "now");
    world.executor.run();
  }
  EXPECT_THAT(world.shards.rounds, ElementsAre(2));
}

// Two shards would otherwise run the same replica at once.
TEST(ParallelRound, AReplicaThatAJobHasJustReplacedIsOneItem) {
  ShardedWorld world;
  world.host(1);
  world.host(2);
  world.submit(1, "quiet");
  world.loop.run([&](Turn&) {
    world.loop.remove(PartitionId(1));
    world.loop.host(PartitionId(1), std::make_unique<ObedientReplica>(PartitionId(1)));
  });
  world.executor.run_one();
  world.submit(1, "quiet");
  world.submit(2, "quiet");
  world.executor.run();
  EXPECT_THAT(world.shards.rounds, ElementsAre(2));
}

}  // namespace
}  // namespace rift::node
