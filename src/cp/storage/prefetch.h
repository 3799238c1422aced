// Announces the keys of a batch of commands or reads, so that the cache fetches its misses at once.
#pragma once

#include <span>

#include "base/limits.h"
#include "cp/storage/space.h"
#include "wire/keys.h"

namespace rift::cp {

template <class Operation>
void prefetch_values(const Space& space, const std::vector<Operation>& operations, Turn& turn) {
  turn.prefetch(env::Table::state_cp, [&] {
    std::vector<std::string> keys;
    const auto add = [&](ByteView key) {
      if (!key.empty()) keys.push_back(wire::cp_data_key(space.partition, space.generation, key));
    };
    for (const Operation& operation : operations) {
      add(operation.key);
      if (!operation.operands) continue;
      const std::span steps(operation.operands->then_steps);
      for (const Step& step : steps.first(std::min(steps.size(), limits::batch_ops_max))) add(step.key);
    }
    return keys;
  });
}

}  // namespace rift::cp
