// Examines the members' regions and the spread of replicas over them, for `rift doctor`. Pure.
#pragma once

#include "admin/diagnosis.h"

namespace rift::admin {

// The findings have no topic yet. Empty if neither the map nor any configuration has a region.
std::vector<Diagnosis> diagnose_regions(const Survey& survey);

}  // namespace rift::admin
