// Whether a change takes service away: a request at a keyspace's default levels that a member can
// serve now, and could not serve afterwards. Commands ask this before they act. Pure.
#pragma once

#include <optional>

#include "health/survey.h"

namespace rift::health {

struct Outage {
  std::string keyspace;
  std::string partition;  // "carts/0"
  std::string why;        // "LOCAL_MAJORITY would fail in eu, which has no replica"
};

// `next` is the survey's map after a change of members or replicas. Only ap keyspaces can suffer,
// because a Raft group never hands its quorum to a node that has not caught up.
std::optional<Outage> outage_after_change(const Survey& survey, const topology::Catalog& next);
// In a divided network, the others may reach a partition only through this node.
std::optional<Outage> outage_after_stop(const Survey& survey, const Group& group, NodeId node);

}  // namespace rift::health
