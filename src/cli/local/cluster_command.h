// What the subcommands of `rift cluster` share. Main thread only.
#pragma once

#include <string>
#include <string_view>

#include "cli/command/command.h"

namespace rift::cli {

// Exits with `usage` where a data verb would exit with `not_done`: no client request has failed.
inline Output cluster_refusal(const Error& error, std::string_view hint = {}) {
  return error.code == Code::unreachable ? refusal(error, hint) : usage_error(error, hint);
}

inline Json node_action_json(std::string_view action, std::string_view node) {
  return {{"schema", "rift.cluster_node/1"}, {"did", action}, {"node", node}};
}

inline void add_cluster_node(Command& command, std::string& node) {
  command.add("node", node, "n1, n2, ..., or a region").required().offers(Offer::nodes);
}

inline void add_allow_teaching(Command& command, bool& is_allowed) {
  command.add(
      "--allow-teaching", is_allowed,
      "New cluster only: allow unsafe keyspace options that are meant for teaching and can lose acknowledged writes");
}

}  // namespace rift::cli
