// Where a request belongs in the cluster map: its partition, and the level that it asks for if it
// names none. Pure functions, used by Router.
#pragma once

#include "kv/request.h"
#include "topology/view.h"

namespace rift::node {

// Errors: invalid (this kind of keyspace does not serve the request, or its keys belong to several
// partitions), unknown_keyspace (it names a partition that the map does not have).
Result<const topology::Partition*> partition_of(const topology::Keyspace& keyspace, const Request& request);

// The level at which the request runs. Fails if the keyspace does not offer it.
Result<Level> level_of(const topology::Catalog& catalog, const topology::Keyspace& keyspace, const Request& request);

// The owners to which this node may forward a request at `level`: the nearest first, and those
// whose disks hang last.
std::vector<NodeId> nearest_owners(const topology::View& view, const topology::Partition& partition, Level level);

}  // namespace rift::node
