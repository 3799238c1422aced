// What a cp replica starts from: its log, its state and whether it may trust them. Called by
// CpReplica::create, inside a Turn.
#pragma once

#include "cp/apply/applier.h"
#include "cp/options.h"
#include "cp/repair/repair.h"
#include "cp/storage/recovery.h"

namespace rift::cp {

struct Start {
  Recovered found;
  Applier applier;
  Health health;
  bool checks_state = false;  // quarantined only until all its records have decoded
};

// Reads the records of `space`. If they are damaged and the other nodes can restore the replica, it
// starts from nothing, as a recovering one. Stores the health that it returns.
// Code::corruption: the replica must not start.
Result<Start> load_start(Space space, const Options& options, Turn& turn);

}  // namespace rift::cp
