// Spreads the copies of keyspaces over the members, or aborts their moves: one change of the
// cluster map for each keyspace. Any thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "admin/moves.h"
#include "topology/changes.h"

namespace rift::admin {

struct RebalanceRequest {
  std::string keyspace{};  // empty: all to which `moves` applies
  topology::KeyspaceAlteration::Moves moves = topology::KeyspaceAlteration::Moves::rebalance;
};

struct Rebalancing {
  topology::Catalog map;                         // after the changes; of a plan, before them
  std::vector<Move> moves{};                     // that are under way now, or that were aborted
  std::map<std::string, std::string> skipped{};  // refused keyspaces, with the reason
};

// Makes one change, and returns the map after it.
using Alter = std::function<Result<topology::Catalog>(const topology::KeyspaceAlteration&)>;

// A refusal of a keyspace is an error only if the request names it. An error after the first change
// has the outcome unknown.
Result<Rebalancing> rebalance(const topology::Catalog& map, const RebalanceRequest& request, const Alter& alter);

// The command. It also refuses a keyspace that the moves would take out of service. Blocking.
enum class Run : std::uint8_t { for_real, dry };
Result<Rebalancing> rebalance(const Members& members, const RebalanceRequest& request, Run run = Run::for_real);

}  // namespace rift::admin
