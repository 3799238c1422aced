// The timers, logs and events of a Raft group, as page/types.js describes them.
#pragma once

#include "chaos/lab/sim/raft_events.h"

namespace rift::chaos::lab {

std::string raft_json(const RaftGroup& group, const RaftEvents& events);

}  // namespace rift::chaos::lab
