// The regions of a run, for the terminal and the page: the round trips between them, and what the
// clients of each got at each level (chaos/check/regions.h).
#pragma once

#include <string>

#include "chaos/report/story.h"

namespace rift::chaos::report {

// Some reads, such as those of plain counters, are not checked for staleness. If the keyspace has
// any, a count of zero shows nothing.
bool knows_stale_reads(const check::Row& row, const check::RegionFigures& figures);

// Empty if the run had no regions.
std::string region_table(const Story& story);  // at most 78 columns wide; begins with an empty line

}  // namespace rift::chaos::report
