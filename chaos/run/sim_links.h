// Injects link faults into a simulated network, and counts what each has held back or delayed. Used
// by SimSystem.
#pragma once

#include <map>
#include <set>

#include "chaos/experiment/system.h"
#include "chaos/sim/cluster.h"

namespace rift::chaos::run {

class SimLinks {
 public:
  SimLinks(sim::Cluster& cluster, const fault::ActiveFaults& active) : cluster_(cluster), active_(active) {}

  // Call these when `active` has gained or lost the fault.
  void begin(fault::FaultId id, const fault::Fault& fault);
  // A slow link counts only between `running` nodes.
  experiment::Effect end(fault::FaultId id, const fault::Fault& fault, const fault::Nodes& running);

 private:
  std::uint64_t count(const fault::Fault& fault, const fault::Link& link) const;
  void set_quality(const fault::Link& link);

  sim::Cluster& cluster_;
  const fault::ActiveFaults& active_;
  // The counter of each link when the fault began.
  std::map<fault::FaultId, std::map<fault::Link, std::uint64_t>> before_;
  std::set<fault::Link> cut_;
};

}  // namespace rift::chaos::run
