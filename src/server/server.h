// One life of a node in this process. It creates the parts, connects them, and starts and stops
// their threads. Called from the main thread.
//
// The order of a start is: store, node, shard's thread, and only then the ports for clients. A stop
// first lets the node come to rest, so that open requests still get an answer.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/api.h"
#include "engine/engine.h"
#include "env/fault_board.h"
#include "health/health_log.h"
#include "node/node.h"
#include "reactor/reactor.h"
#include "reactor/shard_pool.h"
#include "server/config.h"
#include "server/endpoints_file.h"
#include "server/http.h"
#include "server/node_hooks.h"
#include "server/own_addresses.h"
#include "server/port_watch.h"
#include "server/posted_request_handler.h"
#include "server/redis_listener.h"
#include "server/reply_sweeper.h"
#include "server/security.h"
#include "server/shifted_clock.h"
#include "transport/transport.h"

namespace rift::server {

class Server {
 public:
  // Returns once the node serves clients, and has printed where it listens. `config` and `log` must
  // outlive the server.
  static Result<std::unique_ptr<Server>> start(const Config& config, engine::Options::SalvageOptions salvage, Log& log);
  // Call it before the server is destroyed.
  void stop();

  // Before stop(): the configuration, with the ports that the kernel has chosen.
  Config config_with_ports() const;
  // After stop(): the node's last cluster map, or null.
  const std::shared_ptr<const topology::Catalog>& map() const { return hooks_->map(); }

 private:
  Server(const Config& config, Log& log) : config_(config), log_(log) {}
  Result<void> make_parts(engine::Options::SalvageOptions salvage);
  Result<void> accept_faults();
  Result<void> make_store(engine::Options::SalvageOptions salvage);
  Result<void> make_redis_listener();
  Result<void> make_transport();
  Result<void> make_node();
  Result<void> wait_until_started();
  Result<void> open_client_ports();
  Result<void> make_api(const PostAdmin& post_admin);
  Http::Options http_options(const PostAdmin& post_admin) const;
  std::shared_ptr<const topology::Catalog> fetch_map();
  void advertise();
  void announce_ports() const;
  void watch_ports();
  void log_health(const std::shared_ptr<health::HealthLog>& faults);
  void stop_shard();
  env::Clock& clock() const { return shifted_clock_ ? *shifted_clock_ : reactor_->clock(); }
  env::Executor& shard() const { return reactor_->executor(); }
  std::string client_address() const;
  std::string peer_address() const;

  // Keep the order: each part is destroyed before those that it uses.
  const Config& config_;
  Log& log_;
  std::unique_ptr<const env::FaultBoard> faults_;  // null, except in experiments
  OwnAddresses addresses_;
  Security security_;
  EndpointsFile endpoints_;
  std::shared_ptr<ReplyBudget> replies_ = std::make_shared<ReplyBudget>();
  std::unique_ptr<reactor::ShardPool> shards_;
  std::unique_ptr<reactor::Reactor> reactor_;
  std::unique_ptr<ShiftedClock> shifted_clock_;  // null without `faults_`
  std::unique_ptr<engine::RocksEngine> engine_;
  std::unique_ptr<transport::Transport> transport_;
  std::unique_ptr<RedisListener> redis_;  // null: off
  std::optional<NodeHooks> hooks_;
  std::unique_ptr<node::Node> node_;
  std::unique_ptr<PostedRequestHandler> request_handler_;
  std::unique_ptr<api::Api> api_;
  std::unique_ptr<Http> http_;
  std::unique_ptr<PortWatch> watch_;
  std::optional<ReplySweeper> sweeper_;
};

}  // namespace rift::server
