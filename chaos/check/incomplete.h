// Finds the stale reads of a keyspace that merges: a set lacks an element, or a counter an
// addition, that was acknowledged before the read began. Their age counts from the earliest such
// write. Pure function, called after a run. Internal to chaos/check.
#pragma once

#include "chaos/check/staleness.h"

namespace rift::chaos::check {

// Whether the operation takes nothing away from its set or counter.
bool only_grows(const Operation* op);

// Names no offenders and no phantoms. Leaves out keys from which anything was taken away.
StalenessReport find_incomplete_reads(std::span<const Operation> operations, std::string_view keyspace);

}  // namespace rift::chaos::check
