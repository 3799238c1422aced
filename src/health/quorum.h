// The rule for stopping a node: without it, each of its partitions keeps a quorum of replicas that
// are caught up (replica_state.h) and connected to each other. If a default level is regional, so
// does the node's region. No request at a default level may fail because of the stop.
#pragma once

#include "health/replica_state.h"

namespace rift::health {

// The sets of replicas in each of which the group needs a majority. The first is the current one.
// While the partition moves, the second is its goal.
std::vector<std::vector<NodeId>> replica_sets(const Survey& survey, const Group& group);
bool is_in_replica_set(const Survey& survey, const Group& group, NodeId node);

// Those of `replicas` on which a quorum can rely.
std::vector<NodeId> reliable_among(const Survey& survey, const Group& group, std::vector<NodeId> replicas);
// cp: the leader is changing the voters, so the survey does not show which quorums decide.
bool is_changing_voters(const Group& group);

// A partition that stands in the way.
struct Obstacle {
  std::string keyspace;
  std::string partition;  // "bank/0"
  std::string why;
  bool is_lasting = false;  // waiting cannot help
};

// Empty if the node may stop. Copies the survey, to add the catch-ups that the stop would start.
std::vector<Obstacle> obstacles_to_stop(Survey survey, NodeId node);
// The partitions in which the node itself has not caught up. Leaves out cp groups with too few
// available voters for a leader, so that a node can pass while another one is down.
std::vector<Obstacle> obstacles_to_count(const Survey& survey, NodeId node);

}  // namespace rift::health
