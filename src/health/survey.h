// A survey: the cluster map and the status of every member, arranged by partition. The command line
// and the simulator collect the reports, and the rest of this module judges them. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "kv/admin.h"

namespace rift::health {

// One group, as reported by its leader; if several nodes claim to lead, by the one with the highest
// term.
struct Group {
  PartitionId partition;
  std::string keyspace;
  std::string name;  // "bank/0"
  Mode mode = Mode::cp;
  std::vector<NodeId> owners;  // as specified in the cluster map
  NodeId leader;               // 0: no node reports that it leads
  bool settled = false;        // its configuration is committed, and no change is under way
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  std::map<NodeId, ReplicaStatus> replicas;  // by node, for the nodes that answered
  std::map<NodeId, PeerProgress> peers;      // as the leader sees them
  // Followers that are connected to the leader, but have lost or regained it since the question.
  // Set by FreshSurvey.
  std::vector<NodeId> flapping{};
};

using Reports = std::map<NodeId, Result<StatusReply>>;

struct Survey {
  topology::Catalog catalog;
  Reports nodes;              // all members
  std::vector<Group> groups;  // in the order of the cluster map
  // The nodes that lack writes or are flapping, each with the position of one such group. Set by
  // find_catch_ups() in replica_state.h, and by FreshSurvey.
  std::map<NodeId, std::size_t> catch_ups{};

  const NodeStatus* status(NodeId node) const;   // null: the node has not answered
  bool are_connected(NodeId a, NodeId b) const;  // each answers the pings of the other
};

Survey make_survey(topology::Catalog map, Reports reports);

// The owners to which an ap partition is moving; empty: it is not moving.
std::vector<NodeId> next_owners_of(const Survey& survey, const Group& group);

}  // namespace rift::health
