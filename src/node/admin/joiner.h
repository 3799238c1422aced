// Joiner makes this node a member of a cluster: by bootstrapping one, or by joining one. It owns
// the node's identity, whose cluster is set once. Used on the shard's thread, after the start.
//
// Invariant, between rounds: this node applies only maps of the cluster that its identity names.
#pragma once

#include <optional>
#include <string>

#include "kv/admin.h"
#include "node/context.h"
#include "node/map/replica_host.h"
#include "node/peers/roster.h"

namespace rift::node {

class Joiner {
 public:
  struct Parts {
    Roster& roster;
    ReplicaHost& replicas;
  };
  Joiner(const Context& context, const Parts& parts, NodeIdentity identity);

  const NodeIdentity& identity() const { return identity_; }

  // As in Admin.
  void found(topology::Catalog first, Admin::Done<void> done);
  void join(topology::Catalog catalog, Admin::Done<void> done);

  void note_hello(const wire::Hello& hello);  // of any node that dials this one
  // Advice for a node without a cluster, if a cluster has lately taken it for a member.
  std::optional<std::string> why_claimed() const;

  void check_invariants() const;

 private:
  // Set when a member of a cluster dials this node, which belongs to none: that cluster knows the
  // node with another disk, or has added it and join() is still to come.
  struct Claim {
    ClusterId cluster;
    NodeId by;
    Time at;
  };

  Result<void> check_founding(const topology::Catalog& first) const;
  Result<void> write_founding(const topology::Catalog& first, Turn& turn);
  Result<void> check_joining(const topology::Catalog& catalog) const;
  void write_joining(const topology::Catalog& catalog, Turn& turn);
  void enter_cluster(const ClusterId& cluster, Turn& turn);
  void apply_when_durable(const topology::Catalog& catalog, const Admin::Done<void>& done);
  Error already_a_member() const;

  Env& env_;
  ShardLoop& loop_;
  MapFollower& map_;
  Roster& roster_;
  ReplicaHost& replicas_;
  NodeIdentity identity_;
  std::optional<Claim> claim_;
};

}  // namespace rift::node
