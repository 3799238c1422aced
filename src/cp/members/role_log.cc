#include "cp/members/role_log.h"

namespace rift::cp {
namespace {

constexpr std::size_t events_max = 32;

}  // namespace

ReplicaRole role_of(raft::Role role) {
  switch (role) {
    case raft::Role::follower:
      return ReplicaRole::follower;
    case raft::Role::pre_candidate:
      return ReplicaRole::pre_candidate;
    case raft::Role::candidate:
      return ReplicaRole::candidate;
    case raft::Role::leader:
      return ReplicaRole::leader;
  }
  return ReplicaRole::unknown;
}

void RoleLog::record(const raft::RoleChange& change, const Now& now) {
  last_reason_ = raft::to_string(change.reason);
  events_.push_back({.at = now.wall,
                     .role = role_of(change.role),
                     .term = change.term,
                     .leader = change.leader,
                     .reason = last_reason_});
  if (events_.size() > events_max) events_.pop_front();
  if (change.leader != NodeId(0)) {
    no_leader_since_ = Time::max();
  } else if (no_leader_since_ == Time::max()) {
    no_leader_since_ = now.steady;
  }
  leader_heard_ = now.steady;
}

}  // namespace rift::cp
