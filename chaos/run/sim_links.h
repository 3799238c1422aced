// The links of a simulated cluster, as experiments cut, slow and restore them. Faults may overlap:
// a link is whole again when the last one ends. It counts what each fault has held back or made
// late. Used by SimStage.
#pragma once

#include <map>
#include <vector>

#include "chaos/check/row.h"
#include "chaos/fault/fault.h"
#include "chaos/sim/cluster.h"

namespace rift::chaos::run {

class SimLinks {
 public:
  explicit SimLinks(sim::Cluster& cluster) : cluster_(cluster) {}

  void cut(std::uint64_t id, const fault::Links& links);
  // Adds the faults of all living shapes: the longest delay, the largest loss, the lowest limit.
  void shape(std::uint64_t id, const fault::Links& links, const sim::SimNetwork::LinkQuality& quality);
  // Ends the fault with this id. Returns what its cut has held on each link.
  std::vector<check::LinkProof> end(std::uint64_t id);
  // Frames that were late on each link of the shape between `running` nodes: the least of them, so
  // that no link is spared.
  std::uint64_t slowed(std::uint64_t id, const fault::Nodes& running) const;

  bool are_connected(NodeId a, NodeId b) const { return !cuts_.contains({a, b}) && !cuts_.contains({b, a}); }

 private:
  struct Fault {
    bool is_cut = false;
    std::map<fault::Link, std::uint64_t> before;  // the counter of each link when the fault began
    sim::SimNetwork::LinkQuality quality{};
  };
  void apply(const fault::Link& link);

  sim::Cluster& cluster_;
  std::map<std::uint64_t, Fault> faults_;
  std::map<fault::Link, std::size_t> cuts_;  // how many cuts each link has
};

}  // namespace rift::chaos::run
