#include "cli/admin/invitation.h"

#include <nlohmann/json.hpp>

#include "base/address.h"

namespace rift::cli {
namespace {

constexpr std::string_view invitation_schema = "rift.invitation/2";
constexpr std::string_view unsealed_schema = "rift.invitation/1";

}  // namespace

std::string invitation_text(const Invitation& invitation) {
  const nlohmann::ordered_json text = {{"schema", invitation_schema},
                                       {"node", invitation.node.value()},
                                       {"endpoints", invitation.endpoints},
                                       {"authority", invitation.identity.authority},
                                       {"certificate", invitation.identity.own.certificate},
                                       {"key", invitation.identity.own.key},
                                       {"root_certificate", invitation.root.certificate},
                                       {"root_key", invitation.root.key},
                                       {"user", invitation.user},
                                       {"user_certificate", invitation.of_user.certificate},
                                       {"user_key", invitation.of_user.key}};
  return text.dump() + "\n";
}

Result<Invitation> parse_invitation(const std::string& text) {
  const auto none = rift::fail(Code::invalid, "the join token is invalid or incomplete; create one with `rift invite`");
  try {
    const auto given = nlohmann::ordered_json::parse(text);
    const auto schema = given.at("schema").get<std::string>();
    if (schema != invitation_schema && schema != unsealed_schema) return none;
    Invitation invitation{
        .node = NodeId(given.at("node").get<std::uint32_t>()),
        .endpoints = given.at("endpoints").get<std::vector<std::string>>(),
        .identity = {.authority = given.at("authority"),
                     .own = {.certificate = given.at("certificate"), .key = given.at("key")}},
        // A token of an earlier release has only the node's key.
        .root = {.certificate = given.at(given.contains("root_key") ? "root_certificate" : "certificate"),
                 .key = given.at(given.contains("root_key") ? "root_key" : "key")}};
    if (schema == invitation_schema) {
      invitation.user = given.at("user").get<std::string>();
      invitation.of_user = {.certificate = given.at("user_certificate"), .key = given.at("user_key")};
    }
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
