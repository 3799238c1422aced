// Checks that acknowledged writes arrive while the cluster is healthy. Otherwise a client that only
// pretends to write would pass at a level that is allowed to lose writes during faults.
#pragma once

#include <string>
#include <vector>

#include "chaos/stores/store_cluster.h"

namespace rift::chaos::stores {

constexpr std::string_view probe_prefix = "probe:";

// Writes new keys through every client. Returns the acknowledged ones that no replica has.
Result<std::vector<std::string>> probe_writes(StoreCluster& cluster, const std::string& level);

}  // namespace rift::chaos::stores
