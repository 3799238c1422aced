// Partitions that corrupt records keep from working, and the last resort for them (`rift members
// recover --damaged`). Any thread.
#pragma once

#include "admin/diagnosis.h"
#include "admin/members.h"

namespace rift::admin {

// The findings of `rift doctor` about the group, without their topic.
std::vector<Diagnosis> diagnose_damage(const Group& group);

// A replica that is to count as complete.
struct DamagedReplica {
  PartitionId partition;
  NodeId node;
  std::string consequence;
};

// `_system` comes first. Errors: invalid, if a member is unreachable or no partition needs this.
// A cp group goes on from its replica on `preferred`, or else from that with the newest log.
Result<std::vector<DamagedReplica>> plan_damage(const Survey& survey, NodeId preferred = {});
Result<topology::Catalog> accept_damage(topology::Catalog map, const std::vector<DamagedReplica>& plan);

}  // namespace rift::admin
