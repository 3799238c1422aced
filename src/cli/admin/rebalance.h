// `rift keyspace rebalance`, and the parts of it that other verbs use. Main thread only.
#pragma once

#include <set>
#include <string>

#include "admin/members.h"
#include "cli/command/command.h"

namespace rift::cli {

// The --limit of verbs that wait for moves.
void add_progress_limit(Command& command, std::string& limit);

// Waits for the moves that `changed` asks for in these keyspaces, and shows their progress.
Result<topology::Catalog> await_moves(const admin::Members& members, const topology::Catalog& changed,
                                      const std::set<std::string>& keyspaces);
// Rebalances all keyspaces, lists the moves on stderr, and waits for them.
Result<topology::Catalog> rebalance_all(const admin::Members& members);

}  // namespace rift::cli
