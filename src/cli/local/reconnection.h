// The nodes notice a heal only when their pings are answered again. Until then, they refuse what
// needs the other side. So `rift net heal` waits for them. Main thread only.
#pragma once

#include <chrono>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cli/common/cluster_choice.h"

namespace rift::cli {

inline constexpr auto reconnection_limit = std::chrono::seconds(10);

struct NodePair {
  NodeId first;
  NodeId second;
};

// Waits until all running members of a local cluster reach each other, unless a cut separates
// them. Returns the pairs that still do not after `reconnection_limit`.
Result<std::vector<NodePair>> await_reconnection(const ClusterChoice& cluster);

}  // namespace rift::cli
