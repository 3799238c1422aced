// The reports of a healthy cluster with the keyspace `bank` on all nodes. A test spoils some.
#pragma once

#include "health/survey.h"
#include "tests/kit/node_ids.h"

namespace rift::health {

struct Reported {
  explicit Reported(Mode mode, const std::vector<NodeId>& all = {n1, n2, n3}) {
    topology::Keyspace& bank = map.keyspaces["bank"];
    bank.name = "bank";
    bank.mode = mode;
    bank.copies = static_cast<std::uint32_t>(all.size());
    bank.partitions.push_back({.id = PartitionId(2), .owners = all});
    for (const NodeId node : all) {
      map.members[node].node = node;
      NodeStatus& it = reports.emplace(node, StatusReply()).first->second->status;
      it.identity.node = node;
      it.ready = true;
      it.epoch = map.epoch;
      it.reachable = all;
      it.sync = SyncStatus();
      for (const NodeId other : all) {
        if (other != node) it.links.push_back({.peer = other, .is_heard = true});
      }
      ReplicaStatus& own = it.replicas.emplace_back();
      own.partition = PartitionId(2);
      own.name = "bank/0";
      own.mode = mode;
      own.role = ReplicaRole::owner;
      if (mode == Mode::ap) continue;
      own.role = node == n1 ? ReplicaRole::leader : ReplicaRole::follower;
      own.leader = n1;
      own.commit = LogIndex(100);
      own.voters = all;
      own.settled = true;
      if (node != n1) replica(n1).peers.push_back({.node = node, .match = LogIndex(100), .lives = true, .lag = Lag()});
    }
  }

  topology::Keyspace& keyspace() { return map.keyspaces.at("bank"); }
  NodeStatus& status(NodeId node) { return reports.at(node)->status; }
  ReplicaStatus& replica(NodeId node) { return status(node).replicas.front(); }
  PeerProgress& progress(NodeId node) { return *std::ranges::find(replica(n1).peers, node, &PeerProgress::node); }
  Survey survey() const { return make_survey(map, reports); }

  // One region for each node, in their order.
  void label(const std::vector<std::string>& regions) {
    for (auto& [node, member] : map.members) member.region = regions.at(node.value() - 1);
  }
  void lag(NodeId node, std::optional<Lag> by) { progress(node) = {.node = node, .match = LogIndex(99), .lag = by}; }
  void cut(NodeId from, NodeId to) {
    std::erase(status(from).reachable, to);
    std::erase(status(to).reachable, from);
    std::ranges::find(status(to).links, from, &LinkStatus::peer)->is_heard = false;
  }
  void isolate(NodeId node) {
    for (const auto& [other, reply] : reports) {
      if (other == node || !reply) continue;
      cut(node, other);
      cut(other, node);
    }
  }
  void kill(NodeId node) {
    isolate(node);
    reports.at(node) = rift::fail(Code::unreachable, "no answer");
  }

  topology::Catalog map;
  Reports reports;
};

}  // namespace rift::health
