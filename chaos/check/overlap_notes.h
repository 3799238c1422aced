// Writes OverlapRules into a history, as notes of the nemesis, and reads them back
// (docs/reference/history.md). Internal to chaos/check.
#pragma once

#include <optional>

#include "chaos/check/visibility.h"

namespace rift::chaos::check {

// Begins the name of a note that lists the nodes of a region.
constexpr std::string_view region_note = "region ";

// The caller adds the time and the keyspace.
std::vector<FaultRecord> notes_of(const RegionsByNode& regions);
std::vector<FaultRecord> notes_of(const OverlapRules& rules);  // all but the regions

// Returns nothing unless a note says that the levels of the keyspace overlap.
std::optional<OverlapRules> rules_in(const History& history, std::string_view keyspace);

}  // namespace rift::chaos::check
