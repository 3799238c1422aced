// Lets simulated nodes speak older protocol versions, as during a rolling upgrade. They run today's
// code, which would understand anything. So this class watches the network and the cluster map, and
// reports all that a node of that version would drop (wire/protocol.h).
#pragma once

#include <set>

#include "chaos/sim/cluster.h"

namespace rift::chaos::storm {

class MixedVersions {
 public:
  // Call it before the nodes start. Each gets a version from `oldest` on.
  MixedVersions(sim::Cluster& cluster, Rng random, std::uint32_t oldest);
  ~MixedVersions() { cluster_.network().tap({}); }
  MixedVersions(const MixedVersions&) = delete;
  MixedVersions& operator=(const MixedVersions&) = delete;

  // Call it when a node has gone down. It may start again with a later version.
  void node_down(NodeId id);
  bool have_all(wire::Feature feature) const;
  void judge(std::vector<std::string>& failures);

 private:
  void check_frame(NodeId to, const Bytes& frame);
  void check_map();

  sim::Cluster& cluster_;
  Rng random_;
  std::set<std::string> failures_;
};

}  // namespace rift::chaos::storm
