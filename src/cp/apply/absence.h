// Decides the compare "absent, and not written since a revision", which Redis's WATCH needs.
// Replicas check only that the key is absent, because earlier releases apply the same log. So the
// leader checks the rest before it proposes. If the key may have been written, the leader replaces
// the compare by one that never holds. The client then reads again.
#pragma once

#include "cp/core.h"

namespace rift::cp {

// `writes` must be proposed next, in this order.
Result<void> decide_absences(std::span<Request> writes, const Core& core, Turn& turn);

}  // namespace rift::cp
