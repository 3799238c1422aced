// What the node's replica factory tells a cp replica when it creates it.
#pragma once

#include <string>

#include "cp/apply/dedup.h"
#include "cp/members/membership.h"
#include "cp/snapshot/snapshot_reader.h"
#include "cp/storage/compaction.h"
#include "cp/watch/watches.h"
#include "raft/effects.h"
#include "replica/pacing.h"
#include "topology/view.h"

namespace rift::cp {

struct Options {
  PartitionId partition{};
  NodeId self{};
  std::string name{};    // as in "bank/0", for refusals and logs; empty: "partition N"
  raft::Options raft{};  // timers and bounds; create() sets `self`
  DedupTable::Limits dedup{};
  HistoryLimits history{};
  CompactionLimits compaction{};
  SnapshotLimits snapshot{};
  WatchLimits watch{};
  std::uint64_t verify_every = 1024;  // entries between two comparisons of the state hash
  // Time without an election after which leadership moves to the preferred leader (membership.h).
  Duration spread_after = spread_after_default;
  Revision before{};            // the group's first revision is the next one
  std::uint32_t refounded = 0;  // quorum recoveries that this group has been through
  // While this many entries are uncommitted, further writes wait in the write queue.
  std::uint64_t uncommitted_entries_max = pacing::window_entries;
  bool keeps_proof = false;  // of its freshness, even without reads (read/freshness.h)
  topology::ViewPtr view{};  // at the start; Core::view is the current one
  bool check_invariants = false;
};

}  // namespace rift::cp
