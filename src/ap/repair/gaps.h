// A gap is a range of keys that the store has dropped, because a block of its files was damaged.
// The node marks the replicas with a gap before it opens them. A key that is missing from a gap
// is an error, until Mender closes the gap.
#pragma once

#include "base/ids.h"
#include "replica/turn.h"

namespace rift::ap {

struct Core;

void mark_gap(PartitionId partition, const env::Range& gap, env::WriteBatch& batch);
// Makes a marked copy recover from the other owners. Code::corruption: it is the only copy, which
// must not call the lost keys absent.
Result<void> take_gap(Core& core, Turn& turn);

}  // namespace rift::ap
