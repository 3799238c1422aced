#include "cluster/plan.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/limits.h"
#include "base/memory.h"
#include "cluster/ownership.h"
#include "cluster/ports.h"

namespace rift::cluster {
namespace {

using nlohmann::json;

std::string loopback(unsigned port) { return fmt::format("127.0.0.1:{}", port); }

// Strings in TOML and JSON have the same escapes.
std::string json_string(const std::string& text) {
  return json(text).dump(-1, ' ', false, json::error_handler_t::replace);
}

// node.toml and the JSON that `rift` prints contain the path. If it is not UTF-8, they would name
// another one.
Result<void> check_folder(const std::string& dir) {
  if (json::parse(json_string(dir)) == json(dir)) return {};
  return rift::fail(Code::invalid,
                    fmt::format("the path of a local cluster must be UTF-8, but {} is not", json_string(dir)));
}

constexpr std::size_t name_max = 64;

// Does not use isalnum(), which depends on the locale.
bool is_name_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

json to_json(const NodePlan& node) {
  json dial = json::object();
  for (const auto& [peer, address] : node.dial) dial[to_string(peer)] = address;
  json value = {{"node", node.node.value()},
                {"listen", node.listen},
                {"peer_listen", node.peer_listen},
                {"http", node.http},
                {"redis", node.redis},
                {"client_proxy", node.client_proxy},
                {"dial", dial},
                {"pid", node.pid}};
  if (!node.region.empty()) value["region"] = node.region;
  return value;
}

NodePlan node_from_json(const json& value) {
  NodePlan node{.node = NodeId(value.at("node").get<std::uint32_t>()),
                .listen = value.at("listen").get<std::string>(),
                .peer_listen = value.at("peer_listen").get<std::string>(),
                .http = value.at("http").get<std::string>(),
                .client_proxy = value.at("client_proxy").get<std::string>(),
                .dial = {},
                .pid = value.at("pid").get<int>(),
                .redis = value.value("redis", ""),
                .region = value.value("region", "")};
  for (const auto& [name, address] : value.at("dial").items()) {
    const auto number = static_cast<std::uint32_t>(std::strtoul(name.c_str() + 1, nullptr, 10));
    node.dial[NodeId(number)] = address.get<std::string>();
  }
  return node;
}

}  // namespace

const NodePlan* Plan::find(NodeId node) const {
  const auto found = std::find_if(nodes.begin(), nodes.end(), [node](const NodePlan& n) { return n.node == node; });
  return found == nodes.end() ? nullptr : &*found;
}

Result<void> check_name(const std::string& name) {
  if (!name.empty() && name.size() <= name_max && name.front() != '.' &&
      std::all_of(name.begin(), name.end(), is_name_letter)) {
    return {};
  }
  return rift::fail(Code::invalid, fmt::format("{} is not a valid cluster name: use 1 to {} letters (a-z, A-Z), "
                                               "digits, '.', '_' or '-', and do not start with '.'",
                                               json_string(name), name_max));
}

Result<Plan> make_plan(std::string name, std::string dir, std::uint32_t nodes) {
  if (nodes == 0 || nodes > limits::members_max) {
    return rift::fail(Code::invalid,
                      fmt::format("a cluster must have 1 to {} nodes, not {}", limits::members_max, nodes));
  }
  TRY(check_name(name));
  TRY(check_folder(dir));
  const auto ports = free_ports(std::size_t{nodes} * 4);
  if (ports.size() < std::size_t{nodes} * 4) return rift::fail(Code::io, "too few free ports on 127.0.0.1");
  Plan plan{.name = std::move(name), .dir = std::move(dir), .nodes = {}};
  for (std::uint32_t i = 0; i < nodes; ++i) {
    plan.nodes.push_back({.node = NodeId(i + 1),
                          .listen = loopback(ports[i]),
                          .peer_listen = loopback(ports[nodes + i]),
                          .http = loopback(ports[2 * nodes + i]),
                          .client_proxy = {},
                          .dial = {},
                          .redis = loopback(ports[3 * nodes + i])});
  }
  return plan;
}

std::string node_folder(const Plan& plan, NodeId node) { return plan.dir + "/" + to_string(node); }

std::string faults_path(const Plan& plan, NodeId node) { return node_folder(plan, node) + "/faults"; }

std::string config_text(const Plan& plan, const NodePlan& node, const NodeSettings& settings) {
  std::string text =
      fmt::format("[node]\nid = {}\ndata = {}\nlisten = {}\npeer_listen = {}\nhttp = {}\nlog_level = {}\n",
                  node.node.value(), json_string(node_folder(plan, node.node) + "/data"), json_string(node.listen),
                  json_string(node.peer_listen), json_string(node.http), json_string(settings.log_level));
  text += fmt::format("memory = \"{}MiB\"\n", default_cache_memory(usable_memory(), plan.nodes.size()) / limits::mebi);
  if (!node.redis.empty()) text += fmt::format("redis_listen = {}\n", json_string(node.redis));
  if (!node.region.empty()) text += fmt::format("region = {}\n", json_string(node.region));
  if (settings.has_faults) text += fmt::format("faults = {}\n", json_string(faults_path(plan, node.node)));
  if (node.dial.empty()) return text;
  text += "\n[dial]\n";
  for (const auto& [peer, address] : node.dial) text += fmt::format("{} = {}\n", to_string(peer), json_string(address));
  return text;
}

Result<void> write_plan(const Plan& plan, const std::string& files) {
  json document = {{"schema", "rift.cluster/1"}, {"name", plan.name}, {"supervisor_pid", plan.supervisor_pid}};
  document["nodes"] = json::array();
  for (const NodePlan& node : plan.nodes) document["nodes"].push_back(to_json(node));
  for (const auto& [ends, time] : plan.round_trips)
    document["round_trips"].push_back(
        {{"between", json::array({ends.first, ends.second})}, {"ms", to_milliseconds(time)}});
  const std::string path = (files.empty() ? plan.dir : files) + "/cluster.json";
  const std::string fresh = path + ".new";
  {
    std::ofstream file(fresh, std::ios::trunc);
    file << document.dump(2) << '\n';
    if (!file.flush()) return rift::fail(Code::io, fmt::format("cannot write {}/cluster.json.new", plan.dir));
  }
  std::error_code error;
  std::filesystem::rename(fresh, path, error);
  if (error) return rift::fail(Code::io, fmt::format("cannot write {}/cluster.json: {}", plan.dir, error.message()));
  return {};
}

Result<Plan> read_plan(const std::string& dir) {
  TRY(check_folder(dir));
  const std::string path = dir + "/cluster.json";
  std::ifstream file(path);
  if (!file) {
    const auto foreign = errno == EACCES ? why_foreign(dir) : std::nullopt;
    return rift::fail(Code::invalid, foreign.value_or(fmt::format("there is no local cluster in {}", dir)));
  }
  std::ostringstream text;
  text << file.rdbuf();
  try {
    const json document = json::parse(text.str());
    Plan plan{.name = document.at("name").get<std::string>(),
              .dir = dir,
              .supervisor_pid = document.at("supervisor_pid").get<int>(),
              .nodes = {}};
    for (const json& node : document.at("nodes")) plan.nodes.push_back(node_from_json(node));
    for (const json& trip : document.value("round_trips", json::array())) {
      const std::chrono::duration<double, std::milli> time(trip.at("ms").get<double>());
      if (time < Duration::zero() || time > limits::round_trip_max)
        return rift::fail(Code::invalid, path + " is corrupt: a round trip is out of range");
      plan.round_trips[trip.at("between").get<std::pair<std::string, std::string>>()] =
          std::chrono::round<Duration>(time);
    }
    return plan;
  } catch (const json::exception& error) {
    return rift::fail(Code::invalid, fmt::format("{} is corrupt: {}", path, error.what()));
  }
}

std::string default_folder(const std::string& name) {
  const char* state = std::getenv("XDG_STATE_HOME");
  const char* home = std::getenv("HOME");
  const std::string base = state != nullptr && *state != '\0' ? state
                           : home != nullptr                  ? std::string(home) + "/.local/state"
                                                              : "/tmp";
  return base + "/rift/" + name;
}

std::string control_path(const std::string& dir) { return dir + "/control.sock"; }
std::string supervisor_log(const std::string& dir) { return dir + "/supervisor.log"; }

}  // namespace rift::cluster
