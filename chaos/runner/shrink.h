// Reduces a failing experiment, and saves the smallest one that still fails.
#pragma once

#include <string>

#include "chaos/runner/search.h"
#include "chaos/search/shrink.h"

namespace rift::chaos::runner {

// Saves each smaller failure under `name`, as Search::save() does.
Result<search::Shrunk> shrink(Search& runs, const std::string& name);

}  // namespace rift::chaos::runner
