// What `rift status`, `rift tombstones` and `rift advise` share. Main thread only.
#pragma once

#include <string>

#include "admin/upkeep.h"
#include "cli/command/output.h"
#include "cli/common/target.h"

namespace rift::cli {

// Fails if `keyspace` is not empty and does not exist.
Result<admin::Survey> survey_for(const Target& target, const std::string& keyspace);
Output upkeep_refusal(const Target& target, const Error& error);

Json json_staleness(const admin::Staleness& staleness);

}  // namespace rift::cli
