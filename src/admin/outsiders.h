// Finds former members that still serve at a client's endpoint, for `rift doctor`. No survey
// shows such a node, and no member can expel it while it reaches none. Blocking.
#pragma once

#include <string>
#include <vector>

#include "admin/diagnosis.h"

namespace rift::admin {

// Asks those of `endpoints` that are no member's address. One problem for each former member.
std::vector<Diagnosis> diagnose_outsiders(const std::vector<std::string>& endpoints, const topology::Catalog& catalog);

}  // namespace rift::admin
