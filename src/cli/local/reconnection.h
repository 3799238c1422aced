// A node notices that a peer is back only when its pings are answered again. Until then, it refuses
// what needs that peer. So `rift net heal`, `rift cluster restart` and `resume` wait for the nodes.
// Main thread only.
#pragma once

#include <chrono>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cli/command/output.h"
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

// These do nothing if there are no pairs.
void set_unconnected(Json& document, const std::vector<NodePair>& pairs);
void note_unconnected(Output& output, const std::vector<NodePair>& pairs, const ClusterChoice& cluster);

}  // namespace rift::cli
