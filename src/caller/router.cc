#include "caller/router.h"

#include <algorithm>

#include "base/rng.h"

namespace rift::caller {

void rank_owners(std::vector<NodeId>& owners, std::uint64_t preference) {
  if (preference == 0) return;
  const auto rank = [preference](NodeId node) { return Rng(preference + node.value()).next(); };
  std::sort(owners.begin(), owners.end(), [&](NodeId a, NodeId b) { return rank(a) < rank(b); });
}

NodeId Router::choose(Mode mode, PartitionId partition, const std::vector<NodeId>& nodes, Time now) const {
  if (nodes.empty()) return NodeId();
  if (mode == Mode::cp) {
    const auto known = leaders_.find(partition);
    if (known != leaders_.end() && !is_suspect(known->second, now)) return known->second;
  }
  for (const NodeId node : nodes) {
    if (!is_suspect(node, now)) return node;
  }
  return nodes.front();
}

void Router::learn(PartitionId partition, NodeId from, const Response& response) {
  if (response.code == Code::unreachable || response.code == Code::disconnected) return;
  suspects_.erase(from);
  const NodeId leader = response.receipt.leader;
  if (leader != NodeId() && response.code != Code::no_leader) {
    leaders_[partition] = leader;
  } else if (response.code == Code::no_leader || response.code == Code::not_leader ||
             response.code == Code::leadership_lost || response.code == Code::wrong_node) {
    leaders_.erase(partition);  // wrong_node: it may have left the group
  }
}

void Router::suspect(PartitionId partition, NodeId node, Time now) {
  suspects_[node] = now + suspicion;
  const auto known = leaders_.find(partition);
  if (known != leaders_.end() && known->second == node) leaders_.erase(known);
}

std::optional<NodeId> Router::leader(PartitionId partition) const {
  const auto known = leaders_.find(partition);
  if (known == leaders_.end()) return std::nullopt;
  return known->second;
}

bool Router::is_suspect(NodeId node, Time now) const {
  const auto it = suspects_.find(node);
  return it != suspects_.end() && now < it->second;
}

}  // namespace rift::caller
