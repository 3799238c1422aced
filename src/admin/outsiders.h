// Finds former members that still serve at a client's endpoint, for `rift doctor`. The members
// refuse such a node, so it never learns of its removal, and no survey shows it. Blocking.
#pragma once

#include <string>
#include <vector>

#include "admin/diagnosis.h"

namespace rift::admin {

// Asks those of `endpoints` that are no member's address. One problem for each former member.
std::vector<Diagnosis> diagnose_outsiders(const std::vector<std::string>& endpoints, const topology::Catalog& catalog);

}  // namespace rift::admin
