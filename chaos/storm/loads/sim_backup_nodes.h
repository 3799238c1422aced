// The simulated cluster as a backup sees it. Each call runs the world until it has its answer. The
// backup keeps the map of one node, however stale, and may be unable to reach some nodes.
#pragma once

#include "backup/nodes.h"
#include "chaos/sim/cluster.h"

namespace rift::chaos::storm {

class SimBackupNodes final : public backup::Nodes {
 public:
  explicit SimBackupNodes(sim::Cluster& cluster, Duration operation_limit = std::chrono::milliseconds(800));

  // Takes the map of `first`. With `is_behind_cut`, dumps come only from the nodes that it reaches.
  Result<void> connect(NodeId first, bool is_behind_cut);
  void node_down(NodeId node) { client_.node_down(node); }

  Time now() override { return cluster_.world().now(); }
  void wait(Duration time) override { cluster_.world().run_for(time); }
  std::shared_ptr<const topology::Catalog> catalog() override { return catalog_; }
  Result<topology::Catalog> catalog_of(const topology::Member& member) override;
  Result<DumpPage> dump(const topology::Member& member, const DumpRequest& request) override;
  Result<std::vector<Response>> execute(std::vector<caller::Operation> operations) override;

 private:
  template <class T>
  Result<T> call(NodeId id, std::function<void(Admin&, Admin::Done<T>)> verb);

  sim::Cluster& cluster_;
  Duration operation_limit_;
  sim::SimClient client_;
  std::shared_ptr<const topology::Catalog> catalog_;
  std::vector<NodeId> reached_;
};

}  // namespace rift::chaos::storm
