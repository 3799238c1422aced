// The order in which the voters of a group ask for votes when their leader's process has ended.
// Each voter computes it alone. If their views differ, the pre-vote decides who goes first.
#pragma once

#include <vector>

#include "cp/core.h"

namespace rift::cp {

// Sorts `voters`: the preferred leader, then its keyspace's leader region, then the others, and
// last those out of reach. Ties differ by partition, which spreads the groups of a dead node.
std::vector<NodeId> order_of_succession(std::vector<NodeId> voters, PartitionId partition, const topology::View& view);

// The first of `voters` in that order, if the keyspace has a leader region and that voter is in it.
std::optional<NodeId> first_in_leader_region(std::vector<NodeId> voters, PartitionId partition,
                                             const topology::View& view);

// Starts an election if `gone` is the leader that this replica follows.
Result<void> replace_if_leader(NodeId gone, Core& core, Round& round);

}  // namespace rift::cp
