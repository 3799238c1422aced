// What a leader decides about absent keys before it proposes. `writes` must be proposed next, in
// this order.
#pragma once

#include "cp/core.h"

namespace rift::cp {

// Decides the compare "absent, and not written since a revision", which Redis's WATCH needs.
// Replicas check only that the key is absent, because earlier releases apply the same log. So the
// leader checks the rest before it proposes. If the key may have been written, the leader replaces
// the compare by one that never holds. The client then reads again.
//
// Compaction erases tombstones, so it counts as a write if the compare has any value. Earlier
// releases send none: they name revision 1 for every key without a record, and would never succeed.
Result<void> decide_absences(std::span<Request> writes, const Core& core, Turn& turn);

// Moves the start of each range delete past keys that are deleted and stay so until it is applied.
// Replicas cannot skip these themselves: all must count the same tombstones towards its limit.
Result<void> skip_deleted_keys(std::span<Request> writes, Core& core, Turn& turn);

}  // namespace rift::cp
