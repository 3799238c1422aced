// Announces the keys of a batch of commands or reads, so that the cache fetches its misses at once.
#pragma once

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
      for (const Step& step : operation.operands->then_steps) add(step.key);
    }
    return keys;
  });
}

}  // namespace rift::cp
