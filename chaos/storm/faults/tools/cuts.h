// Cuts links for a storm, and heals them later. Only the newest timer heals, so an earlier cut
// never ends a later one.
#pragma once

#include <cstdint>

#include "chaos/storm/faults/tools/context.h"

namespace rift::chaos::storm {

class Cuts {
 public:
  explicit Cuts(StormContext& storm) : storm_(storm), cluster_(storm.cluster) {}

  void cut_outgoing(NodeId id);
  void isolate(NodeId id);
  // Heals all links after a random time. If another cut follows first, its heal ends both.
  void heal_later(Duration least, Duration most);
  void heal_later() { heal_later(storm_.options.fault_min, storm_.options.fault_max); }

 private:
  StormContext& storm_;
  sim::Cluster& cluster_;
  std::uint64_t cut_number_ = 0;
};

}  // namespace rift::chaos::storm
