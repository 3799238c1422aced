#include "cli/diagnose/report_parts.h"

#include <fmt/chrono.h>

#include "cli/common/json_parts.h"

namespace rift::cli {

Result<const topology::Keyspace*> keyspace_in(const topology::Catalog& catalog, const std::string& name) {
  if (const topology::Keyspace* keyspace = catalog.find(name)) return keyspace;
  return fail(Code::unknown_keyspace, "there is no keyspace '" + name + "'");
}

std::string moment_text(WallTime at) {
  const auto ms = at.time_since_epoch().count();
  return fmt::format("{:%F %T}.{:03}Z", fmt::gmtime(static_cast<std::time_t>(ms / 1000)), ms % 1000);
}

std::string role_text(ReplicaRole role) {
  if (role == ReplicaRole::none) return "no replica";
  if (role == ReplicaRole::fallback) return "fallback";
  return role == ReplicaRole::owner ? "replica" : std::string(to_string(role));
}

// The lower 16 bits of an hlc are a counter (causal/version.h).
WallTime written_at(const Version& version) { return WallTime(std::chrono::milliseconds(version.hlc >> 16U)); }

std::string quoted_start(std::string_view part, std::size_t size) {
  return Json(part.substr(0, shown_bytes_max)).dump() + (part.size() > shown_bytes_max ? "..." : "") +
         (size > shown_bytes_max ? fmt::format(" ({} bytes)", size) : "");
}
std::string quoted_start(std::string_view bytes) { return quoted_start(bytes, bytes.size()); }

Json silent_json(const std::map<NodeId, std::string>& silent) {
  Json value = Json::array();
  for (const auto& [node, why] : silent) value.push({{"node", node.value()}, {"why", why}});
  return value;
}

Json json_role_event(const RoleEvent& event) {
  return {{"wall_ms", json_number(static_cast<std::uint64_t>(event.at.time_since_epoch().count()))},
          {"role", to_string(event.role)},
          {"term", json_number(event.term.value())},
          {"leader", event.leader.value()},
          {"reason", event.reason}};
}

}  // namespace rift::cli
