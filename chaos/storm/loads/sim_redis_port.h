// The Redis port of one incarnation of a simulated node: the real redis::Gateway, without sockets.
// It must live as long as the world runs.
#pragma once

#include "chaos/sim/cluster.h"
#include "redis/gateway.h"

namespace rift::chaos::storm {

class SimRedisPort {
 public:
  // Gets the lines of the replies, without the lengths of strings. Never called if the node dies.
  using Done = std::function<void(const std::vector<std::string>&)>;

  // The node must be up.
  SimRedisPort(sim::Cluster& cluster, NodeId id, std::shared_ptr<const topology::Catalog> map, bool has_bulk);
  bool is_up() const { return node_.is_up() && node_.life() == life_; }
  std::size_t suspended_scripts() const { return gateway_.prefetchers(); }
  redis::SessionId open() { return gateway_.open(); }
  // Sends inline commands, one per line. The session must have no others under way.
  void send(redis::SessionId session, const std::string& commands, Done done);
  // Sends a request straight to the node, as a client does that knows nothing of partitions.
  void submit(Request request, std::function<void(const Response&)> done);

 private:
  class Sink;
  struct Waiting {
    std::string replies;
    Done done;
  };
  Now now() const { return {.steady = world_.now(), .wall = {}}; }
  void advance();
  void collect(redis::SessionId id);

  sim::World& world_;
  sim::SimNode& node_;
  const std::uint64_t life_;
  redis::Gateway gateway_;
  std::map<redis::SessionId, Waiting> waiting_;
  std::map<RequestId, std::function<void(const Response&)>> submitted_;
  std::uint64_t last_id_ = std::uint64_t{1} << 62;  // above those of the gateway
  Time timer_{};
};

}  // namespace rift::chaos::storm
