// OutgoingSnapshots: on a leader, decides which peer gets a snapshot next. On every replica, keeps
// compaction from dropping log entries that the receivers still need. SnapshotSender sends one
// snapshot at a time. CpReplica owns this class, on the shard's thread.
#pragma once

#include <map>

#include "cp/core.h"
#include "cp/repair/hash_check.h"
#include "cp/snapshot/snapshot_sender.h"
#include "cp/storage/compaction.h"

namespace rift::cp {

class OutgoingSnapshots {
 public:
  OutgoingSnapshots(Core& core, const HashCheck& hash_check)
      : core_(core), hash_check_(hash_check), sender_(core.options.snapshot) {}

  void want(const SnapshotSender::Want& want) { sender_.want(want); }
  void on_pull(NodeId from, const wire::SnapshotPull& pull, Time now) { sender_.pull(from, pull, now); }
  void on_done(NodeId from, const wire::SnapshotDone& done, Time now);
  void applied(std::size_t entry_bytes) { sender_.log_grew(entry_bytes); }
  // Sends what is due. Call this once per verb, after the core's effects.
  Result<void> drive(Round& round);
  void cancel();                     // this replica's state may be wrong
  void clear() { sender_.clear(); }  // this replica has stopped

  // Lowers `up_to`, the last entry that a compaction may drop, to what no receiver needs. With
  // `has_newcomer`, a learner that is to become a voter may soon ask this node for the log.
  LogIndex limit_compaction(LogIndex up_to, bool has_newcomer, const LogMeter& meter, Round& round);
  // True while a snapshot is being sent, or its receiver still catches up from the log. A new
  // leader would have to start the snapshot again, or may have compacted those entries.
  bool needs_this_leader(const GroupState& state) const;
  Time next_wake(Time now) const;
  void check_invariants() const { sender_.check_invariants(); }

 private:
  // A state that may be wrong must not spread.
  bool may_share_state() const { return core_.health == Health::good && !hash_check_.is_open(); }
  LogIndex needed_after_snapshots(const LogMeter& meter, Time now);
  LogIndex needed_by_newcomers(const LogMeter& meter, Turn& turn);
  void drop_stale_requests(Round& round);
  Result<void> start(Round& round);
  Result<void> send_chunks(Round& round);
  void end(bool installed);

  Core& core_;
  const HashCheck& hash_check_;
  SnapshotSender sender_;
  // Peers that have installed a snapshot of this leader and still read the log behind it, with the
  // index up to which their log is known to match.
  std::map<NodeId, LogIndex> catching_up_;
  // Of the largest state sent or measured. 0: none, or the disk has no room for so much log.
  std::uint64_t state_bytes_ = 0;
  Time next_start_{};  // earliest start of the next snapshot
};

}  // namespace rift::cp
