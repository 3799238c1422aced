// Faults that the status of a single node shows.
#pragma once

#include "kv/admin.h"

namespace rift::health {

// False for a node of an earlier release, which does not test its disk.
bool disk_hangs(const NodeStatus& status);
std::string describe_sync(const SyncStatus& sync);  // "a sync has taken 12 s"

// The replica has records or key ranges that it cannot read.
bool has_unreadable(const ReplicaStatus& replica);

// A running peer had to reconnect several times in the last minute.
bool has_flapping_link(const NodeStatus& status);

bool crosses_regions(const topology::Catalog& map, NodeId a, NodeId b);
// The round trip from which the link is slow. Between regions, timers follow it up to there.
Duration slow_round_trip(const topology::Catalog& map, NodeId a, NodeId b);

}  // namespace rift::health
