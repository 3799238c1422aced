// RoomCheck: holds back a committed entry whose changes do not fit this node's disk. The leader
// avoids such entries, but a disk may fill after the proposal, or while its node is down. Then only
// this replica waits, and the node's other replicas can free space. CpReplica owns it.
#pragma once

#include "cp/core.h"

namespace rift::cp {

class RoomCheck {
 public:
  // `entry` must be the next one to apply.
  bool admits(const raft::Entry& entry, std::span<const wire::Command> commands, const Core& core, Turn& turn);
  // True if admits() has refused this entry, and would do so again.
  bool holds_back(LogIndex index, const Turn& turn) const;

 private:
  LogIndex index_{};  // of the last entry that was measured
  std::uint64_t bytes_ = 0;
};

}  // namespace rift::cp
