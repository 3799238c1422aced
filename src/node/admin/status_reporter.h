// StatusReporter puts together the status of this node, and decides whether the node is ready. It
// only reads the other parts. It owns the DiskProbe, which runs only after somebody has read the
// status. Used on the shard's thread.
#pragma once

#include <string>

#include "kv/admin.h"
#include "node/admin/joiner.h"
#include "node/context.h"
#include "node/lifecycle.h"
#include "node/loop/disk_probe.h"
#include "node/map/replica_host.h"
#include "node/peers/liveness.h"
#include "node/peers/peers.h"

namespace rift::node {

class StatusReporter {
 public:
  struct Parts {
    const Lifecycle& lifecycle;
    const Joiner& joiner;
    const Peers& peers;
    const Liveness& liveness;
    const ReplicaHost& replicas;
  };
  StatusReporter(const Context& context, const Parts& parts);

  // `counters`: those that the parts of the node keep themselves.
  NodeStatus report(ShardLoop::Listing listing, NodeCounters counters);
  DiskProbe& disk_probe() { return disk_probe_; }

 private:
  std::string why_not_ready() const;  // empty: the node is ready
  NodeCounters loop_counters() const;

  Env& env_;
  const Options& options_;
  ShardLoop& loop_;
  const MapFollower& map_;
  const Router& router_;
  Parts parts_;
  DiskProbe disk_probe_;
};

}  // namespace rift::node
