// The low-water stamp on disk: every write that this node has coordinated, up to that stamp, has
// reached all owners or has hints. It limits what must be sent again after an unclean stop. Writing
// it late only causes more work; writing it early would lose writes. Part of ApReplica.
//
// Invariant: the stamp is not above the node's clock.
#pragma once

#include "ap/core.h"
#include "ap/write/writes.h"

namespace rift::ap {

class LowWater {
 public:
  LowWater(Core& core, const Writes& writes) : core_(core), writes_(writes) {}

  Result<void> open(Turn& turn);
  // After an unclean stop, the other owners may lack this node's writes above this stamp.
  causal::Hlc unsure_since() const;
  // Raises the stamp to Writes::low_water().
  void save(Turn& turn);
  // The same, but at most once in Timers::low_water_interval.
  void save_if_due(Turn& turn);
  Time next(Time now) const;  // when to call save_if_due() again
  void check_invariants() const;

 private:
  bool lags() const { return core_.placement.owner() && core_.changed_at > saved_; }

  Core& core_;
  const Writes& writes_;
  causal::Hlc saved_;
  Time due_{};
};

}  // namespace rift::ap
