// Checks that acknowledged writes arrive, and can be read, while the cluster is healthy. Otherwise
// a client that only pretends to write or to read would pass at a level that is allowed to lose
// writes or to be stale during faults.
#pragma once

#include <string>
#include <vector>

#include "chaos/stores/store_cluster.h"

namespace rift::chaos::stores {

constexpr std::string_view probe_prefix = "probe:";

// Writes new keys through every client. Returns the acknowledged ones that no replica has. It is an
// error if a client cannot write, or cannot read back what it wrote.
Result<std::vector<std::string>> probe_writes(StoreCluster& cluster, const std::string& level);

// Writes one key through each client, and waits briefly until every node has them all. Returns what
// stands in the way; empty if nothing does. Each call needs another `round`.
Result<std::string> probe_agreement(StoreCluster& cluster, const std::string& level, std::uint64_t round);

}  // namespace rift::chaos::stores
