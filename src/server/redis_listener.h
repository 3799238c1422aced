// The sockets of the Redis port. One thread serves all connections and runs the redis::Gateway,
// which decides everything. All functions may be called from any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "access/gate.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/executor.h"
#include "kv/reply_budget.h"
#include "kv/request_handler.h"
#include "server/byte_stream.h"
#include "topology/catalog.h"

namespace rift::server {

class RedisListener {
 public:
  struct Options {
    NodeId node;
    std::string listen;  // an IP address and a port; names are not resolved
    env::Clock& clock;
    env::Executor& shard;
    std::uint64_t seed = 0;
    StreamMaker streams{};
    access::Gate::Options gate{};
    std::shared_ptr<ReplyBudget> replies = std::make_shared<ReplyBudget>();
    std::size_t per_address_max = 0;  // connections from one IP address; 0: no limit
  };
  // The node, for the shard's thread.
  struct Backend {
    RequestHandler& handler;
    std::function<void(const Bytes& channel, const Bytes& message, NodeId to)> publish;
  };
  // Takes the port, but accepts nobody before start().
  static Result<std::unique_ptr<RedisListener>> create(const Options& options);
  // Stop the shard's thread before: its tasks use this object.
  ~RedisListener();
  RedisListener(const RedisListener&) = delete;
  RedisListener& operator=(const RedisListener&) = delete;

  void start(Backend backend);
  // Sends the replies that are ready, closes all connections and joins the thread.
  void stop();
  std::uint16_t port() const;

  // For node::Env.
  void on_map(std::shared_ptr<const topology::Catalog> catalog, std::vector<NodeId> older_members, bool has_bulk);
  void on_publication(Bytes channel, Bytes message);

 private:
  class Impl;
  explicit RedisListener(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::server
