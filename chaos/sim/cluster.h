// A simulated cluster: nodes, network, keyspaces, and the queries that a scenario needs. Methods
// that wait for an answer run the world until it arrives.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/sim/sim_client.h"
#include "chaos/sim/sim_network.h"
#include "chaos/sim/sim_node.h"
#include "topology/catalog.h"

namespace rift::chaos::sim {

class Cluster {
 public:
  struct Options {
    std::uint32_t nodes = 5;
    SimNetwork::Options network;
    SimDisk::Options disk;
    cp::Tuning cp{};
    std::size_t shards = 1;  // of each node
    double clock_rate_error_max = 0.001;
    std::chrono::milliseconds wall_offset_max{20};
    ap::Tuning ap{};
    bool check_invariants = true;
    bool tests_disks = false;  // see node::Options
  };
  Cluster(World& world, const Options& options);
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Starts all nodes and bootstraps the cluster on them. After an error, the world must not run
  // on: late answers would be written to variables that are gone.
  Result<void> found();
  // Returns when every owner has its replica. All nodes must be up.
  Result<void> create_keyspace(const topology::KeyspaceSpec& spec);
  // Starts one more node, which belongs to no cluster yet.
  SimNode& add_node(NodeId id);

  World& world() { return world_; }
  SimNetwork& network() { return network_; }
  std::map<NodeId, std::unique_ptr<SimNode>>& nodes() { return nodes_; }
  SimNode& node(NodeId id) { return *nodes_.at(id); }
  std::vector<NodeId> ids() const;

  // Cuts both directions between every pair of nodes in different groups.
  void split(const std::vector<std::vector<NodeId>>& groups);
  void heal() { network_.heal(); }
  Result<void> restart(NodeId id);  // the node must be down

  // Returns the newest cluster map that a running node has, or nothing if none has one.
  std::optional<topology::Catalog> catalog();
  std::optional<topology::Keyspace> keyspace(const std::string& name);
  // Returns the owners that the newest cluster map names: of the keyspace's first partition, or of
  // the partition of `key`.
  std::vector<NodeId> owners(const std::string& keyspace);
  std::vector<NodeId> owners(const std::string& keyspace, const std::string& key);
  // Returns the leader of the keyspace's first partition if enough running replicas name it: as
  // many as a majority of the owners. The leader itself may be down already.
  std::optional<NodeId> leader_of(const std::string& keyspace);
  // Returns a node's own copy of a keyspace, or nothing if the node is down or does not know the
  // keyspace.
  std::optional<std::vector<InspectedKey>> inspect(NodeId id, const std::string& keyspace);
  NodeStatus status(NodeId id);  // empty if the node is down
  // Runs the world until `done` returns true. Returns false if `limit` passes first.
  bool wait(const std::function<bool()>& done, Duration limit);

 private:
  void make_node(NodeId id);
  bool hosts_its_share(NodeId id, const topology::Keyspace& keyspace);

  World& world_;
  Options options_;
  SimNetwork network_;
  std::map<NodeId, std::unique_ptr<SimNode>> nodes_;
};

}  // namespace rift::chaos::sim
