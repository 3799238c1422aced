// Chooses the owners of partitions, so that leaders and copies spread over the active members.
// Pure; a node calls it when it changes the cluster map, and writes the result into the map.
#pragma once

#include "topology/catalog.h"

namespace rift::topology {

// Whether the node is a member that is neither leaving nor lost, and so may get partitions.
bool is_active(const Catalog& catalog, NodeId node);
std::vector<NodeId> active_members(const Catalog& catalog);

// Chooses the owners of a new partition; the first is its preferred leader. `copies` is at most
// the number of active members. Add the partition to the catalog before the next call.
std::vector<NodeId> choose_owners(const Catalog& catalog, Mode mode, PartitionId partition, std::uint32_t copies);

// The active member with the fewest partitions among those that do not own `partition`; 0: all of
// them own it.
NodeId choose_another_owner(const Catalog& catalog, const Partition& partition);

// The number of owners of the partition that has the fewest, to tell administrators. In an ap
// keyspace it is below Keyspace::copies while copies are added, and after an accepted loss until
// the keyspace is rebalanced.
std::size_t fewest_copies(const Keyspace& keyspace);

}  // namespace rift::topology
