// Finds stale reads of carts and lists that clients read, extend and write back as one value. Each
// addition is a write of the whole value, so the rule for registers applies (staleness.h): a read
// that merely lacks a lost item is not stale. Pure function, called after a run.
#pragma once

#include "chaos/check/staleness.h"

namespace rift::chaos::check {

// Returns the report of find_stale_reads(), with the reads of such values added.
StalenessReport find_stale_values(std::span<const Operation> operations, std::string_view keyspace, NewerBy newer_by);

}  // namespace rift::chaos::check
