// `rift keyspace rebalance`, and the parts of it that other verbs use. Main thread only.
#pragma once

#include <set>
#include <string>

#include "admin/members.h"
#include "cli/commands.h"

namespace rift::cli {

// The help of --limit for verbs that wait for moves.
inline constexpr const char* limit_without_progress = "Stop waiting after this time without progress";

void add_rebalance(CLI::App& keyspace, Context& context);

// Waits for the moves that `changed` asks for in these keyspaces, and shows their progress.
Result<topology::Catalog> await_moves(const admin::Members& members, const topology::Catalog& changed,
                                      const std::set<std::string>& keyspaces);
// Rebalances all keyspaces, lists the moves on stderr, and waits for them.
Result<topology::Catalog> rebalance_all(const admin::Members& members);

}  // namespace rift::cli
