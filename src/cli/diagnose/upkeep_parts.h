// What `rift status`, `rift tombstones` and `rift advise` share. Main thread only.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "admin/upkeep.h"
#include "cli/common/target.h"

namespace rift::cli {

struct UpkeepOptions {
  Target target;
  std::string keyspace;
  std::string within = "100ms";
};

// Fails if the options name a keyspace that does not exist.
Result<admin::Survey> survey_for(const UpkeepOptions& options);
Exit show_upkeep_error(const Context& context, const UpkeepOptions& options, const Error& error);

nlohmann::ordered_json json_staleness(const admin::Staleness& staleness);

}  // namespace rift::cli
