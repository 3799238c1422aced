// The regions of a local cluster, for `rift cluster` and `rift net`.
#pragma once

#include <string>

#include "chaos/experiment/regions.h"

namespace rift::cli {

// What the options ask of the cluster in `dir`, which need not exist. Empty without --regions.
Result<chaos::fault::Geography> wanted_geography(chaos::experiment::RegionOptions options, const std::string& dir);
// Creates a cp and an ap keyspace that suit the regions.
Result<void> create_regional_keyspaces(const std::string& endpoint, const chaos::fault::Geography& geography);
// Lines about the regions of the cluster in `dir`. Empty if it has none.
std::string geography_text(const std::string& dir);

}  // namespace rift::cli
