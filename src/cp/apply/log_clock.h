// LogClock: log time, by which the keys of a partition expire. It advances only while the group
// has a leader, and only log entries carry it. The leader stamps its entries with it; a follower
// keeps what it needs to continue it as leader. Part of Core, on the shard's thread.
#pragma once

#include "base/time.h"
#include "raft/raft.h"

namespace rift::cp {

// While any key can expire, the log gets an entry at least this often, so a restart loses no more
// log time than this.
constexpr Duration log_time_step = std::chrono::seconds(1);

class LogClock {
 public:
  // Call this after each message, with its sender, and after each durable write, with this node.
  void follow(const raft::Raft& raft, NodeId heard, Time now);
  // Call this when this replica has become leader.
  void lead(const raft::Raft& raft, Time now);

  // On a leader: log time. It advances by the leader's steady clock, from where the log ended.
  Duration at(Time now) const { return base_ + (now - led_since_); }
  // On any replica: log time, behind by at most the delay of the newest entry or log_time_step.
  Duration estimate(const raft::Raft& raft, Time now) const;
  // On a leader whose newest entry has this log time: when log time needs another entry.
  Time next_entry(Duration last_log_time) const;

 private:
  Time led_since_{};  // log time is base_ plus the time since then
  Duration base_{};
  raft::LogPosition newest_{};  // end of the log, unchanged since newest_since_
  Time newest_since_{};
  Time led_until_{};  // when a leader was last heard, or this replica led
};

}  // namespace rift::cp
