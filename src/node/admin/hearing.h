// How long the answer to a map change waits for the members to hear of it.
#pragma once

#include <chrono>

#include "base/time.h"

namespace rift::node {

// Counts from the call. Must be shorter than the deadline of AdminClient (client/admin.h).
inline constexpr Duration news_budget = std::chrono::seconds(4);
// A member that hangs delays an answer by no more than this, if another one has stored the map.
// The answer to a drop waits as long as news_budget allows.
inline constexpr Duration hearing_patience = std::chrono::milliseconds(500);
inline constexpr Duration hearing_poll_interval = std::chrono::milliseconds(10);

}  // namespace rift::node
