// Names the partitions and replicas that fail the rule of health/quorum.h, for `rift doctor`. It
// leaves out what follows from a fault of a node, disk or link, which has its own finding. Pure.
#pragma once

#include "admin/diagnosis.h"

namespace rift::admin {

// The findings have no topic yet. Empty only if all replicas are caught up.
std::vector<Diagnosis> diagnose_replicas(const Survey& survey);

}  // namespace rift::admin
