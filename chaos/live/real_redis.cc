#include "chaos/live/real_redis.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <thread>

#include <fmt/core.h>

#include "base/address.h"
#include "cluster/ports.h"

namespace rift::chaos::live {
namespace {

constexpr Duration down_after = std::chrono::seconds(1);
constexpr auto start_limit = std::chrono::seconds(20);
constexpr auto look_again = std::chrono::milliseconds(20);

// ROLE answers "master", offset, replicas; or "slave", host, port, state, offset.
bool is_primary(const RedisReply& role) { return role.items.size() == 3 && role.items[0].text == "master"; }
bool is_connected(const RedisReply& role) { return role.items.size() == 5 && role.items[3].text == "connected"; }
std::int64_t offset_in(const RedisReply& role) { return is_primary(role) ? role.items[1].number : 0; }

Result<std::map<std::string, std::string>> read_copy(RedisCalls& calls, const std::string& address) {
  std::map<std::string, std::string> copy;
  const RedisReply keys = TRY(calls.ask(address, {"KEYS", "*"}));
  if (keys.items.empty()) return copy;
  RedisCommand read{"MGET"};
  for (const RedisReply& key : keys.items) read.push_back(key.text);
  const RedisReply values = TRY(calls.ask(address, std::move(read)));
  for (std::size_t i = 0; i < values.items.size(); ++i) {
    if (values.items[i].kind == RedisReply::Kind::text) copy.emplace(keys.items[i].text, values.items[i].text);
  }
  return copy;
}

}  // namespace

std::optional<std::string> find_redis_server() {
  const char* path = std::getenv("PATH");
  for (const char* name : {"redis-server", "redis-check-rdb"}) {
    std::istringstream folders(path == nullptr ? "" : path);
    for (std::string folder; std::getline(folders, folder, ':');) {
      const std::string program = folder + '/' + name;
      if (folder.starts_with('/') && ::access(program.c_str(), X_OK) == 0) return program;
    }
  }
  return std::nullopt;
}

Result<std::unique_ptr<RealRedis>> RealRedis::start(const Options& options, Network& network) {
  auto redis = std::unique_ptr<RealRedis>(new RealRedis(network, TRY(RedisCalls::create())));
  redis->dir_ = options.dir;
  redis->terms_.push_back({.primary = options.primary});
  TRY(redis->launch(options));
  TRY(redis->add_proxies());
  redis->servers_.at(options.primary).follows = options.primary;
  for (const NodeId node : options.nodes) {
    // A replica answers with an error while it loads its first copy.
    TRY(redis->await(node, [&] {
      return redis->follow_primary(Time()) && (node == options.primary || redis->servers_.at(node).is_in_step);
    }));
  }
  return redis;
}

Result<void> RealRedis::launch(const Options& options) {
  // The program looks at the name by which it is called.
  const std::string program = dir_ + "/redis-server";
  std::error_code error;
  std::filesystem::create_directories(dir_, error);
  if (!error) std::filesystem::create_symlink(options.program, program, error);
  if (error) return rift::fail(Code::io, fmt::format("cannot create {}: {}", program, error.message()));
  std::vector<unsigned> ports = cluster::free_ports(options.nodes.size());
  if (ports.size() < options.nodes.size()) return rift::fail(Code::io, "too few free ports on 127.0.0.1");
  for (const NodeId node : options.nodes) {
    const std::string port = std::to_string(ports.back()), log = fmt::format("{}/{}.log", dir_, to_string(node));
    ports.pop_back();
    const std::pair<const char*, std::string> settings[] = {{"--bind", "127.0.0.1"},
                                                            {"--port", port},
                                                            {"--dir", dir_},
                                                            {"--dbfilename", to_string(node) + ".rdb"},
                                                            {"--save", ""},
                                                            {"--logfile", log},
                                                            {"--repl-diskless-sync-delay", "0"}};
    cluster::Child::Options child{.command = {program}, .stderr_path = log};
    for (const auto& [name, value] : settings) child.command.insert(child.command.end(), {name, value});
    servers_.emplace(node, Server{.process = TRY(cluster::Child::start(child)), .address = "127.0.0.1:" + port});
  }
  for (const NodeId node : options.nodes) {
    // Another program may have taken the port meanwhile, and must get no orders.
    TRY(await(node, [&] {
      const Server& server = servers_.at(node);
      const auto info = calls_->ask(server.address, {"INFO", "server"});
      return info && info->text.find(fmt::format("process_id:{}\r", server.process.pid())) != std::string::npos;
    }));
  }
  return {};
}

Result<void> RealRedis::await(NodeId node, const std::function<bool()>& is_ready) {
  const auto deadline = std::chrono::steady_clock::now() + start_limit;
  while (!is_ready()) {
    if (!servers_.at(node).process.is_running() || std::chrono::steady_clock::now() > deadline)
      return rift::fail(Code::not_ready,
                        fmt::format("the Redis server for {0} did not start: see {1}/{0}.log", to_string(node), dir_));
    std::this_thread::sleep_for(look_again);
  }
  return {};
}

// Clients reach the primary by the link to their own node, and from there by that node's link.
Result<void> RealRedis::add_proxies() {
  for (auto& [from, server] : servers_) {
    for (const auto& [to, other] : servers_) {
      server.to_servers[to] = other.address;
      if (from != to) server.to_servers[to] = TRY(network_.add_beside({from, to}, other.address));
      server.from_clients[to] = TRY(network_.add_beside({NodeId(), from}, server.to_servers[to]));
    }
  }
  return {};
}

bool RealRedis::reaches(NodeId a, NodeId b) const {
  const auto is_between = [&](LinkId link) { return link == LinkId{a, b} || link == LinkId{b, a}; };
  return std::ranges::none_of(network_.cuts(),
                              [&](const Cut& cut) { return std::ranges::any_of(cut.links, is_between); });
}

bool RealRedis::reaches_majority(NodeId node) const {
  const auto reached = std::ranges::count_if(servers_, [&](const auto& other) { return reaches(node, other.first); });
  return static_cast<std::size_t>(reached) * 2 > servers_.size();
}

void RealRedis::watch(Time now) {
  if (!trouble_.empty()) return;
  out_of_reach_since_ = reaches_majority(primary()) ? std::nullopt : std::optional(out_of_reach_since_.value_or(now));
  if (out_of_reach_since_ && now - *out_of_reach_since_ >= down_after) {
    if (const auto done = fail_over(now); !done) trouble_ = done.error().detail;
  }
  // A server that loads a copy may refuse. The next call tries again.
  (void)follow_primary(now);
}

Result<void> RealRedis::fail_over(Time now) {
  std::optional<std::pair<std::int64_t, NodeId>> best;
  for (const auto& [node, server] : servers_) {
    if (!server.is_in_step || !reaches_majority(node)) continue;
    const RedisReply info = TRY(calls_->ask(server.address, {"INFO", "replication"}));
    constexpr std::string_view field = "slave_repl_offset:";  // ROLE tells none without a link
    const std::size_t at = info.text.find(field);
    if (at == std::string::npos) continue;
    const std::int64_t offset = std::strtoll(info.text.c_str() + at + field.size(), nullptr, 10);
    if (!best || offset > best->first) best = {offset, node};
  }
  if (!best) return {};
  Server& promoted = servers_.at(best->second);
  TRY(calls_->ask(promoted.address, {"REPLICAOF", "NO", "ONE"}));
  terms_.back().inherited = offset_in(TRY(calls_->ask(promoted.address, {"ROLE"})));
  failovers_.push_back(fmt::format("at {:.1f} s the failover made {} the primary in place of {}",
                                   to_seconds(now.time_since_epoch()), to_string(best->second), to_string(primary())));
  terms_.push_back({.primary = best->second});
  promoted.follows = primary();
  for (auto& [node, server] : servers_) server.is_in_step = false;
  out_of_reach_since_.reset();
  return {};
}

Result<void> RealRedis::follow_primary(Time now) {
  for (auto& [node, server] : servers_) {
    if (node == primary() || server.is_in_step || !reaches(node, primary())) continue;
    if (server.follows != primary()) {
      const std::uint16_t port = TRY(parse_address(server.to_servers.at(primary()))).port;
      TRY(calls_->ask(server.address, {"REPLICAOF", "127.0.0.1", std::to_string(port)}));
      if (std::exchange(server.follows, primary()) == node)
        failovers_.push_back(fmt::format("at {:.1f} s {} became a replica and dropped its own writes",
                                         to_seconds(now.time_since_epoch()), to_string(node)));
    }
    server.is_in_step = is_connected(TRY(calls_->ask(server.address, {"ROLE"})));
  }
  return {};
}

void RealRedis::note_write(NodeId server, const RedisReply& role, check::LedgerRow write) {
  const auto term =
      std::find_if(terms_.rbegin(), terms_.rend(), [&](const Term& one) { return one.primary == server; });
  if (term != terms_.rend() && is_primary(role)) term->writes.emplace_back(offset_in(role), std::move(write));
}

Result<experiment::RedisState> RealRedis::state() {
  if (!trouble_.empty()) return rift::fail(Code::io, trouble_);
  experiment::RedisState state{.failovers = failovers_};
  for (const auto& [node, server] : servers_) {
    auto copy = TRY(read_copy(*calls_, server.address));
    state.copies.insert(node == primary() ? state.copies.begin() : state.copies.end(), std::move(copy));
  }
  for (const Term& term : terms_) {
    for (const auto& [offset, write] : term.writes) {
      if (term.inherited && offset >= *term.inherited) state.lost.push_back(write);
    }
  }
  return state;
}

}  // namespace rift::chaos::live
