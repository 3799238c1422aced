// Tuning: the limits by which cp groups size messages, compact logs and histories, send
// snapshots, feed watches and compare states. They are local to a replica: the others of its
// group may use different ones. The node's options hand them to every CpReplica; the simulator
// and tests lower them so that rare events become frequent.
#pragma once

#include "base/limits.h"
#include "cp/members/membership.h"
#include "cp/snapshot/snapshot_reader.h"
#include "cp/storage/compaction.h"
#include "cp/watch/watches.h"

namespace rift::cp {

struct Tuning {
  CompactionLimits compaction{};
  HistoryLimits history{};
  SnapshotLimits snapshot{};
  WatchLimits watch{};
  // per message; a larger entry travels alone
  std::size_t append_bytes_max = limits::entry_bytes_soft;
  // Entries between two comparisons of the state hash.
  std::uint64_t verify_every = 1024;
  // Time without an election after which leadership moves to the preferred leader.
  Duration spread_after = spread_after_default;
  bool sleeps = true;  // whether idle replicas leave their heartbeats to the loop (replica/sleep.h)
};

}  // namespace rift::cp
