// Reads one page of keys, in order, from the applied state. The page is bounded in keys, bytes
// and rows examined. A range full of deleted keys may therefore give a short or empty page, which
// still says where to continue. It skips the known DeletedRanges, and adds to them. Used on
// the shard's thread.
#pragma once

#include "cp/core.h"
#include "replica/scan_page.h"

namespace rift::cp {

// Fills items and next_key of `results`.
Result<void> scan_page(Core& core, ByteView first, const Operands& operands, Results& results, Turn& turn);

}  // namespace rift::cp
