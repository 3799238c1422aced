// Checks a counter that is also written, deleted or given a TTL. Its numbers repeat, so they do not
// tell the order, and the shortcuts of search.h do not hold where writes and increments mix. This
// search tries the orders depth first, within the same budget. Internal to chaos/check.
//
// A key may expire at any time after its TTL. An increment with a TTL sets it anew. One without may
// keep it, as in Redis, or remove it, as in the SDKs.
#pragma once

#include <span>

#include "chaos/check/objects.h"

namespace rift::chaos::check {

// Whether the key has only the operations of counters and registers.
bool is_mixed_counter(std::span<const Operation* const> operations);

KeyFinding search_mixed_counter(const ObjectKey& object);

}  // namespace rift::chaos::check
