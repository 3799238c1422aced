#include "server/server.h"

#include <cstdlib>
#include <future>
#include <random>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "base/address.h"
#include "base/memory.h"
#include "node/data_loss.h"
#include "rpc/open_files.h"
#include "wire/keys.h"
#include "wire/node_messages.h"

namespace rift::server {
namespace {

constexpr std::chrono::seconds stop_patience{5};
// The error text of wait_until_started() says "a minute".
constexpr std::chrono::seconds ready_patience{60};

std::uint64_t random_seed() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

NodeId sender_of(ByteView hello) {
  const auto decoded = wire::decode_hello(hello);
  return decoded ? decoded->node : NodeId();
}

}  // namespace

Result<std::unique_ptr<Server>> Server::start(const Config& config, engine::Options::SalvageOptions salvage, Log& log) {
  auto server = std::unique_ptr<Server>(new Server(config, log));
  TRY(server->make_parts(std::move(salvage)));
  TRY(server->reactor_->start());
  auto ready = server->wait_until_started();  // before that, the node has no replicas to ask
  if (ready) ready = server->open_client_ports();
  if (!ready) {  // ~Api() shuts the API down, if there is one
    server->stop_shard();
    return Failed(ready.error());
  }
  server->sweeper_.emplace(*server->replies_);
  server->api_->set_ready(true);
  server->announce_ports();
  server->watch_ports();
  return server;
}

Result<void> Server::make_parts(engine::Options::SalvageOptions salvage) {
  security_ = TRY(decide_security(config_, log_));
  addresses_ = TRY(OwnAddresses::choose(config_, log_));
  shards_ = TRY(reactor::ShardPool::create(shards_of(config_, std::thread::hardware_concurrency())));
  reactor_ = TRY(reactor::Reactor::create("rift-shard-0"));
  TRY(accept_faults());
  TRY(make_store(std::move(salvage)));
  // A node must start on a full disk too, so that its users can delete something.
  if (const auto marked = mark_data_folder(config_, security_.preflight); !marked)
    LOG_WARN(log_, "server.format", "{}", marked.error().detail);
  TRY(make_redis_listener());
  TRY(make_transport());
  return make_node();
}

// For experiments: lets the fault board disturb the wall clock, and later the store.
Result<void> Server::accept_faults() {
  if (config_.faults.empty()) return {};
  faults_ = TRY(env::FaultBoard::open(config_.faults));
  shifted_clock_ = std::make_unique<ShiftedClock>(reactor_->clock(), *faults_);
  LOG_WARN(log_, "server.faults", "clock and disk fault injection is enabled through {}; use it for experiments only",
           config_.faults);
  return {};
}

// If the store has lost durable writes, the engine leaves the `amnesia` record, and the node's
// replicas recover from their peers.
Result<void> Server::make_store(engine::Options::SalvageOptions salvage) {
  engine_ = TRY(engine::RocksEngine::create(engine::Options{
      .path = config_.data + "/store",
      .executor = shard(),
      .log = log_,
      .data_loss =
          engine::Options::DataLossRecord{.table = env::Table::meta, .key = node::data_loss_key(), .value = Bytes("1")},
      .salvage = std::move(salvage),
      .block_cache_bytes = caches_of(config_, usable_memory()).blocks,
      .is_read_once = [](env::Table table,
                         ByteView key) { return table == env::Table::state_cp && wire::is_cp_history_key(key); },
      .open_files_max = rpc::share_open_files(rpc::open_files_limit()).store,
      .faults = faults_.get()}));
  return {};
}

// Before the node, which tells it the cluster map from its start on.
Result<void> Server::make_redis_listener() {
  if (config_.redis_listen.empty()) return {};
  redis_ = TRY(RedisListener::create({.node = config_.node,
                                      .listen = config_.redis_listen,
                                      .clock = clock(),
                                      .shard = shard(),
                                      .seed = random_seed(),
                                      .streams = security_.certificate->streams(),
                                      .gate = security_.gate,
                                      .replies = replies_,
                                      .per_address_max = config_.client_connections}));
  return {};
}

Result<void> Server::make_transport() {
  transport_ = TRY(transport::Transport::create({.self = config_.node,
                                                 .listen = config_.peer_listen,
                                                 .executor = shard(),
                                                 .log = log_,
                                                 .tls = security_.certificate->grpc(),
                                                 .sender_of = sender_of,
                                                 .per_address_max = config_.client_connections}));
  return {};
}

Result<void> Server::make_node() {
  NodeHooks& hooks = hooks_.emplace(NodeHooks::Options{.security = security_,
                                                       .endpoints = endpoints_,
                                                       .replies = *replies_,
                                                       .clock = clock(),
                                                       .engine = *engine_,
                                                       .redis = redis_.get()});
  // When the store fails, memory and disk differ. So the process ends at once.
  const auto fatal = [&log = log_](const Error& error) {
    LOG_ERROR(log, "node.store_failed", "{}", error.detail);
    std::_Exit(1);
  };
  node_ = TRY(node::Node::create({.self = config_.node,
                                  .dial = config_.dial,
                                  .cache_bytes_max = caches_of(config_, usable_memory()).records,
                                  .ap = config_.ap,
                                  .slow_after = config_.slow_after,
                                  .tests_disk = true,
                                  .region = config_.region},
                                 node::Env{.clock = clock(),
                                           .executor = shard(),
                                           .storage = *engine_,
                                           .network = *transport_,
                                           .log = log_,
                                           .seed = random_seed(),
                                           .recorder = nullptr,
                                           .fatal = fatal,
                                           .complete_status = std::bind_front(&NodeHooks::complete_status, &hooks),
                                           .shards = shards_.get(),
                                           .on_map = std::bind_front(&NodeHooks::on_map, &hooks),
                                           .on_publication = std::bind_front(&NodeHooks::on_publication, &hooks)}));
  request_handler_ = std::make_unique<PostedRequestHandler>(shard(), *node_);
  return {};
}

// Waits until the node has read its store and everything in it is durable. Only the shard's thread
// may call ready(), so a task there asks, and posts itself again.
Result<void> Server::wait_until_started() {
  auto started = std::make_shared<std::promise<void>>();
  auto poll = std::make_shared<std::function<void()>>();
  *poll = [this, started, weak = std::weak_ptr(poll)] {
    if (node_->ready()) return started->set_value();
    if (const auto again = weak.lock()) shard().post([again] { (*again)(); });
  };
  shard().post([poll] { (*poll)(); });
  if (started->get_future().wait_for(ready_patience) != std::future_status::ready) {
    return fail(Code::io, "the first disk sync did not finish within a minute; check whether the disk is stalled");
  }
  return {};
}

Result<void> Server::open_client_ports() {
  const PostAdmin post_admin = [this](std::function<void(Admin&)> call) {
    shard().post([this, call = std::move(call)] { call(*node_); });
  };
  TRY(make_api(post_admin));
  advertise();
  if (!config_.http.empty()) http_ = TRY(Http::create(http_options(post_admin)));
  if (!redis_) return {};
  redis_->start({.handler = *node_, .publish = [&node = *node_](const Bytes& channel, const Bytes& message, NodeId to) {
                   node.publish(channel, message, to);
                 }});
  return {};
}

// The client's address may still have port 0 here: the API puts in the port that it gets.
Result<void> Server::make_api(const PostAdmin& post_admin) {
  api_ = TRY(api::Api::create({.listen = config_.listen,
                               .client_address = addresses_.for_clients(),
                               .peer_address = peer_address(),
                               .front = request_handler_.get(),
                               .post_admin = post_admin,
                               .log = &log_,
                               .replies = replies_,
                               .tls = security_.certificate->grpc(),
                               .requires_client_certificate = config_.requires_client_certificate,
                               .gate = security_.gate,
                               .catalog = fetch_map(),
                               .per_address_max = config_.client_connections}));
  shard().post([this, &api = *api_] { hooks_->attach(api); });
  return {};
}

// The API gets its first map before it accepts anybody, so it never takes a user for a stranger.
std::shared_ptr<const topology::Catalog> Server::fetch_map() {
  std::promise<std::shared_ptr<const topology::Catalog>> map;
  auto coming = map.get_future();
  shard().post([this, map = std::move(map)]() mutable { map.set_value(hooks_->map()); });
  return coming.get();
}

// On loopback, metrics stay readable for a collector on the same machine.
Http::Options Server::http_options(const PostAdmin& post_admin) const {
  if (is_loopback(config_.http)) return {.listen = config_.http, .post_admin = post_admin, .replies = replies_};
  return {.listen = config_.http,
          .post_admin = post_admin,
          .replies = replies_,
          .streams = security_.certificate->streams(),
          .gate = security_.gate};
}

std::string Server::client_address() const { return with_port(addresses_.for_clients(), api_->port()); }

std::string Server::peer_address() const { return with_port(addresses_.for_peers(), transport_->port()); }

// Publishes the addresses of this node: the API tells them to those who ask, and the node to its
// peers.
void Server::advertise() {
  const std::string client = client_address();
  const std::string peer = peer_address();
  api_->set_addresses(client, peer);
  if (!addresses_.has_network()) return;
  shard().post([this, client, peer] { node_->advertise(client, peer); });
}

// Tells the process that started this one where the node listens. `cluster` waits for this line.
void Server::announce_ports() const {
  fmt::print(
      "{{\"event\":\"listening\",\"node\":{},\"listen\":\"{}\",\"peer_listen\":\"{}\",\"http\":\"{}\","
      "\"advertise\":\"{}\",\"peer_advertise\":\"{}\",\"redis_listen\":\"{}\"}}\n",
      config_.node.value(), with_port(config_.listen, api_->port()), with_port(config_.peer_listen, transport_->port()),
      http_ ? with_port(config_.http, http_->port()) : "", client_address(), peer_address(),
      redis_ ? with_port(config_.redis_listen, redis_->port()) : "");
  std::fflush(stdout);
}

// From now on, a node whose own ports do not answer reports itself as not ready.
void Server::watch_ports() {
  watch_ = std::make_unique<PortWatch>(PortWatch::Options{
      .log = log_,
      .ports = {{.setting = "node.listen",
                 .address = with_port(config_.listen, api_->port()),
                 .all_threads_answer = std::bind_front(&api::Api::all_threads_answer, api_.get())},
                {.setting = "node.peer_listen", .address = with_port(config_.peer_listen, transport_->port())}},
      .refused = [api = api_.get()] { return api->refused_connections(); },
      .on_change = [this](const PortReport& ports) { shard().post([this, ports] { hooks_->on_ports(ports); }); },
      .before_each =
          [this, faults = std::make_shared<health::HealthLog>()] {
            log_health(faults);
            if (addresses_.follow(log_)) advertise();
            security_.certificate->look(reactor_->clock().now().wall);
            endpoints_.update(config_);
          },
      .has_tls = config_.tls.is_set()});
}

// Reading the status also makes the node test its disk.
void Server::log_health(const std::shared_ptr<health::HealthLog>& faults) {
  shard().post([this, faults] {
    node_->catalog([faults](Result<topology::Catalog> map) {
      if (map) faults->observe(std::move(*map));
    });
    faults->note(node_->brief_status(), reactor_->clock().now().steady, log_);
  });
}

void Server::stop() {
  watch_.reset();
  api_->set_ready(false);
  auto stopped = std::make_shared<std::promise<void>>();
  shard().post([this, stopped] { node_->stop([stopped] { stopped->set_value(); }); });
  if (stopped->get_future().wait_for(stop_patience) != std::future_status::ready) {
    LOG_WARN(log_, "server.unclean_stop", "the node did not shut down cleanly within {} s", stop_patience.count());
  }
  if (redis_) redis_->stop();
  api_->shutdown();
  stop_shard();
  http_.reset();  // after the shard, which still sends answers for /status
  endpoints_.update(config_);
}

void Server::stop_shard() {
  transport_->stop();
  reactor_->stop();
  reactor_->join();
}

Config Server::config_with_ports() const {
  Config config = config_;
  config.listen = with_port(config.listen, api_->port());
  config.peer_listen = with_port(config.peer_listen, transport_->port());
  if (http_) config.http = with_port(config.http, http_->port());
  if (redis_) config.redis_listen = with_port(config.redis_listen, redis_->port());
  return config;
}

}  // namespace rift::server
