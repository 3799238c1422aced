#include "cli/admin/invitation.h"

#include <nlohmann/json.hpp>

#include "base/address.h"

namespace rift::cli {
namespace {

constexpr std::string_view invitation_schema = "rift.invitation/1";

}  // namespace

std::string invitation_text(const Invitation& invitation) {
  const nlohmann::ordered_json text = {{"schema", invitation_schema},
                                       {"node", invitation.node.value()},
                                       {"endpoints", invitation.endpoints},
                                       {"authority", invitation.identity.authority},
                                       {"certificate", invitation.identity.own.certificate},
                                       {"key", invitation.identity.own.key},
                                       {"root_certificate", invitation.root.certificate},
                                       {"root_key", invitation.root.key}};
  return text.dump() + "\n";
}

Result<Invitation> parse_invitation(const std::string& text) {
  const auto none = rift::fail(Code::invalid, "the join token is invalid or incomplete; create one with `rift invite`");
  try {
    const auto given = nlohmann::ordered_json::parse(text);
    if (given.at("schema").get<std::string>() != invitation_schema) return none;
    const Invitation invitation{
        .node = NodeId(given.at("node").get<std::uint32_t>()),
        .endpoints = given.at("endpoints").get<std::vector<std::string>>(),
        .identity = {.authority = given.at("authority"),
                     .own = {.certificate = given.at("certificate"), .key = given.at("key")}},
        // A token of an earlier release has only the node's key.
        .root = {.certificate = given.at(given.contains("root_key") ? "root_certificate" : "certificate"),
                 .key = given.at(given.contains("root_key") ? "root_key" : "key")}};
    for (const std::string& endpoint : invitation.endpoints) {
      if (!check_endpoint(endpoint)) return none;
    }
    if (invitation.node == NodeId() || invitation.endpoints.empty()) return none;
    return invitation;
  } catch (const nlohmann::json::exception&) {
    return none;
  }
}

}  // namespace rift::cli
