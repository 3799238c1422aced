// The threads that run the replicas of a round side by side. Shard 0 is the executor's own thread,
// and the only one that calls run(). Implemented by reactor (threads) and chaos/sim (one item after
// the other, in a random order).
#pragma once

#include <cstddef>
#include <functional>

namespace rift::env {

class Shards {
 public:
  struct Share {
    std::size_t item = 0;
    std::size_t shard = 0;  // that runs it; below count()
  };
  using Work = std::function<void(Share)>;

  virtual ~Shards() = default;
  virtual std::size_t count() const = 0;
  // Calls `work` once for each item below `items`, and returns when all calls have returned. A
  // shard runs one item at a time. The calls see what the caller wrote before, and the caller then
  // sees what they wrote.
  virtual void run(std::size_t items, const Work& work) = 0;
};

}  // namespace rift::env
