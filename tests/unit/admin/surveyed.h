// A cluster as a survey of its nodes shows it, for the tests of plan_loss() and
// check_replacement().
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "admin/members.h"
#include "tests/kit/node_ids.h"

namespace rift::admin::test {

constexpr PartitionId bank{2};

struct Hold {
  std::uint32_t node = 0;
  std::uint64_t last_term = 0;
  std::uint64_t last = 0;
  ReplicaRole role = ReplicaRole::candidate;
  std::uint64_t refounded = 0;
  std::uint64_t superseded = 0;
  std::uint64_t awaits_successor = 0;
  std::uint64_t awaited_after_loss = 0;
};

// A cluster in which only the nodes of `answer` answer. The keyspace `bank` is on all nodes, and
// all of them vote in it, unless a test says otherwise.
struct Cluster {
  explicit Cluster(const std::vector<NodeId>& answer, std::vector<NodeId> all = {n1, n2, n3})
      : members(std::move(all)), voters(members) {
    for (const NodeId node : members) {
      survey.catalog.members[node] = {.node = node, .client_address = "c", .peer_address = "p", .disk = {}};
      const bool answers = std::find(answer.begin(), answer.end(), node) != answer.end();
      survey.nodes.emplace(node, answers ? Result<StatusReply>(StatusReply{})
                                         : Result<StatusReply>(rift::fail(Code::unreachable, "gone")));
    }
    survey.catalog.epoch = MapEpoch(9);
    topology::Keyspace keyspace{.id = KeyspaceId(1), .name = "bank", .partitions = {}};
    keyspace.partitions.push_back({.id = bank, .owners = members});
    survey.catalog.keyspaces["bank"] = keyspace;
    Group group;
    group.partition = bank;
    group.keyspace = "bank";
    group.name = "bank/0";
    group.owners = members;
    survey.groups.push_back(group);
  }
  void holds(const Hold& hold, bool settled = true) {
    ReplicaStatus status;
    status.partition = bank;
    status.role = hold.role;
    status.voters = voters;
    status.settled = settled;
    status.last = LogIndex(hold.last);
    status.counters = {{Counter::last_term, hold.last_term},
                       {Counter::refounded, hold.refounded},
                       {Counter::superseded, hold.superseded}};
    if (hold.awaits_successor > 0) status.counters.set(Counter::awaits_successor, hold.awaits_successor);
    status.counters.set(Counter::awaited_after_loss, hold.awaited_after_loss);
    survey.groups.front().replicas[NodeId(hold.node)] = status;
  }
  // The node answers, and has heard of the newest map.
  void follows_the_map(NodeId node) {
    StatusReply reply;
    reply.status.ready = true;
    reply.status.epoch = survey.catalog.epoch;
    survey.nodes.at(node) = reply;
  }
  topology::Partition& partition() { return survey.catalog.keyspaces.at("bank").partitions.front(); }
  void own(const std::vector<NodeId>& owners) {
    partition().owners = owners;
    survey.groups.front().owners = owners;
  }
  std::vector<NodeId> members;
  std::vector<NodeId> voters;  // as the replicas report that are added next
  Survey survey;
};

}  // namespace rift::admin::test
