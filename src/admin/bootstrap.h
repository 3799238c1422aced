// Founds a cluster: asks every founding node for its identity, creates the cluster id and the
// member list, and sends both to each node. Blocking; any thread.
//
// Founding can be repeated. An interrupted founding is completed with the id and the members that
// some node already has; a node that is not among these members, or has another disk, is refused.
// If every node is founded already, they only learn each other's new addresses, if there are any.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "client/admin.h"

namespace rift::admin {

// What is left to do. Positions refer to the list of nodes.
struct Founding {
  ClusterId cluster;
  std::vector<topology::Member> members;  // the founding members
  std::vector<std::size_t> to_found;
  // Founders that were not reached before, while the cluster's map has changed since.
  std::vector<std::size_t> to_join;
  // Nodes that do not belong to this cluster: the reason, and what to do.
  std::vector<std::string> strangers;
  std::vector<std::size_t> strange;  // their positions
};
// `map` is the newest map of the founded nodes in the list. It is needed only if some nodes are
// founded and others are not. `fresh` is the id for a new cluster. Pure function. Errors: invalid,
// if two nodes have the same id, or nodes belong to different clusters.
Result<Founding> plan_founding(const std::vector<IdentityReply>& nodes, const std::optional<topology::Catalog>& map,
                               ClusterId fresh);

// allow_teaching permits keyspaces that give up a guarantee on purpose, to show what gets lost. It
// is fixed when the first node is founded. `limit` is the time for each node to become reachable,
// and once more for all founded nodes together to have a map.
struct FoundOptions {
  bool allow_teaching = false;
  Duration limit = std::chrono::seconds(20);
};
// `endpoints` are the client addresses of all founding nodes. Errors: those of plan_founding();
// invalid, if a node does not belong to the cluster (then no node is founded), or if allow_teaching
// is set for a cluster that was founded without it; unreachable; or the error of a node, with its
// address.
Result<ClusterId> found_cluster(const std::vector<std::string>& endpoints, const FoundOptions& options = {});

// For nodes that may already have been a cluster: leaves out nodes that do not belong to it, and
// reports them.
struct Founded {
  ClusterId cluster;
  std::vector<std::string> endpoints;  // of the nodes that belong to the cluster
  std::vector<std::string> left_out;   // for each node that does not: the reason, and what to do
};
Result<Founded> found_or_resume(const std::vector<std::string>& endpoints, const FoundOptions& options = {});

// Waits until every node is ready, for `limit` in all. The error names the first one that is not,
// and the reason.
Result<void> wait_until_ready(const std::vector<std::string>& endpoints, Duration limit = std::chrono::seconds(20));
// Also waits until each reaches `nodes` nodes, itself included, and has applied the cluster map.
// Until then, a node refuses to change the map.
Result<void> wait_until_serving(const std::vector<std::string>& endpoints, std::size_t nodes, Duration limit);
// Waits until the nodes reach each other: before, writes with level ALL are refused. If no new
// connection comes up for `limit`, returns the nodes that no majority reaches.
std::vector<NodeId> wait_until_connected(const std::vector<std::string>& endpoints,
                                         Duration limit = std::chrono::seconds(5));

}  // namespace rift::admin
