// Regions: groups of members that are close to each other and may fail together. Pure.
#pragma once

#include <compare>

#include "topology/catalog.h"

namespace rift::topology {

constexpr std::size_t region_name_bytes_max = 32;
Result<void> check_region_name(std::string_view name);

// Regions take effect once every member that is not lost has one. So a cluster can be labelled one
// node at a time.
bool has_regions(const Catalog& catalog);
// Whether the map contains a region or a regional level. Earlier releases refuse such a map.
bool names_regions(const Catalog& catalog);
// Empty if the node has no region, or is no member. It does not ask has_regions().
const std::string& region_of(const Catalog& catalog, NodeId node);
// Groups the nodes and keeps their order. Without has_regions(), all are in the region "".
std::map<std::string, std::vector<NodeId>> by_region(const Catalog& catalog, const std::vector<NodeId>& nodes);

// How badly replicas are spread over the regions. Placement chooses the least. Without
// has_regions(), all placements are equal.
struct Crowding {
  bool lacks_leader_region = false;
  std::size_t pairs = 0;  // of replicas that share a region
  std::size_t outside_leader_region = 0;
  friend auto operator<=>(const Crowding&, const Crowding&) = default;
};
// Counts only active members.
Crowding crowding_of(const Catalog& catalog, std::string_view leader_region, const std::vector<NodeId>& nodes);

// Moves an owner in the leader region to the front, unless one is there.
void put_leader_first(const Catalog& catalog, std::string_view leader_region, std::vector<NodeId>& owners);
// Chooses the voters of `_system` so that a majority survives the loss of any region, if possible.
// The first owner stays a voter.
void spread_system_voters(Catalog& catalog);

// Checks a new Keyspace::leader_region.
Result<void> check_leader_region(const Catalog& catalog, const Keyspace& keyspace);
// Fails if the keyspace does not offer this regional level.
Result<void> check_regional_level(const Keyspace& keyspace, Level level);

}  // namespace rift::topology
