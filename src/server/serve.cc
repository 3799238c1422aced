#include "server/serve.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <future>
#include <random>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "api/api.h"
#include "base/address.h"
#include "base/memory.h"
#include "engine/engine.h"
#include "health/health_log.h"
#include "node/data_loss.h"
#include "node/node.h"
#include "reactor/reactor.h"
#include "reactor/shard_pool.h"
#include "rpc/open_files.h"
#include "server/advertise.h"
#include "server/certificate_watch.h"
#include "server/config.h"
#include "server/endpoints_file.h"
#include "server/http.h"
#include "server/port_watch.h"
#include "server/posted_request_handler.h"
#include "server/preflight.h"
#include "server/redis_listener.h"
#include "server/reply_sweeper.h"
#include "server/shifted_clock.h"
#include "transport/transport.h"
#include "wire/keys.h"
#include "wire/node_messages.h"
#include "wire/protocol.h"

namespace rift::server {
namespace {

constexpr std::chrono::seconds stop_patience{5};
// The error text of wait_until_started() says "a minute".
constexpr std::chrono::seconds ready_patience{60};
constexpr int open_files_at_rest = 47;  // measured on a node with two peers
// The node sends it to itself, to stop and start again within the process.
constexpr int reopen_signal = SIGUSR1;
constexpr int salvages_max = 3;  // of one process; a disk that needs more must be replaced

std::uint64_t random_seed() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

// Blocks the signals that stop the node, so that run() can wait for them. Call this before the
// first thread starts, because threads inherit the mask.
sigset_t block_stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, reopen_signal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  return signals;
}

int refuse_to_start(const Error& error) {
  fmt::print(stderr, "rift serve: {}\n", error.detail);
  return 1;
}

// How a node starts: at first, or again for the salvage of its store.
struct Start {
  Config config;
  int salvages = 0;  // with the one of this start
  std::vector<env::Range> only_copies{};
};

// The parts of a running node. Keep the order: each is destroyed before those that it uses.
struct Process {
  std::unique_ptr<Log> log;
  std::unique_ptr<const env::FaultBoard> faults;  // null, except in experiments
  Advertised clients, peers;                      // used by the watch's thread once it runs
  Preflight preflight;
  std::unique_ptr<CertificateWatch> certificate;
  EndpointsFile endpoints;
  access::Gate::Options gate;
  std::shared_ptr<ReplyBudget> replies = std::make_shared<ReplyBudget>();
  PortReport ports;                              // used by the shard's thread only
  std::shared_ptr<const topology::Catalog> map;  // the same, while it runs
  std::unique_ptr<reactor::ShardPool> shards;
  std::unique_ptr<reactor::Reactor> reactor;
  std::unique_ptr<ShiftedClock> shifted_clock;  // null without `faults`
  std::unique_ptr<engine::RocksEngine> engine;
  std::unique_ptr<transport::Transport> transport;
  std::unique_ptr<RedisListener> redis;  // null: off
  std::unique_ptr<node::Node> node;
  std::unique_ptr<PostedRequestHandler> request_handler;
  std::unique_ptr<api::Api> api;
  api::Api* api_of_shard = nullptr;  // the same, once the shard's thread may use it
  std::unique_ptr<Http> http;
  std::unique_ptr<PortWatch> watch;
};

// If the store has lost durable writes, the engine leaves the `amnesia` record, and the node's
// replicas recover from their peers.
Result<void> make_store(const Start& start, Process& process) {
  engine::Options::SalvageOptions salvage{.table = env::Table::state_ap,
                                          .gap_prefix = node::gap_prefix(),
                                          .reopen = {},
                                          .is_due = start.salvages > 0,
                                          .only_copies = start.only_copies};
  if (start.salvages < salvages_max) salvage.reopen = [] { ::kill(::getpid(), reopen_signal); };
  process.engine = TRY(engine::RocksEngine::create(engine::Options{
      .path = start.config.data + "/store",
      .executor = process.reactor->executor(),
      .log = *process.log,
      .data_loss =
          engine::Options::DataLossRecord{.table = env::Table::meta, .key = node::data_loss_key(), .value = Bytes("1")},
      .salvage = std::move(salvage),
      .block_cache_bytes = caches_of(start.config, usable_memory()).blocks,
      .is_read_once = [](env::Table table,
                         ByteView key) { return table == env::Table::state_cp && wire::is_cp_history_key(key); },
      .open_files_max = rpc::share_open_files(rpc::open_files_limit()).store,
      .faults = process.faults.get()}));
  return {};
}

env::Clock& clock_of(const Process& process) {
  return process.shifted_clock ? *process.shifted_clock : process.reactor->clock();
}

// Before the node, which tells it the cluster map from its start on.
Result<void> make_redis_listener(const Config& config, Process& process) {
  if (config.redis_listen.empty()) return {};
  process.redis = TRY(RedisListener::create({.node = config.node,
                                             .listen = config.redis_listen,
                                             .clock = clock_of(process),
                                             .shard = process.reactor->executor(),
                                             .seed = random_seed(),
                                             .streams = process.certificate->streams(),
                                             .gate = process.gate,
                                             .replies = process.replies,
                                             .per_address_max = config.client_connections}));
  return {};
}

std::uint64_t resident_bytes() {
  std::uint64_t all_pages = 0;
  std::uint64_t resident_pages = 0;
  std::ifstream("/proc/self/statm") >> all_pages >> resident_pages;
  return resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

// Adds what the node itself cannot know. Runs on the shard's thread.
void complete_status(const Process& process, NodeStatus& status) {
  status = with_ports(std::move(status), process.ports);
  status.counters.set(NodeCounter::corrupt_reads, process.engine->stats().corrupt_reads);
  status.counters.set(NodeCounter::protocol, wire::protocol_newest);
  status.counters.add(counters_of(*process.gate.refusals));
  status.counters.add(NodeCounter::refused_slow_reader, process.replies->refusals());
  if (process.api_of_shard != nullptr)
    status.counters.add(NodeCounter::refused_client_connections, process.api_of_shard->refused_by_address());
  const CertificateWatch::Report certificate = process.certificate->report();
  if (process.gate.is_closed) status.counters.set(NodeCounter::certificate_failures, certificate.failures);
  status.process = {.release = RIFT_VERSION,
                    .exposure = process.preflight.exposure,
                    .certificate_end = certificate.end,
                    .ca_expires_first = certificate.ca_expires_first,
                    .open_files_max = static_cast<std::uint64_t>(rpc::open_files_limit()),
                    .resident_bytes = resident_bytes(),
                    .now = clock_of(process).now().wall};
  status.process.certificate_trouble = certificate.trouble;
}

NodeId sender_of(ByteView hello) {
  const auto decoded = wire::decode_hello(hello);
  return decoded ? decoded->node : NodeId();
}

Result<void> make_node(const Config& config, Process& process) {
  process.transport = TRY(transport::Transport::create({.self = config.node,
                                                        .listen = config.peer_listen,
                                                        .executor = process.reactor->executor(),
                                                        .log = *process.log,
                                                        .tls = process.certificate->grpc(),
                                                        .sender_of = sender_of,
                                                        .per_address_max = config.client_connections}));
  // When the store fails, memory and disk differ. So `fatal` ends the process at once.
  process.node = TRY(node::Node::create(
      {.self = config.node,
       .dial = config.dial,
       .cache_bytes_max = caches_of(config, usable_memory()).records,
       .ap = config.ap,
       .slow_after = config.slow_after,
       .tests_disk = true,
       .region = config.region},
      node::Env{.clock = clock_of(process),
                .executor = process.reactor->executor(),
                .storage = *process.engine,
                .network = *process.transport,
                .log = *process.log,
                .seed = random_seed(),
                .recorder = nullptr,
                .fatal =
                    [&log = *process.log](const Error& error) {
                      LOG_ERROR(log, "node.store_failed", "{}", error.detail);
                      std::_Exit(1);
                    },
                .complete_status = [&process](NodeStatus& status) { complete_status(process, status); },
                .shards = process.shards.get(),
                .on_map =
                    [&process](auto catalog, auto older, bool has_bulk) {
                      process.map = catalog;
                      process.endpoints.on_map(catalog);
                      if (process.api_of_shard != nullptr) process.api_of_shard->on_map(catalog);
                      if (process.redis) process.redis->on_map(std::move(catalog), std::move(older), has_bulk);
                    },
                .on_publication =
                    [&process](Bytes channel, Bytes message) {
                      if (process.redis) process.redis->on_publication(std::move(channel), std::move(message));
                    }}));
  process.request_handler = std::make_unique<PostedRequestHandler>(process.reactor->executor(), *process.node);
  return {};
}

// Publishes the addresses of this node: the API tells them to those who ask, and the node to its
// peers. Without a network there is only loopback, which is of no use to peers.
void advertise(Process& process) {
  const std::string client = with_port(process.clients.address(), process.api->port());
  const std::string peer = with_port(process.peers.address(), process.transport->port());
  process.api->set_addresses(client, peer);
  if (!process.clients.has_network() || !process.peers.has_network()) return;
  process.reactor->executor().post([&process, client, peer] { process.node->advertise(client, peer); });
}

// The API gets its first map before it accepts anybody, so it never takes a user for a stranger.
std::shared_ptr<const topology::Catalog> map_of(Process& process) {
  std::promise<std::shared_ptr<const topology::Catalog>> map;
  auto coming = map.get_future();
  process.reactor->executor().post([&process, map = std::move(map)]() mutable { map.set_value(process.map); });
  return coming.get();
}

// On loopback, metrics stay readable for a collector on the same machine.
Http::Options http_options(const Config& config, const Process& process, const PostAdmin& post_admin) {
  if (is_loopback(config.http)) return {.listen = config.http, .post_admin = post_admin, .replies = process.replies};
  return {.listen = config.http,
          .post_admin = post_admin,
          .replies = process.replies,
          .streams = process.certificate->streams(),
          .gate = process.gate};
}

// The client's address may still have port 0 here: the API puts in the port that it gets.
Result<void> make_servers(const Config& config, Process& process) {
  const PostAdmin post_admin = [&process](std::function<void(Admin&)> call) {
    process.reactor->executor().post([&process, call = std::move(call)] { call(*process.node); });
  };
  process.api = TRY(api::Api::create({.listen = config.listen,
                                      .client_address = process.clients.address(),
                                      .peer_address = with_port(process.peers.address(), process.transport->port()),
                                      .front = process.request_handler.get(),
                                      .post_admin = post_admin,
                                      .log = process.log.get(),
                                      .replies = process.replies,
                                      .tls = process.certificate->grpc(),
                                      .requires_client_certificate = config.requires_client_certificate,
                                      .gate = process.gate,
                                      .catalog = map_of(process),
                                      .per_address_max = config.client_connections}));
  process.reactor->executor().post([&process, api = process.api.get()] {
    process.api_of_shard = api;
    api->on_map(process.map);
  });
  advertise(process);
  if (!config.http.empty()) process.http = TRY(Http::create(http_options(config, process, post_admin)));
  if (!process.redis) return {};
  process.redis->start({.handler = *process.node,
                        .publish = [&node = *process.node](const Bytes& channel, const Bytes& message, NodeId to) {
                          node.publish(channel, message, to);
                        }});
  return {};
}

// Waits until the node has read its store and everything in it is durable. Only the shard's thread
// may call ready(), so a task there asks, and posts itself again.
Result<void> wait_until_started(Process& process) {
  auto started = std::make_shared<std::promise<void>>();
  auto poll = std::make_shared<std::function<void()>>();
  *poll = [&process, started, weak = std::weak_ptr(poll)] {
    if (process.node->ready()) return started->set_value();
    if (const auto again = weak.lock()) process.reactor->executor().post([again] { (*again)(); });
  };
  process.reactor->executor().post([poll] { (*poll)(); });
  if (started->get_future().wait_for(ready_patience) != std::future_status::ready) {
    return fail(Code::io, "the first disk sync did not finish within a minute; check whether the disk is stalled");
  }
  return {};
}

// Tells the process that started this one where the node listens. `cluster` waits for this line.
void announce_ports(const Config& config, const Process& process) {
  const std::uint16_t peer_port = process.transport->port();
  fmt::print(
      "{{\"event\":\"listening\",\"node\":{},\"listen\":\"{}\",\"peer_listen\":\"{}\",\"http\":\"{}\","
      "\"advertise\":\"{}\",\"peer_advertise\":\"{}\",\"redis_listen\":\"{}\"}}\n",
      config.node.value(), with_port(config.listen, process.api->port()), with_port(config.peer_listen, peer_port),
      process.http ? with_port(config.http, process.http->port()) : "",
      with_port(process.clients.address(), process.api->port()), with_port(process.peers.address(), peer_port),
      process.redis ? with_port(config.redis_listen, process.redis->port()) : "");
  std::fflush(stdout);
}

// Returns true if the port has another address. If none can be chosen, logs this once.
bool follow_address(Advertised& port, const std::vector<HostAddress>& hosts, Log& log) {
  const std::string known_trouble = port.trouble();
  const bool is_other = port.follow(hosts);
  if (!port.trouble().empty() && port.trouble() != known_trouble)
    LOG_WARN(log, "server.advertise", "{}; meanwhile the node keeps advertising {}", port.trouble(), port.address());
  return is_other;
}

// Runs on the thread of the watch: the addresses of this machine may change at any time.
void follow_addresses(Process& process) {
  const auto hosts = host_addresses();
  const bool is_other_for_clients = follow_address(process.clients, hosts, *process.log);
  if (!follow_address(process.peers, hosts, *process.log) && !is_other_for_clients) return;
  LOG_INFO(*process.log, "server.advertise",
           "this machine's address has changed: advertising {} to clients and {} to peers", process.clients.address(),
           process.peers.address());
  advertise(process);
}

// Reading the status also makes the node test its disk.
void log_health(Process& process, const std::shared_ptr<health::HealthLog>& faults) {
  process.reactor->executor().post([&process, faults] {
    process.node->catalog([faults](Result<topology::Catalog> map) {
      if (map) faults->observe(std::move(*map));
    });
    faults->note(process.node->brief_status(), process.reactor->clock().now().steady, *process.log);
  });
}

// From now on, a node whose own ports do not answer reports itself as not ready.
void watch_ports(const Config& config, Process& process) {
  process.watch = std::make_unique<PortWatch>(PortWatch::Options{
      .log = *process.log,
      .ports = {{.setting = "node.listen",
                 .address = with_port(config.listen, process.api->port()),
                 .all_threads_answer = std::bind_front(&api::Api::all_threads_answer, process.api.get())},
                {.setting = "node.peer_listen", .address = with_port(config.peer_listen, process.transport->port())}},
      .refused = [api = process.api.get()] { return api->refused_connections(); },
      .on_change =
          [&process](const PortReport& ports) {
            process.reactor->executor().post([&process, ports] { process.ports = ports; });
          },
      .before_each =
          [&config, &process, faults = std::make_shared<health::HealthLog>()] {
            log_health(process, faults);
            follow_addresses(process);
            process.certificate->look(process.reactor->clock().now().wall);
            process.endpoints.update(config);
          },
      .has_tls = config.tls.is_set()});
}

// The node comes to rest before the connections close, so that open requests still get an answer.
void stop(Process& process) {
  process.watch.reset();
  process.api->set_ready(false);
  auto stopped = std::make_shared<std::promise<void>>();
  process.reactor->executor().post([&process, stopped] { process.node->stop([stopped] { stopped->set_value(); }); });
  if (stopped->get_future().wait_for(stop_patience) != std::future_status::ready) {
    LOG_WARN(*process.log, "server.unclean_stop", "the node did not shut down cleanly within {} s",
             stop_patience.count());
  }
  if (process.redis) process.redis->stop();
  process.api->shutdown();
  process.transport->stop();
  process.reactor->stop();
  process.reactor->join();
  process.http.reset();  // after the shard, which still sends answers for /status
}

void log_environment(const Config::Environment& environment, Log& log) {
  if (!environment.taken.empty())
    LOG_INFO(log, "server.environment", "settings from the environment: {}", fmt::join(environment.taken, " "));
  if (!environment.ignored.empty())
    LOG_INFO(log, "server.environment", "ignored variables that are not node settings: {}",
             fmt::join(environment.ignored, " "));
}

void log_memory(const Config& config, Log& log) {
  const std::uint64_t usable = usable_memory();
  if (config.memory >= usable) {
    LOG_WARN(log, "server.memory", "{}", describe_caches(config, usable));
  } else {
    LOG_INFO(log, "server.memory", "{}", describe_caches(config, usable));
  }
}

Result<Advertised> choose_address(Advertised::Port port, Log& log) {
  auto chosen = TRY(Advertised::choose(port, host_addresses()));
  if (port.advertise.empty() && chosen.address() != port.listen)
    LOG_INFO(log, "server.advertise", "{} is {}: advertising {}", port.setting, port.listen, chosen.address());
  return chosen;
}

void log_open_files(Log& log) {
  const int limit = rpc::open_files_limit();
  if (limit < rpc::open_files_min) {
    LOG_WARN(log, "server.open_files",
             "the open file limit is {}, but a node needs {}: a burst of connections can leave the store without file "
             "descriptors and crash the node; raise the limit (ulimit -n, or LimitNOFILE= in the systemd unit)",
             limit, rpc::open_files_min);
    return;
  }
  LOG_INFO(log, "server.open_files", "the open file limit is {}, enough for about {} client connections", limit,
           rpc::share_open_files(limit).clients_end - open_files_at_rest);
}

Result<void> decide_access(const Config& config, Process& process) {
  process.preflight = TRY(check_before_start(config));
  process.certificate = TRY(CertificateWatch::create(config, *process.log, process.preflight.tls));
  process.gate = {.is_closed = config.tls.is_set(), .requests_per_second_max = config.client_rate};
  if (process.preflight.exposure != Exposure::insecure) return {};
  LOG_WARN(*process.log, "server.insecure",
           "TLS and authentication are off: anyone who can reach {} can read and delete all data{}",
           fmt::join(exposed_listeners(config), " or "),
           process.preflight.is_inherited
               ? ". The node started only because its data directory comes from a release without TLS. Set node.tls to "
                 "secure it, or node.insecure = true to accept the risk"
               : "");
  return {};
}

// For experiments: lets the fault board disturb the wall clock, and later the store.
Result<void> accept_faults(const Config& config, Process& process) {
  if (config.faults.empty()) return {};
  process.faults = TRY(env::FaultBoard::open(config.faults));
  process.shifted_clock = std::make_unique<ShiftedClock>(process.reactor->clock(), *process.faults);
  LOG_WARN(*process.log, "server.faults",
           "clock and disk fault injection is enabled through {}; use it for experiments only", config.faults);
  return {};
}

// A node that starts again keeps the ports that the kernel has chosen for it.
Config with_same_ports(Config config, const Process& process) {
  config.listen = with_port(config.listen, process.api->port());
  config.peer_listen = with_port(config.peer_listen, process.transport->port());
  if (process.http) config.http = with_port(config.http, process.http->port());
  if (process.redis) config.redis_listen = with_port(config.redis_listen, process.redis->port());
  return config;
}

// Runs the node until it stops. Returns how it must start again, if it must.
Result<std::optional<Start>> run(const Start& start, const sigset_t& signals) {
  const Config& config = start.config;
  Process process;
  process.log = TRY(make_process_log(config.log_level, to_string(config.node), config.log_path));
  log_environment(config.environment, *process.log);
  log_memory(config, *process.log);
  log_open_files(*process.log);
  TRY(decide_access(config, process));
  process.clients = TRY(
      choose_address({.setting = "node.listen", .listen = config.listen, .advertise = config.advertise}, *process.log));
  process.peers = TRY(choose_address(
      {.setting = "node.peer_listen", .listen = config.peer_listen, .advertise = config.peer_advertise}, *process.log));
  process.shards = TRY(reactor::ShardPool::create(shards_of(config, std::thread::hardware_concurrency())));
  process.reactor = TRY(reactor::Reactor::create("rift-shard-0"));
  TRY(accept_faults(config, process));
  TRY(make_store(start, process));
  // A node must start on a full disk too, so that its users can delete something.
  if (const auto marked = mark_data_folder(config, process.preflight); !marked)
    LOG_WARN(*process.log, "server.format", "{}", marked.error().detail);
  TRY(make_redis_listener(config, process));
  TRY(make_node(config, process));
  TRY(process.reactor->start());
  auto ready = wait_until_started(process);  // before that, the node has no replicas to ask
  if (ready) ready = make_servers(config, process);
  if (!ready) {  // ~Api() shuts the API down, if there is one
    process.transport->stop();
    process.reactor->stop();
    process.reactor->join();
    return Failed(ready.error());
  }
  const ReplySweeper sweeper(*process.replies);
  process.api->set_ready(true);
  announce_ports(config, process);
  watch_ports(config, process);
  int signal = 0;
  sigwait(&signals, &signal);
  LOG_INFO(*process.log, "server.stopping", "signal={}", signal);
  Start again{.config = with_same_ports(config, process), .salvages = start.salvages + 1};
  stop(process);
  process.endpoints.update(config);
  if (signal != reopen_signal) return std::optional<Start>();
  if (process.map) again.only_copies = node::only_copies(*process.map, config.node);
  return std::optional(std::move(again));
}

// With poll, each of our polling threads wakes only for its own connections. With gRPC's default,
// one epoll set for all, any thread may wake and must pass the event on. To compare, set
// GRPC_POLL_STRATEGY=epoll1 and run `rift bench --clients`.
void choose_grpc_polling() { ::setenv("GRPC_POLL_STRATEGY", "poll", /*overwrite=*/0); }

// gRPC 1.51 has no setting for the lowest version of TLS. But this list is only for TLS 1.2, and
// its one cipher needs a pre-shared key, which no node has. So only TLS 1.3 succeeds.
void refuse_tls_1_2() { ::setenv("GRPC_SSL_CIPHER_SUITES", "PSK-AES256-GCM-SHA384", /*overwrite=*/1); }

}  // namespace

int serve(const ServeOptions& options) {
  const sigset_t signals = block_stop_signals();
  choose_grpc_polling();  // before gRPC and the first thread start
  refuse_tls_1_2();
  refuse_resumed_sessions();
  rpc::raise_open_files_limit();
  const auto config =
      load_config({.path = options.config_path, .overrides = options.overrides, .environment = rift_environment()});
  if (!config) return refuse_to_start(config.error());
  for (std::optional<Start> next = Start{.config = *config}; next;) {
    auto ran = run(*next, signals);
    if (!ran) return refuse_to_start(ran.error());
    next = std::move(*ran);
  }
  return 0;
}

}  // namespace rift::server
