// The text of `rift status`. Pure, apart from the wall clock.
#pragma once

#include <string>
#include <vector>

#include "admin/members.h"

namespace rift::cli {

struct NodeRow {
  NodeId node;  // 0: unknown
  std::string endpoint;
  Result<StatusReply> reply;
};

// In a summary, nodes in the same state share a line, and each keyspace has one line for its
// replicas instead of a column.
enum class Detail : std::uint8_t { each_node, summary };

std::string nodes_text(const std::vector<NodeRow>& rows, Detail detail);
// Where the replicas are, and which failures each keyspace tolerates.
std::string keyspaces_text(const admin::Survey& survey, Detail detail);
// The anti-entropy runs and moves of an ap keyspace.
std::string partitions_text(const admin::Survey& survey, const std::string& keyspace);

}  // namespace rift::cli
