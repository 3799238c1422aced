#include "reactor/shard_pool.h"

#include <gtest/gtest.h>

#include <latch>
#include <set>

namespace rift::reactor {
namespace {

using Share = env::Shards::Share;

// Nothing here is atomic, so the thread sanitizer checks the order that run() promises.
TEST(ShardPool, RunsEachItemOnceAndOneAtATimeOnEachShard) {
  for (const std::size_t count : {1U, 2U, 5U}) {
    const auto pool = MUST(ShardPool::create(count));
    ASSERT_EQ(pool->count(), count);
    for (std::size_t round = 0; round < 2000; ++round) {
      std::vector<int> runs(round % 9);
      std::vector<std::size_t> of_shard(count);
      pool->run(runs.size(), [&](Share share) {
        ++runs.at(share.item);
        ++of_shard.at(share.shard);
      });
      ASSERT_EQ(runs, std::vector<int>(runs.size(), 1));
      for (const std::size_t items : of_shard) runs.resize(runs.size() - items);
      ASSERT_TRUE(runs.empty());
    }
  }
}

TEST(ShardPool, AllShardsWorkAtOnceAndTheCallerIsShardZero) {
  constexpr std::size_t count = 4;
  const auto pool = MUST(ShardPool::create(count));
  for (int round = 0; round < 200; ++round) {
    std::latch all_have_begun(count);
    std::vector<std::thread::id> threads(count);
    pool->run(count, [&](Share share) {
      threads.at(share.shard) = std::this_thread::get_id();
      all_have_begun.arrive_and_wait();
    });
    ASSERT_EQ(threads[0], std::this_thread::get_id());
    ASSERT_EQ(std::set(threads.begin(), threads.end()).size(), count);
  }
}

}  // namespace
}  // namespace rift::reactor
