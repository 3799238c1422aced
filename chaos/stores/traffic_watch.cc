#include "chaos/stores/traffic_watch.h"

#include <algorithm>

#include <fmt/core.h>

namespace rift::chaos::stores {
namespace {

constexpr std::size_t scanned_max = 100'000;

}  // namespace

std::optional<Owner> TrafficWatch::owner_of(Inode socket) {
  if (socket == 0) return std::nullopt;
  if (scanned_.contains(socket)) return scanned_.at(socket);
  if (scanned_.size() > scanned_max) scanned_.clear();
  for (const bool is_new_process : {false, true}) {
    if (is_new_process) processes_ = shell_.processes();
    for (auto process = processes_.begin(); process != processes_.end(); ++process) {
      for (const Inode inode : sockets_of(process->first)) scanned_[inode] = process->second;
      if (!scanned_.contains(socket)) continue;
      std::rotate(processes_.begin(), process, process + 1);
      return scanned_.at(socket);
    }
  }
  return std::nullopt;
}

std::optional<NodeId> TrafficWatch::identify(NodeId called, const live::IncomingCall& call) {
  const std::optional<Owner> owner = owner_of(calling_socket(call));
  if (!owner) return std::nullopt;
  if (owner->node == called) return owner->is_client ? NodeId() : called;
  const Lock lock(mutex_);
  if (!owner->is_client) proxied_.insert({owner->node, called});
  return owner->node;
}

// The other end of a proxied connection belongs to this program. So a connection is direct if its
// ends belong to two nodes, whether or not the recipe names the port.
Result<void> TrafficWatch::sample() {
  const std::vector<SocketInfo> sockets = TRY(tcp_sockets());
  std::map<Inode, Owner> owners;
  for (const auto& [pid, owner] : shell_.processes()) {
    for (const Inode inode : sockets_of(pid)) owners[inode] = owner;
  }
  std::map<std::pair<SocketEnd, SocketEnd>, Owner> ends;
  for (const SocketInfo& socket : sockets) {
    if (owners.contains(socket.inode)) ends[{socket.local, socket.peer}] = owners.at(socket.inode);
  }
  for (const auto& [pair, owner] : ends) {
    const auto other = ends.find({pair.second, pair.first});
    if (other != ends.end() && other->second.node != owner.node && bypass_.empty())
      bypass_ = fmt::format("{} (port {}) was connected directly to {} (port {})", describe(owner), pair.first.port,
                            describe(other->second), pair.second.port);
  }
  ++samples_;
  return {};
}

std::string TrafficWatch::doubt(const std::vector<NodeId>& nodes) const {
  const std::string advice = "; the recipe must dial only advertised ports";
  if (!bypass_.empty()) return "traffic went around the proxies: " + bypass_ + advice;
  const Lock lock(mutex_);
  for (const NodeId node : nodes) {
    if (nodes.size() > 1 && !proxied_.contains(node))
      return fmt::format(
          "traffic may have gone around the proxies: they saw no connection between {} and another node{}",
          to_string(node), advice);
  }
  return {};
}

}  // namespace rift::chaos::stores
