// Replicas per region, such as us=3,eu=3,asia=0: the rule of a keyspace that has
// Keyspace::region_copies. A region without replicas stores nothing of it, not even hints. Pure.
#pragma once

#include "topology/catalog.h"

namespace rift::topology {

// Reads "us=3,eu=3". It checks only the form; check_region_copies() does the rest.
Result<RegionCopies> parse_region_copies(std::string_view text);
std::string to_string(const RegionCopies& shares);
std::uint32_t total_of(const RegionCopies& shares);
std::uint32_t copies_in(const RegionCopies& shares, std::string_view region);

// Checks what must hold in every map: valid names, each once, and 1 to 64 replicas in all.
Result<void> check_region_copies(const RegionCopies& shares);
// Checks that the regions have enough active members now.
Result<void> check_regions_can_hold(const Catalog& catalog, const RegionCopies& shares);
Result<void> check_leader_has_share(const Keyspace& keyspace);
// The same numbers, but none above the active members of its region.
RegionCopies reduced_to_members(const Catalog& catalog, RegionCopies shares);
// Those numbers as text for advice, or a placeholder if no replica would be left.
std::string advise_region_copies(const Catalog& catalog, const RegionCopies& shares);
// Whether the map has such a keyspace. Earlier releases refuse such a map.
bool names_region_copies(const Catalog& catalog);

// Whether `node` may take data of the keyspace, as a replica or as a fallback replica. A former
// replica still hands over what it has.
bool may_store(const Catalog& catalog, const Keyspace& keyspace, NodeId node);
// How many more active owners the region of `node` is to get; negative: it has too many.
// Precondition: the keyspace has replicas per region.
std::ptrdiff_t room_beside(const Catalog& catalog, const Keyspace& keyspace, const std::vector<NodeId>& owners,
                           NodeId node);

}  // namespace rift::topology
