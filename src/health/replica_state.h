// Decides from a survey whether a quorum can rely on one replica. The replica is caught up only if
// the survey proves it: a missing report counts against it.
#pragma once

#include "health/survey.h"
#include "health/symptoms.h"

namespace rift::health {

enum class ReplicaState : std::uint8_t {
  caught_up,
  // The replica answers requests, but the loss of another one may stop its partition.
  behind,      // in any partition, its node lacks committed entries or hints, or is flapping
  no_leader,   // cp: it does not follow the group's leader, so its lag is unknown
  outdated,    // see is_outdated()
  has_damage,  // ap: it cannot read some keys
  disk_full,
  not_ready,  // its node is stopping or leaving, or a port of it is stuck
  // The replica is of no use now.
  no_part,  // by its role, or because it does not exist yet
  disk_hangs,
  unreachable,  // its node has not answered
};

bool is_available(ReplicaState state);

// Sets Survey::catch_ups. A node that catches up in one partition counts in none, because the
// requests of the others queue behind that transfer.
void find_catch_ups(Survey& survey);
// Adds those that begin when `leader` stops: a node that lags because its link to `leader` is cut
// or jammed gets the entries from the next leader.
void add_catch_ups_after_stop(Survey& survey, NodeId leader);

ReplicaState state_of(const Survey& survey, const Group& group, NodeId node);
// The state with its figures, as in "is catching up in bank/0: 42.0 MB and 35 s behind".
std::string describe_state(const Survey& survey, const Group& group, NodeId node);

// The lost owners that reads of the partition still count; none if all that answer have resynced.
std::vector<topology::LostOwner> unresolved_losses(const Survey& survey, const Group& group);
// An ap replica that is catching up, but counts toward LOCAL_MAJORITY already.
bool has_region_data(const ReplicaStatus& replica);

// True if the replica may lack acknowledged writes because of a recovery or a replaced disk.
// Precondition: the node has reported a replica of the group.
bool is_outdated(const Survey& survey, const Group& group, NodeId node);
// About how many keys the other replicas of an ap partition have yet to offer to this node.
std::uint64_t keys_to_deliver(const Survey& survey, const Group& group, NodeId node);

}  // namespace rift::health
