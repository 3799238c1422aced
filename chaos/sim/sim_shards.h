// The shards of a simulated node. Items run one after the other, in a random order and on random
// shards. So a seed repeats, and still no shard sees what another one writes in the same round.
#pragma once

#include <numeric>
#include <vector>

#include "base/rng.h"
#include "env/shards.h"

namespace rift::chaos::sim {

class SimShards final : public env::Shards {
 public:
  SimShards(std::size_t count, Rng random) : count_(count), random_(random) {}

  std::size_t count() const override { return count_; }
  void run(std::size_t items, const Work& work) override {
    std::vector<std::size_t> left(items);
    std::iota(left.begin(), left.end(), std::size_t{0});
    for (; !left.empty(); left.pop_back()) {
      std::swap(left[random_.below(left.size())], left.back());
      work({.item = left.back(), .shard = random_.below(count_)});
    }
  }

 private:
  std::size_t count_;
  Rng random_;
};

}  // namespace rift::chaos::sim
