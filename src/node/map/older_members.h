// Keeps out of the cluster map what a member of an earlier release cannot read. Such a member
// would refuse the whole map, and never hear of a change again. Called by MapEditor.
#pragma once

#include "node/peers/peers.h"
#include "topology/catalog.h"

namespace rift::node {

// Returns `next` without what older members can do without. Errors: invalid (a member must be
// upgraded first), not_ready (a member has not told its release yet).
Result<topology::Catalog> readable_by_all(const topology::Catalog& current, topology::Catalog next, const Peers& peers);

}  // namespace rift::node
