// A real storage engine behind a SimDisk. It gets every batch and answers every read of the node.
// The SimDisk still decides when a sync ends and what a crash keeps.
#pragma once

#include <functional>
#include <memory>

#include "chaos/sim/tables.h"

namespace rift::chaos::sim {

class RealStore : public env::Reader {
 public:
  virtual void apply(const env::WriteBatch& batch) = 0;
  virtual std::unique_ptr<env::Snapshot> pin() = 0;
  // Kills the store and recovers it. No snapshot may be held.
  virtual void restart() = 0;
};

// `expected` always has the rows that the store must hold.
using MakeRealStore = std::function<std::unique_ptr<RealStore>(const Tables& expected)>;

}  // namespace rift::chaos::sim
