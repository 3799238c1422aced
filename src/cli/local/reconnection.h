// A node notices that a peer is back only when its pings are answered again. Until then, it refuses
// what needs that peer. So `rift net heal`, `rift cluster restart` and `resume` wait for the nodes.
// Main thread only.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cli/command/output.h"
#include "cli/common/cluster_choice.h"

namespace rift::cli {

struct NodePair {
  NodeId first;
  NodeId second;
  std::vector<NodeId> silent;  // those of the two that run, but do not report their status
};

// The pairs that do not reach each other, or why we cannot tell.
using Unconnected = Result<std::vector<NodePair>>;

// Waits until all running members of a local cluster reach each other, unless a cut separates
// them. Gives up after the time that reconnection_help() names.
Unconnected await_reconnection(const ClusterChoice& cluster);
std::string reconnection_help();

// According to the newest cluster map of the nodes that are ready. Errors: not_ready, if none is.
Result<std::set<std::string>> member_names(const ClusterChoice& cluster);

// These do nothing if all nodes have reconnected.
void set_unconnected(Json& document, const Unconnected& pairs);
void note_unconnected(Output& output, const Unconnected& pairs, const ClusterChoice& cluster);

}  // namespace rift::cli
