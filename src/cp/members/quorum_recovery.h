// Quorum recovery: starts a new group from one survivor, after an operator has accepted the loss
// of the others (`rift members recover --accept-loss`). Everything in the survivor's log counts
// as committed and is applied. What only the lost members held is gone.
//
// The new group's log is empty and starts after a floor whose configuration names the survivor as
// the only voter. So every member that joins gets a snapshot, and no entry of the old group's log
// can be mistaken for one of the new.
//
// Index, term and revision jump far beyond any that the lost members can have reached. So no
// version, fence or read index that they handed out can match a new one, and a compare-and-set on
// such a version fails. The old history counts as compacted: a watch that would miss lost changes
// is refused with Code::compacted.
//
// A survivor may have missed earlier recoveries of the partition, and what their groups did since.
// So the jump depends on the number of recoveries, and not only on what the survivor holds.
//
// The node calls this inside a Turn. If it succeeds, the node drops the old replica, which may
// still run, in the same Turn.
#pragma once

#include "cp/storage/space.h"
#include "topology/catalog.h"

namespace rift::cp {

// The jump is safe unless the lost members were this far ahead of the survivor: twelve days at a
// million entries per second.
constexpr std::uint64_t recovery_stride = topology::revisions_per_era;

struct QuorumRecoveryOptions {
  PartitionId partition{};
  NodeId survivor{};        // this node: the only voter of the new group
  std::uint32_t times = 1;  // the number of the partition's quorum recoveries, with this one
  std::uint32_t era = 0;    // the partition's revisions began at era * recovery_stride
};

struct RecoveredGroup {
  LogIndex last{};       // the end of the survivor's log
  LogIndex committed{};  // the last index that the survivor had applied
  LogIndex begins{};     // the floor of the new log
};

// Errors: invalid (the survivor never was a member, or may have lost durable writes), corruption.
// After an error the caller must abandon the Turn: it may hold the effects of some entries.
Result<RecoveredGroup> recover_quorum(const QuorumRecoveryOptions& options, Turn& turn);

}  // namespace rift::cp
