// A run of `rift sim --with transactions`: a cp keyspace whose partitions have different replicas,
// under the storm and its ambushes of two-phase commit. The seeds take turns to add regions,
// backups, steady clocks whose rates are wrong by up to 50 %, or a rolling upgrade.
#pragma once

#include "chaos/sim/cluster.h"

namespace rift::chaos::storm {

// The status of each partition's leader in `bank`, or nothing if one has none.
std::optional<std::vector<ReplicaStatus>> bank_leaders(sim::Cluster& cluster);
// Runs the world until those leaders hold no intent and no decision. Fails if that takes more than
// `limit` from the time at which all exist.
Result<void> await_end_of_transactions(sim::Cluster& cluster, Duration limit = std::chrono::seconds(10));

}  // namespace rift::chaos::storm
