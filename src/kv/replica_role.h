// What a replica currently is to its partition. Nodes report the role by its name; all code decides
// by the predicates below, which one table in replica_role.cc defines for every role.
#pragma once

#include <cstdint>
#include <string_view>

namespace rift {

enum class ReplicaRole : std::uint8_t {
  none,     // the node has no replica of the partition
  unknown,  // a role of a later release
  stopped,  // after a store error
  // cp
  leader,
  follower,
  pre_candidate,
  candidate,
  learner,
  repair,       // it has lost records, and is silent until it has a snapshot
  quarantined,  // its state is not that of the majority
  disputed,     // the voters' state hashes differ, and no majority shows which is right
  superseded,   // a quorum recovery has restarted its group on another node
  // ap
  owner,
  catching_up,  // an owner that has lost writes which it had acknowledged
  joining,      // a new owner, while the partition moves
  fallback,     // not an owner; reported only while it holds something
};

std::string_view to_string(ReplicaRole role);  // the name in protos and JSON
ReplicaRole parse_replica_role(std::string_view name);

// The replica answers requests, and counts towards the quorums of its partition.
bool takes_part(ReplicaRole role);
// The replica can read its log, so its report of that log is valid.
bool knows_its_log(ReplicaRole role);
// The replica's records are corrupt or in doubt.
bool is_damaged(ReplicaRole role);
// A backup may read the replica's state. A joining owner is incomplete, but it may hold the only
// copy of a write within reach.
bool may_be_dumped(ReplicaRole role);

}  // namespace rift
