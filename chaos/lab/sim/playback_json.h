// The scene of a simulated lab, as page/types.js describes it.
#pragma once

#include "chaos/lab/sim/playback.h"

namespace rift::chaos::lab {

std::string to_json(const Playback& playback, Shown shown, const std::vector<Link>& branches);

}  // namespace rift::chaos::lab
