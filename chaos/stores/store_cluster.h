// StoreCluster: the nodes and clients of another store as local processes, with a proxy in front of
// each port. Only the driver's thread uses it, and must call serve() to let anything happen.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/live/cpu_wait.h"
#include "chaos/live/network.h"
#include "chaos/stores/store_clients.h"
#include "chaos/stores/traffic_watch.h"

namespace rift::chaos::stores {

class StoreCluster {
 public:
  struct Options {
    const Recipe& recipe;
    Shell& shell;
    const live::RunClock& clock;
    std::vector<NodeId> nodes;  // the first one gets NODE=1
    std::string logs;           // a directory
  };
  // Returns when all nodes are ready.
  static Result<std::unique_ptr<StoreCluster>> up(Options options);

  // Waits at most for `limit`. Fails for ever once a process has exited by itself, a client has
  // broken the protocol, or the run was stopped.
  Result<void> serve(Duration limit);
  // Makes the calls concurrently, and returns their replies in the same order.
  using Calls = std::vector<std::pair<NodeId, Call>>;
  Result<std::vector<Reply>> ask(const Calls& calls);
  Result<std::vector<Reply>> dumps(const std::string& level);  // one for each node
  // Repeats `attempt` until it returns true. Returns false if `limit` has passed first.
  Result<bool> await(Duration limit, const std::function<Result<bool>()>& attempt);

  Result<Descriptor> start(Owner owner, const std::string& command);  // with the node's variables

  enum class Wish : std::uint8_t { running, paused, dead };
  Result<void> set(NodeId node, Wish wish);
  void restart(NodeId node);  // sends SIGTERM, and starts the node again when it has exited
  bool is_running(NodeId node) const;
  // From its last status. A node that does not run is not ready.
  NodeState state_of(NodeId node) const { return is_running(node) ? nodes_.at(node).state : NodeState(); }

  const std::vector<NodeId>& nodes() const { return options_.nodes; }
  live::Network& network() { return network_; }
  StoreClients& clients() { return clients_; }
  const TrafficWatch& traffic() const { return traffic_; }
  const live::CpuWait& cpu_wait() const { return cpu_wait_; }

 private:
  using Instant = std::chrono::steady_clock::time_point;
  struct Node {
    std::vector<std::string> variables;
    Wish wish = Wish::dead;
    std::optional<Instant> stops_by;  // during a restart
    NodeState state;
    std::string status_error;
    bool is_asked = false;
  };
  StoreCluster(Options options, std::unique_ptr<live::LinkNet> links);
  Result<void> add_port(const std::string& name);
  Result<void> launch();
  Result<void> await_ready();
  Result<void> tend(NodeId id, Node& node);
  Result<void> look();
  Result<void> sample();
  std::string log_of(Owner owner) const;

  const Options options_;
  TrafficWatch traffic_;
  live::Network network_;  // its thread uses traffic_
  StoreClients clients_;
  live::CpuWait cpu_wait_;
  std::map<NodeId, Node> nodes_;
  Instant next_look_{};
  Instant next_sample_{};
  Result<void> health_;
};

}  // namespace rift::chaos::stores
