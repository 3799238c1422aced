// Implements env::Shards with threads. The calling thread takes items itself, and wakes another
// shard only while items are left. So a short round never waits for a thread to wake up.
#pragma once

#include <memory>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/shards.h"

namespace rift::reactor {

class ShardPool final : public env::Shards {
 public:
  // Starts `count` - 1 threads. `count` must be at least 1.
  static Result<std::unique_ptr<ShardPool>> create(std::size_t count);
  ~ShardPool() override;  // no run() may be under way
  ShardPool(const ShardPool&) = delete;
  ShardPool& operator=(const ShardPool&) = delete;

  std::size_t count() const override { return threads_.size() + 1; }
  void run(std::size_t items, const Work& work) override;

 private:
  ShardPool() = default;
  void serve(std::size_t shard);
  void run_items(std::size_t shard) REQUIRES_LOCK(mutex_);

  Mutex mutex_;  // the shards take items from one counter
  CondVar has_items_;
  CondVar has_ended_;
  const Work* work_ GUARDED_BY(mutex_) = nullptr;
  std::size_t items_ GUARDED_BY(mutex_) = 0;
  std::size_t taken_ GUARDED_BY(mutex_) = 0;
  std::size_t ended_ GUARDED_BY(mutex_) = 0;
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;
};

}  // namespace rift::reactor
