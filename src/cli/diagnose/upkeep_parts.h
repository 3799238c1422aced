// What `rift status`, `rift tombstones` and `rift advise` share. Main thread only.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "admin/upkeep.h"

namespace rift::cli {

// Returns "1 tombstone" or "12 tombstones".
std::string counted(std::uint64_t count, const std::string& noun);
nlohmann::ordered_json json_staleness(const admin::Staleness& staleness);

}  // namespace rift::cli
