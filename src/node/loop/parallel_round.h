// Runs the replicas of one round on several shards. Each shard has a Turn of its own, which reads
// through the loop's batch and cache but changes neither. Afterwards their outputs join that of the
// loop. So the store still gets one batch for each round, and the order that a Turn promises holds
// as it does with one shard.
//
// Replicas never read each other's records. They reach what they share through Guarded and
// Turn::serially(). Used by ShardLoop only.
#pragma once

#include <span>

#include "env/shards.h"
#include "node/loop/record_cache.h"
#include "node/loop/replica_work.h"

namespace rift::node {

struct ParallelRound {
  env::Shards& shards;
  Turn::Inputs inputs;  // of the loop's Turn, which must have ended
  TurnOutput& output;   // the loop's
  RecordCache& cache;
  const PendingBatch& pending;

  // Runs all of `works`, which name different replicas.
  void run(std::span<ReplicaWork> works);
};

}  // namespace rift::node
