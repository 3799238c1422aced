// Chooses the owners of partitions, so that leaders and copies spread over regions and members.
// Pure; a node calls it when it changes the cluster map, and writes the result into the map.
#pragma once

#include "topology/catalog.h"

namespace rift::topology {

// Whether the node is a member that is neither leaving nor lost, and so may get partitions.
bool is_active(const Catalog& catalog, NodeId node);
std::vector<NodeId> active_members(const Catalog& catalog);

// The candidates that would leave `owners` least crowded (regions.h), in their order. With replicas
// per region, only those whose region has room.
std::vector<NodeId> least_crowding(const Catalog& catalog, const Keyspace& keyspace, const std::vector<NodeId>& owners,
                                   std::vector<NodeId> candidates);

// Chooses the owners of a new partition; the first is its preferred leader. There must be
// enough active members. Add the partition to the catalog before the next call.
std::vector<NodeId> choose_owners(const Catalog& catalog, const Keyspace& keyspace, PartitionId partition);

// Of the active members that do not own `partition`, one in the region that needs a copy most, and
// there the one with the fewest partitions. 0: all own it, or their regions have their share.
NodeId choose_another_owner(const Catalog& catalog, const Keyspace& keyspace, const Partition& partition);

// The number of owners of the partition that has the fewest, to tell administrators. In an ap
// keyspace it is below Keyspace::copies while copies are added, and after an accepted loss until
// the keyspace is rebalanced.
std::size_t fewest_copies(const Keyspace& keyspace);

}  // namespace rift::topology
