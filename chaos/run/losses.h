// Finds lost writes in an ap keyspace, after a run. A node may discard an acknowledged write only
// if a writer that had seen it overwrote it, or if its ledger reports the loss. Each disk that has
// held the write must prove this on its own, because any other disk may be lost. The judges follow
// each write through what the simulator recorded (chaos/sim/lineage.h), without the rules of the
// product.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "causal/version.h"
#include "chaos/run/sim_store.h"
#include "chaos/sim/cluster.h"

namespace rift::chaos::run {

// Returns what `rift conflicts` shows of one node, which must be up.
std::vector<ConcurrentLoss> ledger_of(sim::SimNode& node, const std::string& keyspace);

// The dot (node, incarnation, sequence) identifies a write of an ap keyspace.
causal::Dot dot_of(const Version& version);

// Returns the writes that may be gone because a disk was replaced: they were acknowledged at ONE,
// LOCAL_MAJORITY or ANY, the replaced disk held them, and no remaining disk ever did.
std::set<causal::Dot> find_died_with_disks(sim::Cluster& cluster, const std::vector<Answered>& answers);

struct SilentLoss {
  Answered write;
  // An owner that has held the write and cannot account for it. Nothing if no remaining disk can
  // account for it.
  std::optional<NodeId> untold_by{};
};
// Returns the acknowledged writes of the keyspace that are gone silently and did not die with a
// disk. Every node must be up. An atomic keyspace has none: it orders all writes, and its history
// is checked for that.
std::vector<SilentLoss> find_silent_losses(sim::Cluster& cluster, const std::string& keyspace, const SimStore& store);
std::string describe(const SilentLoss& loss);

// Every loss that a node's ledger has recorded must still be reported by that node.
void judge_ledgers(sim::Cluster& cluster, const std::string& keyspace, std::vector<std::string>& failures);

}  // namespace rift::chaos::run
