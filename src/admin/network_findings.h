// Names the faults of the network between the nodes that answer, for `rift doctor`. One cause gives
// one finding: an isolated node is named, not each of the healthy nodes that it cannot reach. Pure.
#pragma once

#include "admin/diagnosis.h"

namespace rift::admin {

// The findings have no topic yet. Empty if all links work.
std::vector<Diagnosis> diagnose_network(const Survey& survey);

}  // namespace rift::admin
