// Router: chooses the node for a request, from what is known about leaders and about nodes that did
// not answer. No I/O; used by Caller only.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "caller/home_region.h"
#include "kv/request.h"
#include "topology/catalog.h"

namespace rift::caller {

// How long a node that did not answer is avoided, if there are others.
constexpr Duration suspicion = std::chrono::milliseconds(500);

// Sorts the owners of an ap partition into an order that is the same for all partitions. So a
// client stays with one coordinator where it can, and its requests share messages and syncs. Each
// `preference` gives another order, so that clients spread over the nodes. 0 changes nothing.
void rank_owners(std::vector<NodeId>& owners, std::uint64_t preference);

class Router {
 public:
  explicit Router(std::string region = {}) : region_(std::move(region)) {}

  HomeRegion& region() { return region_; }
  const HomeRegion& region() const { return region_; }

  // Returns the node for the next copy of a request to this partition. cp: the known leader,
  // unless it is a suspect. Otherwise the first of `nodes` that is no suspect, or just the first.
  NodeId choose(Mode mode, PartitionId partition, const std::vector<NodeId>& nodes, Time now) const;

  // Learns the leader from an answer, and that the node is alive.
  void learn(PartitionId partition, NodeId from, const Response& response);
  // The node did not answer, or could not be reached. Also forgets it as the leader of `partition`
  // (0: of none).
  void suspect(PartitionId partition, NodeId node, Time now);

  bool is_suspect(NodeId node, Time now) const;

  std::optional<NodeId> leader(PartitionId partition) const;

 private:
  HomeRegion region_;
  std::map<PartitionId, NodeId> leaders_;
  std::map<NodeId, Time> suspects_;  // with the end of the suspicion
};

}  // namespace rift::caller
