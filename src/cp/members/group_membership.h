// GroupMembership: carries out the changes of a group's configuration and the moves of its
// leadership that membership.h decides. It also finds out whether the group has removed a replica
// that the cluster map no longer names. CpReplica owns it, on the shard's thread.
#pragma once

#include "cp/core.h"
#include "cp/members/membership.h"
#include "cp/snapshot/outgoing_snapshots.h"
#include "cp/write/upkeep.h"

namespace rift::cp {

class GroupMembership {
 public:
  GroupMembership(Core& core, const OutgoingSnapshots& snapshots, Upkeep& upkeep);

  void observe(const topology::View& view, Time now);
  void restart_calm(Time now) { reconciler_.restart_calm(now); }
  // On a leader: takes the next step towards the group's spec, if one is due.
  void reconcile(Round& round);
  // On an idle leader: true if neither reconcile() nor departed() has work before `until`.
  bool rests(Time now, Time until) const;

  // On another replica that the map leaves out: asks whether the group has removed it.
  void query_removal(Round& round);
  void on_removal_query(NodeId from, const wire::RemovalQuery& query, Round& round);
  void on_removal_reply(const wire::RemovalReply& reply);
  // True when neither the cluster map nor the group's configuration names this replica any more.
  // The node then deletes its data.
  bool was_removed() const;
  // True while a node in reach is a learner that is to become a voter.
  bool has_newcomer() const;
  // On a leader: the evicted nodes (forgotten, or with a replaced disk) that the committed
  // configuration has already left out. The cluster map may then let new replicas of them join.
  std::vector<NodeId> departed(Time now) const;
  // A leader needs no wake-up for this: each of its heartbeats is a tick.
  Time next_wake() const { return core_.raft.is_leader() ? Time::max() : reconciler_.next_due(); }

 private:
  GroupState state(Time now) const;
  bool would_take_over_soon(NodeId successor, Time now);
  bool is_removed_by_own_log() const;

  Core& core_;
  const OutgoingSnapshots& snapshots_;
  Upkeep& upkeep_;
  MembershipReconciler reconciler_;
  Time next_timing_{};
  // Up to this index the group has committed no configuration that keeps this replica, as a leader
  // has told it. 0: none has.
  LogIndex removed_at_{};
};

}  // namespace rift::cp
