#include "health/survey.h"

#include "base/node_list.h"
#include "health/replica_state.h"

namespace rift::health {
namespace {

void add_report(Group& group, NodeId node, const ReplicaStatus& replica) {
  group.replicas[node] = replica;
  const bool leads = replica.role == ReplicaRole::leader;
  const auto known = group.replicas.find(group.leader);
  if (!leads || (known != group.replicas.end() && known->second.term > replica.term)) return;
  group.leader = node;
  group.settled = replica.settled;
  group.voters = replica.voters;
  group.learners = replica.learners;
  group.peers.clear();
  for (const PeerProgress& peer : replica.peers) group.peers[peer.node] = peer;
}

}  // namespace

const NodeStatus* Survey::status(NodeId node) const {
  const auto reply = nodes.find(node);
  return reply != nodes.end() && reply->second ? &reply->second->status : nullptr;
}

bool Survey::are_connected(NodeId a, NodeId b) const {
  const NodeStatus* of_a = status(a);
  const NodeStatus* of_b = status(b);
  return of_a != nullptr && of_b != nullptr && (a == b || (holds(of_a->reachable, b) && holds(of_b->reachable, a)));
}

Survey make_survey(topology::Catalog map, Reports reports) {
  Survey survey{.catalog = std::move(map), .nodes = std::move(reports), .groups = {}};
  std::map<PartitionId, std::size_t> positions;  // in survey.groups
  for (const auto& [name, keyspace] : survey.catalog.keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      positions[partition.id] = survey.groups.size();
      Group& group = survey.groups.emplace_back();
      group.partition = partition.id;
      group.keyspace = name;
      group.name = topology::partition_name(keyspace, partition);
      group.mode = keyspace.mode;
      group.owners = partition.owners;
    }
  }
  for (const auto& [node, reply] : survey.nodes) {
    if (!reply) continue;
    for (const ReplicaStatus& replica : reply->status.replicas) {
      const auto position = positions.find(replica.partition);
      if (position != positions.end()) add_report(survey.groups[position->second], node, replica);
    }
  }
  find_catch_ups(survey);
  return survey;
}

std::vector<NodeId> next_owners_of(const Survey& survey, const Group& group) {
  const topology::Partition* partition = survey.catalog.partition(group.partition);
  return partition == nullptr ? std::vector<NodeId>() : partition->next_owners;
}

}  // namespace rift::health
