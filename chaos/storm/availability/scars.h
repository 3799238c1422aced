// After faults and procedures, a cluster with all its nodes back must equal a new one of its shape.
#pragma once

#include "chaos/storm/availability/audit.h"

namespace rift::chaos::storm {

// Returns the first difference in replication factors, quorums, leader regions or locks; empty if
// there is none.
std::string find_scar(const health::Survey& first, const health::Survey& now);

std::size_t commit_record_bytes(env::Reader& disk, PartitionId partition);  // without their keys

// Deletes all keys, and waits for the purge. Then a replica may keep empty_replica_bytes_max,
// beside its commit records and its memory of recent requests. Runs the world.
constexpr std::size_t empty_replica_bytes_max = 1024;
Result<void> delete_everything(sim::Cluster& cluster, Audit& audit, const topology::Catalog& map);

}  // namespace rift::chaos::storm
