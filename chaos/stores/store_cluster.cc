#include "chaos/stores/store_cluster.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>

#include <fmt/core.h>

#include "cluster/ports.h"

namespace rift::chaos::stores {
namespace {

using std::chrono::steady_clock;

constexpr Duration look_period = std::chrono::milliseconds(200);
constexpr int pause_per_sample = 20;  // times its duration
constexpr Duration sample_pause_max = std::chrono::seconds(2);
constexpr Duration start_limit = std::chrono::seconds(120);
constexpr Duration stop_limit = std::chrono::seconds(20);  // MongoDB drains for 15 s
constexpr Duration status_timeout = std::chrono::seconds(1);
constexpr Duration slow_call_timeout = std::chrono::seconds(10);

}  // namespace

StoreCluster::StoreCluster(Options options, std::unique_ptr<live::LinkNet> links)
    : options_(std::move(options)), traffic_(options_.shell), network_(std::move(links)), clients_(options_.clock) {
  for (std::size_t i = 0; i < nodes().size(); ++i)
    nodes_[nodes()[i]].variables = {fmt::format("NODE={}", i + 1), fmt::format("NODES={}", nodes().size())};
}

Result<std::unique_ptr<StoreCluster>> StoreCluster::up(Options options) {
  auto links = TRY(live::LinkNet::create());
  auto result = std::unique_ptr<StoreCluster>(new StoreCluster(std::move(options), std::move(links)));
  TRY(result->launch());
  TRY(result->await_ready());
  result->cpu_wait_ = {};  // all processes compete for the cores while they start
  return result;
}

Result<void> StoreCluster::add_port(const std::string& name) {
  const std::vector<unsigned> ports = cluster::free_ports(nodes().size());
  if (ports.size() < nodes().size()) return rift::fail(Code::io, "too few free ports on 127.0.0.1");
  std::string all;
  for (std::size_t i = 0; i < nodes().size(); ++i) {
    const NodeId node = nodes()[i];
    live::Front front{
        .node = node,
        .target = fmt::format("127.0.0.1:{}", ports[i]),
        .callers = nodes(),
        .identify = [this, node](const live::IncomingCall& call) { return traffic_.identify(node, call); }};
    front.callers[i] = NodeId();
    const std::string address = TRY(network_.add_front(front));
    const std::string advertised = address.substr(address.rfind(':') + 1);
    nodes_.at(node).variables.push_back(fmt::format("LISTEN_{}={}", name, ports[i]));
    nodes_.at(node).variables.push_back(fmt::format("ADVERTISE_{}={}", name, advertised));
    all += (all.empty() ? "" : " ") + advertised;
  }
  for (auto& [id, node] : nodes_) node.variables.push_back(fmt::format("ALL_{}={}", name, all));
  return {};
}

std::string StoreCluster::log_of(Owner owner) const {
  return fmt::format("{}/{}{}.log", options_.logs, to_string(owner.node), owner.is_client ? ".client" : "");
}

Result<Descriptor> StoreCluster::start(Owner owner, const std::string& command) {
  const std::string dir = options_.shell.dir() + '/' + to_string(owner.node);
  for (const std::string& needed : {dir, options_.logs}) {
    std::error_code error;
    std::filesystem::create_directories(needed, error);
    if (error) return rift::fail(Code::io, fmt::format("cannot create {}: {}", needed, error.message()));
  }
  return options_.shell.start({.text = command,
                               .owner = owner,
                               .dir = dir,
                               .log = log_of(owner),
                               .variables = nodes_.at(owner.node).variables});
}

Result<void> StoreCluster::launch() {
  for (const std::string& port : options_.recipe.ports) TRY(add_port(port));
  for (const NodeId node : nodes()) {
    // The logs of an earlier run may still be there.
    for (const bool is_client : {false, true}) ::unlink(log_of({node, is_client}).c_str());
    TRY(set(node, Wish::running));
    clients_.add(node, TRY(start({.node = node, .is_client = true}, options_.recipe.client)));
  }
  return {};
}

Result<void> StoreCluster::await_ready() {
  std::string obstacle;
  bool is_set_up = false;
  const auto attempt = [&]() -> Result<bool> {
    if (!is_set_up) {
      const auto replies = TRY(ask({{nodes().front(), {.f = "setup", .timeout = slow_call_timeout}}}));
      is_set_up = replies.front().is_ok() || replies.front().response.code == Code::unsupported;
      obstacle = "setup failed: " + replies.front().response.why;
      return false;
    }
    const auto late = std::ranges::find_if(nodes_, [](const auto& node) { return !node.second.state.is_ready; });
    if (late != nodes_.end())
      obstacle = fmt::format("the status of {}: {}", to_string(late->first), late->second.status_error);
    return late == nodes_.end();
  };
  if (TRY(await(start_limit, attempt))) return {};
  return rift::fail(Code::not_ready, fmt::format("the store was not ready after {:.0f} s ({}); see {}",
                                                 to_seconds(start_limit), obstacle, options_.logs));
}

Result<void> StoreCluster::set(NodeId node, Wish wish) {
  Node& known = nodes_.at(node);
  const Wish before = std::exchange(known.wish, wish);
  if (wish == before) return {};
  known.state = {};
  if (wish == Wish::dead) {
    known.stops_by.reset();
    options_.shell.kill({node});
    return {};
  }
  if (before == Wish::dead) {
    for (const std::string& command : options_.recipe.start) TRY(start({node}, command));
  }
  options_.shell.signal({node}, wish == Wish::paused ? SIGSTOP : SIGCONT);
  return {};
}

void StoreCluster::restart(NodeId node) {
  nodes_.at(node).stops_by = steady_clock::now() + stop_limit;
  options_.shell.signal({node}, SIGTERM);
}

bool StoreCluster::is_running(NodeId node) const {
  return nodes_.at(node).wish == Wish::running && !nodes_.at(node).stops_by;
}

Result<void> StoreCluster::tend(NodeId id, Node& node) {
  if (node.stops_by && (steady_clock::now() > *node.stops_by || !options_.shell.has_processes({id}))) {
    const Wish wish = node.wish;
    TRY(set(id, Wish::dead));
    TRY(set(id, wish));
    node.stops_by.reset();
  }
  for (const Owner owner : {Owner{.node = id}, Owner{.node = id, .is_client = true}}) {
    const std::string why = options_.shell.why_exited(owner);
    if (!why.empty() && (owner.is_client || !node.stops_by))
      return rift::fail(Code::io,
                        fmt::format("{} exited unexpectedly ({}); see {}", describe(owner), why, log_of(owner)));
  }
  if (!is_running(id) || std::exchange(node.is_asked, true)) return {};
  clients_.call(id, {.f = "status", .timeout = status_timeout}, [&node](const Reply& reply) {
    node.is_asked = false;
    node.state = reply.state;
    node.status_error = reply.is_ok() ? "not ready" : reply.response.why;
  });
  return {};
}

Result<void> StoreCluster::look() {
  if (steady_clock::now() < next_look_) return {};
  next_look_ = steady_clock::now() + look_period;
  TRY(options_.shell.check_not_stopped());
  for (auto& [id, node] : nodes_) TRY(tend(id, node));
  return sample();
}

// With thousands of sockets, reading /proc would hold up the load.
Result<void> StoreCluster::sample() {
  const Instant begin = steady_clock::now();
  if (begin < next_sample_) return {};
  for (const auto& [pid, owner] : options_.shell.processes()) {
    if (!owner.is_client) cpu_wait_.observe({pid});
  }
  TRY(traffic_.sample());
  const Instant end = steady_clock::now();
  next_sample_ = end + std::min<Duration>((end - begin) * pause_per_sample, sample_pause_max);
  return {};
}

Result<void> StoreCluster::serve(Duration limit) {
  if (health_) health_ = look();
  if (health_) health_ = clients_.serve(std::min<Duration>(limit, next_look_ - steady_clock::now()));
  return health_;
}

// No callback outlives `replies`: after an error, serve() calls none.
Result<std::vector<Reply>> StoreCluster::ask(const Calls& calls) {
  std::vector<Reply> replies(calls.size());
  std::size_t open = calls.size();
  for (std::size_t i = 0; i < calls.size(); ++i) {
    clients_.call(calls[i].first, calls[i].second, [&, i](Reply reply) {
      replies[i] = std::move(reply);
      --open;
    });
  }
  while (open > 0) TRY(serve(look_period));
  return replies;
}

Result<std::vector<Reply>> StoreCluster::dumps(const std::string& level) {
  Calls calls;
  for (const NodeId node : nodes())
    calls.emplace_back(node, Call{.f = "dump", .timeout = slow_call_timeout, .level = level});
  return ask(calls);
}

Result<bool> StoreCluster::await(Duration limit, const std::function<Result<bool>()>& attempt) {
  const auto deadline = steady_clock::now() + limit;
  while (!TRY(attempt())) {
    if (steady_clock::now() > deadline) return false;
    for (const auto again = steady_clock::now() + look_period; steady_clock::now() < again;)
      TRY(serve(again - steady_clock::now()));
  }
  return true;
}

}  // namespace rift::chaos::stores
