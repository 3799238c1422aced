// Leadership: decides when this replica should no longer lead its group, and which voter takes
// over. A leader leaves when its node stops, when its store takes no writes, and when its disk
// hangs. CpReplica owns it, on the shard's thread.
#pragma once

#include "cp/core.h"

namespace rift::cp {

class Leadership {
 public:
  explicit Leadership(Core& core) : core_(core) {}

  // Transfers leadership to the best successor. Returns false if no voter can take it. Voters that
  // have the log up to `enough` count as equally up to date.
  bool transfer(raft::Reason why, Round& round, LogIndex enough = raft::index_max);
  // Transfers it to `to`, because an administrator has asked for it. Errors: not_leader, invalid
  // (`to` has no vote), overloaded (another transfer is under way).
  Result<void> transfer_to(NodeId to, Round& round);
  // The node stops: from now on this replica passes on any leadership that it gets.
  void leave(Round& round);
  // Repeats the transfer of leave(): the first successor may be gone, or the request to it lost.
  void keep_leaving(Round& round);
  bool is_leaving() const { return is_leaving_; }

  // Both transfer leadership: if the store takes no writes, or if the disk hangs.
  void relieve_pressure(Round& round);
  void relieve_stalled_disk(Round& round);

 private:
  // The entry by which a leader judges its own disk. The times are those of the ticks that found
  // the entry appended and committed.
  struct FollowedEntry {
    LogIndex index{};
    Time appended{};
    Time committed = Time::max();
  };
  // The last entry of the log when this leader found its store under pressure.
  struct PressedEntry {
    LogIndex index{};
    Time found{};
  };
  // The last transfer because of the store or the disk.
  struct Relief {
    NodeId to{};
    Time rest_until{};
  };
  bool rests(Time now) const;
  bool can_lead(const raft::PeerStatus& peer, Time now) const;
  bool relieve(raft::Reason why, Round& round, LogIndex enough = raft::index_max);
  bool have_all_voters(LogIndex index) const;
  std::optional<NodeId> successor_at_home(Time now) const;
  std::optional<NodeId> best_successor(Time now, LogIndex enough) const;

  Core& core_;
  bool is_leaving_ = false;
  Relief relief_;
  FollowedEntry followed_;
  std::optional<PressedEntry> pressed_;  // nothing: no transfer is due
};

}  // namespace rift::cp
