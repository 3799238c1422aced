#include "reactor/shard_pool.h"

#include <pthread.h>

#include <string>
#include <system_error>

#include "base/assert.h"

namespace rift::reactor {

Result<std::unique_ptr<ShardPool>> ShardPool::create(std::size_t count) {
  ASSERT(count >= 1);
  std::unique_ptr<ShardPool> pool(new ShardPool());
  try {
    for (std::size_t shard = 1; shard < count; ++shard)
      pool->threads_.emplace_back(&ShardPool::serve, pool.get(), shard);
  } catch (const std::system_error& e) {
    return fail(Code::io, "cannot start the threads of " + std::to_string(count) + " shards: " + e.what());
  }
  return pool;
}

ShardPool::~ShardPool() {
  {
    const Lock lock(mutex_);
    is_stopping_ = true;
  }
  has_items_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void ShardPool::run(std::size_t items, const Work& work) {
  const Lock lock(mutex_);
  work_ = &work;
  items_ = items;
  taken_ = ended_ = 0;
  run_items(0);
  while (ended_ < items_) has_ended_.wait(mutex_);
}

void ShardPool::serve(std::size_t shard) {
  pthread_setname_np(pthread_self(), ("rift-shard-" + std::to_string(shard)).c_str());
  const Lock lock(mutex_);
  while (!is_stopping_) {
    if (taken_ == items_) has_items_.wait(mutex_);
    run_items(shard);
  }
}

// Releases the lock while an item runs.
void ShardPool::run_items(std::size_t shard) {
  while (taken_ < items_) {
    const Work& work = *work_;
    const Share share{.item = taken_++, .shard = shard};
    const bool is_last = taken_ == items_;
    mutex_.unlock();
    if (!is_last) has_items_.notify_one();
    work(share);
    mutex_.lock();
    if (++ended_ == items_) has_ended_.notify_one();
  }
}

}  // namespace rift::reactor
