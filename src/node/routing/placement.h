// Where a request belongs in the cluster map: its partition, and the level that it asks for if it
// names none. Pure functions, used by Router.
#pragma once

#include "kv/request.h"
#include "topology/catalog.h"

namespace rift::node {

// Errors: invalid (this kind of keyspace does not serve the request, or its keys belong to several
// partitions), unknown_keyspace (it names a partition that the map does not have).
Result<const topology::Partition*> partition_of(const topology::Keyspace& keyspace, const Request& request);
Level default_level(const topology::Keyspace& keyspace, Verb verb);

}  // namespace rift::node
