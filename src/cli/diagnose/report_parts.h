// Times, values and nodes as the diagnostic commands print them. Pure.
#pragma once

#include <map>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "kv/admin.h"

namespace rift::cli {

inline constexpr auto inspect_node_limit = std::chrono::seconds(5);
inline constexpr std::size_t shown_bytes_max = 60;

std::string moment_text(WallTime at);
// The role of a replica, for people. JSON keeps the names that the nodes report.
std::string role_text(ReplicaRole role);
WallTime written_at(const Version& version);
// Quotes and escapes at most shown_bytes_max bytes. `part` is taken from a value of `size` bytes.
std::string quoted_start(std::string_view part, std::size_t size);
std::string quoted_start(std::string_view bytes);

// The nodes that did not respond, each with the reason.
nlohmann::ordered_json silent_json(const std::map<NodeId, std::string>& silent);
nlohmann::ordered_json json_role_event(const RoleEvent& event);

}  // namespace rift::cli
