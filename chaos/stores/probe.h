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

// Writes a key through each client, and waits a few seconds until the keys of one round are on
// every node. Earlier rounds count too, because a replica may lag. Returns the obstacle, or an
// empty string. `round` must be new.
using ProbeRounds = std::vector<std::vector<std::string>>;  // the keys that were written
Result<std::string> probe_agreement(StoreCluster& cluster, const std::string& level, std::uint64_t round,
                                    ProbeRounds& written);

}  // namespace rift::chaos::stores
