#include "cli/admin/invitation.h"

#include <algorithm>
#include <cstdint>

#include "base/address.h"
#include "cli/command/json.h"

namespace rift::cli {
namespace {

constexpr std::string_view invitation_schema = "rift.invitation/2";
constexpr std::string_view unsealed_schema = "rift.invitation/1";
// Json copies a member by recursion, so deep nesting would overflow the stack.
constexpr std::ptrdiff_t invitation_brackets_max = 1000;

Failed no_invitation() {
  return rift::fail(Code::invalid, "the join token is invalid or incomplete; create one with `rift invite`");
}

Result<std::string> invitation_field(const Json& field) {
  if (!field.is_text()) return no_invitation();
  return field.text();
}

// The members `prefix`certificate and `prefix`key.
Result<access::KeyPair> invitation_keys(const Json& given, const std::string& prefix) {
  access::KeyPair keys;
  keys.certificate = TRY(invitation_field(given[prefix + "certificate"]));
  keys.key = TRY(invitation_field(given[prefix + "key"]));
  return keys;
}

}  // namespace

std::string invitation_text(const Invitation& invitation) {
  const Json text = {{"schema", invitation_schema},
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
  if (std::ranges::count(text, '[') + std::ranges::count(text, '{') > invitation_brackets_max) return no_invitation();
  const Json given = Json::parse(text);
  const std::string schema = given["schema"].text();
  if (schema != invitation_schema && schema != unsealed_schema) return no_invitation();
  const double node = given["node"].number();
  if (node < 1 || node > UINT32_MAX) return no_invitation();
  Invitation invitation{.node = NodeId(static_cast<std::uint32_t>(node)), .endpoints = {}, .identity = {}};
  for (const Json& endpoint : given["endpoints"].elements()) {
    if (!check_endpoint(endpoint.text())) return no_invitation();
    invitation.endpoints.push_back(endpoint.text());
  }
  if (invitation.endpoints.empty()) return no_invitation();
  invitation.identity.authority = TRY(invitation_field(given["authority"]));
  invitation.identity.own = TRY(invitation_keys(given, ""));
  // A token of an earlier release has only the node's key.
  invitation.root = TRY(invitation_keys(given, given["root_key"].is_null() ? "" : "root_"));
  if (schema == unsealed_schema) return invitation;
  invitation.user = TRY(invitation_field(given["user"]));
  invitation.of_user = TRY(invitation_keys(given, "user_"));
  return invitation;
}

}  // namespace rift::cli
