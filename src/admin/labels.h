// Sets the regions of members, and keeps nodes of earlier releases away from regions. Blocking; any
// thread.
#pragma once

#include "admin/members.h"

namespace rift::admin {

// Errors: invalid, if the node runs a release without regions. Such a node would drop them from a
// request without a word, and cannot read a cluster map that has them.
Result<void> check_knows_regions(const NodeStatus& status);

// Changes the map once for each node. An empty `region` removes their labels. Refused if
// requests at a default level would then fail.
Result<topology::Catalog> label_members(const Members& members, const std::vector<NodeId>& nodes,
                                        const std::string& region);

// These two are pure, and leave out lost members. The first works before regions take effect too.
std::map<std::string, std::vector<NodeId>> labelled_members(const topology::Catalog& map);
std::vector<NodeId> unlabelled_members(const topology::Catalog& map);

}  // namespace rift::admin
