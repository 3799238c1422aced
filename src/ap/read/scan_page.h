// Answers a scan with one page of a partition's keys, from this owner's own copy. Part of
// ApReplica.
//
// Keys come in the order of the store, which is that of their hashes; the requested range only
// filters them. The cursor is a key, so writes and deletes between two pages move no other key. A
// key that exists during the whole scan therefore comes exactly once, even if another owner
// continues the scan. The pages together are no snapshot. A page has limits in keys, bytes and
// rows.
#pragma once

#include "ap/core.h"

namespace rift::ap {

// Replies to `request`. Refuses levels above ONE, atomic keyspaces, and scans on an owner that is
// catching up.
Result<void> scan_page(Core& core, const Request& request, Turn& turn);

}  // namespace rift::ap
