// A gap is a range of keys that the store has dropped, because a block of its files was damaged.
// The node marks the replicas with a gap before it opens them.
#pragma once

#include "base/ids.h"
#include "replica/turn.h"

namespace rift::ap {

struct Core;

void mark_gap(PartitionId partition, env::WriteBatch& batch);
// Makes a marked copy recover from the other owners. Code::corruption: it is the only copy, which
// must not call the lost keys absent.
Result<void> take_gap(Core& core, Turn& turn);

}  // namespace rift::ap
