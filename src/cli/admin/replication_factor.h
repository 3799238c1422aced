// The option --replication-factor: one number, or one for each region.
#pragma once

#include <string>

#include "cli/commands.h"
#include "topology/catalog.h"

namespace rift::cli {

// Sets `copies` for "3", and `shares` for "us=3,eu=3". A plain 0 is accepted only if `allows_zero`.
struct ReplicationFactor {
  std::uint32_t& copies;
  topology::RegionCopies& shares;
  bool allows_zero = false;
};
CLI::Option* add_replication_factor(CLI::App& command, ReplicationFactor into, const std::string& help);

}  // namespace rift::cli
