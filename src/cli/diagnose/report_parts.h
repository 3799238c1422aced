// What the diagnostic commands share: how they find a keyspace, and print times, values and nodes.
// Pure.
#pragma once

#include <map>
#include <string>

#include "cli/command/json.h"
#include "kv/admin.h"
#include "topology/catalog.h"

namespace rift::cli {

inline constexpr auto inspect_node_limit = std::chrono::seconds(5);
inline constexpr std::size_t shown_bytes_max = 60;

// Errors: unknown_keyspace.
Result<const topology::Keyspace*> keyspace_in(const topology::Catalog& catalog, const std::string& name);

std::string moment_text(WallTime at);
// The role of a replica, for people. JSON keeps the names that the nodes report.
std::string role_text(ReplicaRole role);
WallTime written_at(const Version& version);
// Quotes and escapes at most shown_bytes_max bytes. `part` is taken from a value of `size` bytes.
std::string quoted_start(std::string_view part, std::size_t size);
std::string quoted_start(std::string_view bytes);

// The nodes that did not respond, each with the reason.
Json silent_json(const std::map<NodeId, std::string>& silent);
Json json_role_event(const RoleEvent& event);

}  // namespace rift::cli
