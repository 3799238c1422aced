// A range delete names no keys, but the checkers work key by key. These functions turn it into a
// delete of each key that the history knows in its range. Error: too_large, above a million.
#pragma once

#include "base/result.h"
#include "history/history.h"

namespace rift::history {

// Returns these deletes, all with an unknown outcome.
Result<std::vector<Operation>> deletes_of_ranges(const History& history);

// Adds these deletes to `history`, each with the index of its range delete. Those of registers and
// counters are acknowledged if the range delete has reported its number of keys.
Result<void> expand_ranges(History& history);

// Whether the operation is one of the deletes above. No client has sent it as a request.
bool is_part_of_range(const Operation& op);

}  // namespace rift::history
