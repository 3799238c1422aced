// Whether one node can serve a keyspace, by its own status. For load balancers.
#pragma once

#include <string_view>

#include "kv/admin.h"

namespace rift::health {

// Succeeds if the node can serve reads and writes of every partition at the keyspace's default
// levels. A full disk does not matter, because clients must still reach the node to delete keys.
// Errors: not_ready, unknown_keyspace.
Result<void> check_serves(const NodeStatus& status, const topology::Catalog& map, std::string_view name);

}  // namespace rift::health
