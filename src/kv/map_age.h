// How old a node's cluster map may be: the time since the node last knew a leader of `_system`,
// the group that keeps the map. Receipts and statuses carry this age. The refusal of an unknown
// keyspace names it too, because a newer map may have the keyspace. Pure functions, used by nodes
// and clients.
#pragma once

#include <string>
#include <string_view>

#include "base/time.h"
#include "kv/request.h"

namespace rift {

// The node has not known a leader of `_system` since it started, so its map may be of any age.
constexpr Duration map_age_unknown = Duration::max();
// A map that was confirmed this recently is taken for the newest.
constexpr Duration map_age_fresh = std::chrono::seconds(1);

// For example "has not been confirmed by a quorum for 12 s".
std::string describe_map_age(Duration age);

// Names the age of the map if a newer one may have the keyspace.
Response refuse_unknown_keyspace(RequestId id, std::string_view name, Duration map_age);

}  // namespace rift
