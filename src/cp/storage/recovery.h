// Creates, reads and removes the stored records of a cp replica, inside a Turn. Called by the
// node's replica factory, load_start() and recover_quorum(), for a replica that does not run or is
// dropped in the same Turn. A running CpReplica calls only load_applier(), to switch to another
// state.
#pragma once

#include <span>

#include "cp/apply/applier.h"
#include "cp/storage/stored_log.h"

namespace rift::cp {

struct BootstrapOptions {
  PartitionId partition{};
  Generation generation{1};
  std::vector<NodeId> voters{};  // the initial ones, in any order
  // Commands that create the group's first state, as entry 2.
  std::span<const wire::Command> first{};
  Revision before{};  // the group's revisions and its history begin after this one
};

// Bootstraps a replica: writes the create record, entry 1 (the configuration), entry 2 (unless
// `first` is empty), the term and an applied record of index 0. Every initial voter must get the
// same options. Errors: already_exists, too_large, invalid (no voters, or a duplicate).
Result<void> bootstrap(const BootstrapOptions& options, Turn& turn);

// Deletes all records of the replica except term and vote, and leaves a tombstone: the node may
// start the replica again as a learner, but never as an initial voter.
void remove_replica(PartitionId partition, Turn& turn);

struct Recovered {
  raft::Restored raft{};
  wire::AppliedRecord applied{};
  ConfigIndexes config_indexes{};
  LogFloor floor{};
};

// Reads and checks what a restart finds: hard state, configurations, applied record, and the log
// from the last applied entry on. Precondition: what an earlier process wrote is durable. Otherwise
// a power loss could undo what this replica tells others. Code::corruption means that a record is
// damaged, missing or contradicts another: the replica must not start.
Result<Recovered> recover(Space space, Turn& turn);

// Loads the state machine from the records of `space`.
Result<Applier> load_applier(Space space, const DedupTable::Limits& limits, Turn& turn);

}  // namespace rift::cp
