// The option --replication-factor: one number, or one for each region.
#pragma once

#include <string_view>

#include "cli/command/command.h"
#include "topology/catalog.h"

namespace rift::cli {

// Sets `copies` for "3", and `shares` for "us=3,eu=3". A plain 0 is accepted only if `allows_zero`.
struct ReplicationFactor {
  std::uint32_t& copies;
  topology::RegionCopies& shares;
  bool allows_zero = false;
};
void add_replication_factor(Command& command, ReplicationFactor into, std::string_view help);

}  // namespace rift::cli
