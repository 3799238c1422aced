// What the node and the rest of its process tell each other. The hooks pass the cluster map and
// publications on to the listeners, and add to the status what only the process knows.
//
// Only the shard's thread may call them while it runs, so they need no lock.
#pragma once

#include <memory>
#include <vector>

#include "api/api.h"
#include "engine/engine.h"
#include "env/clock.h"
#include "kv/reply_budget.h"
#include "server/endpoints_file.h"
#include "server/port_watch.h"
#include "server/redis_listener.h"
#include "server/security.h"

namespace rift::server {

class NodeHooks {
 public:
  struct Options {
    const Security& security;
    EndpointsFile& endpoints;
    ReplyBudget& replies;
    env::Clock& clock;
    engine::RocksEngine& engine;
    RedisListener* redis = nullptr;  // null: off
  };
  explicit NodeHooks(const Options& options) : options_(options) {}

  // From the node: see node::Env.
  void on_map(std::shared_ptr<const topology::Catalog> map, std::vector<NodeId> older, bool has_bulk);
  void on_publication(Bytes channel, Bytes message) const;
  void complete_status(NodeStatus& status) const;

  // The API starts after the node. It gets the current map, and every later one.
  void attach(api::Api& api);
  void on_ports(const PortReport& ports) { ports_ = ports; }
  const std::shared_ptr<const topology::Catalog>& map() const { return map_; }  // null: none yet

 private:
  Options options_;
  api::Api* api_ = nullptr;
  PortReport ports_;
  std::shared_ptr<const topology::Catalog> map_;
};

}  // namespace rift::server
