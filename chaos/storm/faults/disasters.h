// The extras (extras.h) in which the only copy of an ap write, or of its hint, is at stake. Each
// returns false if the state of the cluster does not allow it.
#pragma once

#include <functional>

#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

bool replace_owner(Toolbox& tools);
bool replace_owner_after_delivery(Toolbox& tools);
bool use_fallback_twice(Toolbox& tools);
// The cluster must have only its initial members. Calls `then` once it has them all again.
bool lose_owner(Toolbox& tools, const std::function<void()>& then);

}  // namespace rift::chaos::storm
