// The reasons to refuse a client's write that do not depend on its key: store pressure, a wrong
// clock, and too few replicas in reach. A refused write is not done.
#pragma once

#include <optional>

#include "ap/core.h"

namespace rift::ap {

// Returns nothing if the write may begin. LocalWriter checks it; WriteQueries also does, before it
// asks the owners.
std::optional<Response> refuse_write(const Core& core, const Request& request, Turn& turn);

}  // namespace rift::ap
