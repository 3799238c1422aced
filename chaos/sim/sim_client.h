// A simulated client: a caller::Caller (the logic of the SDK) whose messages reach the nodes after
// random delays. When a node goes down, its open attempts end as `disconnected`; a node that is
// down refuses new ones as `unreachable`. A pinned client talks to one node only. Clients must live
// as long as the world runs.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "caller/caller.h"
#include "chaos/sim/sim_node.h"

namespace rift::chaos::sim {

class SimClient {
 public:
  using Nodes = std::map<NodeId, std::unique_ptr<SimNode>>;
  using Done = std::function<void(caller::Completion)>;
  struct Options {
    SinkId sink;    // unique per client
    NodeId pinned;  // 0: routes by the cluster map
    caller::Options caller;
    Duration delay_min = std::chrono::microseconds(30);
    Duration delay_max = std::chrono::microseconds(500);
  };
  SimClient(World& world, Nodes& nodes, const Options& options);

  void submit(caller::Operation operation, Done done);
  void stop();  // ends all open operations
  // Call this when a node has gone down, before it restarts: its requests end as disconnected.
  void node_down(NodeId node);
  void observe(const std::shared_ptr<const topology::Catalog>& map);
  const std::shared_ptr<const topology::Catalog>& map() const { return caller_.catalog(); }
  std::size_t open_count() const { return caller_.open_count(); }

 private:
  class Sink;
  struct Link {
    std::uint64_t life = 0;  // incarnation of the node that the sink is attached to
    std::set<RequestId> open;
  };

  void pump();
  void send(caller::Send send);
  void answer(NodeId node, std::uint64_t life, Response response);
  void fetch_map();
  void arm();
  Duration delay() { return world_.random().between(options_.delay_min, options_.delay_max); }

  World& world_;
  Nodes& nodes_;
  Options options_;
  caller::Caller caller_;
  std::map<NodeId, Link> links_;
  std::map<RequestId, Done> done_;
  NodeId map_source_;  // the node that was last asked for the map
  std::uint64_t next_id_ = 1;
  std::uint64_t timer_ = 0;
};

}  // namespace rift::chaos::sim
