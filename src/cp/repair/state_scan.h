// Finds the records of a cp state that do not decode: before a replica trusts its state again,
// before a snapshot passes them on, and when an operator gives them up.
#pragma once

#include <set>

#include "cp/storage/space.h"

namespace rift::cp {

// `key` is a key of Table::state_cp. Code::corruption: `value` is no whole record of that kind.
Result<void> check_record(Space space, const std::string& key, const Bytes& value);

// Checks one page of the state, beginning at the store key `from`. Returns where to go on, or
// nothing at the end.
Result<std::optional<std::string>> check_state_page(Space space, const std::string& from, Turn& turn);

// Moves every unreadable record out of the state, and returns the lost keys. It reads the
// whole state in one Turn. The state then differs from all others: only for quorum recovery.
Result<std::set<std::string>> set_unreadable_aside(Space space, Turn& turn);

}  // namespace rift::cp
