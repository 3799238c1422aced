// RoleLog: the latest role changes of one replica, and for how long it has had no leader. Status
// and refusals quote it, and watches end by it. Part of Core, on the shard's thread.
#pragma once

#include <deque>
#include <string>

#include "kv/status.h"
#include "raft/effects.h"

namespace rift::cp {

ReplicaRole role_of(raft::Role role);

class RoleLog {
 public:
  explicit RoleLog(Time start) : no_leader_since_(start), leader_heard_(start) {}

  void record(const raft::RoleChange& change, const Now& now);
  void heard_leader(Time now) { leader_heard_ = now; }  // the leader has sent anything

  Time no_leader_since() const { return no_leader_since_; }  // max: there is a leader
  Time leader_heard() const { return leader_heard_; }        // or the last role change, if later
  const std::string& last_reason() const { return last_reason_; }
  const std::deque<RoleEvent>& events() const { return events_; }  // oldest first

 private:
  Time no_leader_since_;
  Time leader_heard_;
  std::string last_reason_;
  std::deque<RoleEvent> events_;
};

}  // namespace rift::cp
