// `rift auth`: the users of a cluster, their roles and their tokens.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "access/token.h"
#include "cli/common/target.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

using UserChangeKind = topology::UserChange::Kind;

struct AuthOptions {
  UserChangeKind kind{};
  Target target;
  std::string user;
  std::map<topology::Role, std::vector<std::string>> keyspaces;
  bool has_no_token = false;
};

std::string roles_text(const topology::User& user) {
  std::vector<std::string> roles;
  for (const topology::Grant& grant : user.grants)
    roles.push_back(fmt::format("{} {}", to_string(grant.role), grant.keyspace));
  return roles.empty() ? "no roles" : fmt::format("{}", fmt::join(roles, ", "));
}

Json users_json(const topology::Catalog& catalog) {
  Json users = Json::array();
  for (const auto& [name, user] : catalog.users) {
    Json roles = Json::object();
    for (const topology::Grant& grant : user.grants) roles.set(grant.keyspace, to_string(grant.role));
    users.push({{"name", name}, {"roles", roles}});
  }
  return {{"schema", "rift.users/1"}, {"users", users}};
}

Result<AdminClient> admin_for(const Target& target) { return AdminClient(TRY(admin_endpoint(target))); }

Output list_users(const Target& target, const Console&) {
  AdminClient admin = TRY(admin_for(target));
  const topology::Catalog catalog = TRY(admin.catalog());
  Output output(users_json(catalog));
  if (catalog.users.empty()) output.note("no users yet: rift auth add NAME --write KEYSPACE");
  for (const auto& [name, user] : catalog.users) output.line("{:<20} {}", name, roles_text(user));
  return output;
}

// In text, the token is all that goes to stdout, so that `> FILE` saves it.
Output changed_user_output(const topology::Catalog& catalog, const std::string& name, const std::string& token) {
  Json document = users_json(catalog);
  if (!token.empty()) document.set("token", token);
  Output output(document);
  if (!token.empty()) output.line("{}", token);
  const auto user = catalog.users.find(name);
  if (user == catalog.users.end()) return output.note("{}: removed", name);
  output.note("{}: {}", name, roles_text(user->second));
  for (const topology::Grant& grant : user->second.grants) {
    if (grant.keyspace != "*" && catalog.find(grant.keyspace) == nullptr)
      output.note("Keyspace {} does not exist yet.", grant.keyspace);
  }
  if (!token.empty()) output.note("The token is shown only once. Clients read it from RIFT_TOKEN or RIFT_TOKEN_FILE.");
  return output;
}

Result<topology::Catalog> send_user_change(const AuthOptions& options, const std::string& token) {
  topology::UserChange change{.kind = options.kind, .user = {.name = options.user}};
  for (const auto& [role, keyspaces] : options.keyspaces) {
    for (const std::string& keyspace : keyspaces) change.user.grants.push_back({.keyspace = keyspace, .role = role});
  }
  if (options.kind == UserChangeKind::grant && change.user.grants.empty())
    return rift::fail(Code::invalid, "specify a role: --read, --write or --admin KEYSPACE");
  if (!token.empty()) change.user.token_hash = access::hash_token(token);
  return TRY(admin_for(options.target)).change_users(change);
}

Output change_user(const AuthOptions& options, const Console&) {
  const bool may_issue_token = options.kind == UserChangeKind::add || options.kind == UserChangeKind::rotate;
  std::string token;
  if (may_issue_token && !options.has_no_token) token = TRY(access::make_token());
  const auto catalog = send_user_change(options, token);
  if (catalog) {
    if (!token.empty()) make_output_private();
    return changed_user_output(*catalog, options.user, token);
  }
  const Error& error = catalog.error();
  const bool may_lack_token = !token.empty() && (!took_no_effect(error.code) || error.code == Code::already_exists);
  if (!may_lack_token) return refusal(error);
  return refusal(error,
                 "rift auth rotate " + shell_word(options.user) + options.target.flag() + "   (issues a new token)");
}

void add_role_flags(Command& command, AuthOptions& options) {
  using topology::Role;
  for (const auto& [role, help] :
       {std::pair{Role::read, "Keyspaces that the user may read; '*' means all"},
        {Role::write, "Keyspaces that the user may read and write"},
        {Role::admin, "Keyspaces that the user may also create, alter and drop; '*' makes a cluster administrator"}}) {
    const std::string name = fmt::format("--{}", to_string(role));
    command.add(name, options.keyspaces[role], help).comma_separated().one_word().offers(Offer::keyspaces);
  }
}

Command user_change(UserChangeKind kind, About about) {
  Command command(std::move(about));
  auto& options = command.runs(change_user);
  options.kind = kind;
  command.add("user", options.user, "User name: lowercase letters, digits, '-' and '_'")
      .required()
      .offers(Offer::users);
  if (kind == UserChangeKind::add || kind == UserChangeKind::grant) add_role_flags(command, options);
  if (kind == UserChangeKind::add)
    command.add("--no-token", options.has_no_token,
                "Issue no token; the user authenticates with a certificate from `rift certs client`");
  if (kind == UserChangeKind::revoke)
    command.add("keyspaces", options.keyspaces[topology::Role::read], "Keyspaces, as listed by `rift auth ls`")
        .required()
        .comma_separated()
        .offers(Offer::keyspaces);
  add_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace

Command auth_command() {
  return Command({.name = "auth",
                  .group = HelpGroup::run_a_cluster,
                  .position = 80,
                  .summary = "Manage users, roles and tokens",
                  .example = "rift auth add shop --write carts --read bank > shop.token"});
}

Command auth_add_command() {
  return user_change(UserChangeKind::add, {.name = "auth add",
                                           .summary = "Add a user, and print its token",
                                           .example = "rift auth add shop --write carts --read bank > shop.token"});
}

Command auth_ls_command() {
  Command command(
      {.name = "auth ls", .summary = "List users; non-administrators see only themselves", .example = "rift auth ls"});
  add_target(command, command.runs(list_users));
  command.add_format();
  return command;
}

Command auth_grant_command() {
  return user_change(UserChangeKind::grant, {.name = "auth grant",
                                             .summary = "Set the roles of a user in the named keyspaces",
                                             .example = "rift auth grant shop --write bank"});
}

Command auth_revoke_command() {
  return user_change(UserChangeKind::revoke, {.name = "auth revoke",
                                              .summary = "Revoke the roles of a user in the named keyspaces",
                                              .example = "rift auth revoke shop bank"});
}

Command auth_rotate_command() {
  return user_change(UserChangeKind::rotate, {.name = "auth rotate",
                                              .summary = "Issue a new token; the old one stops working immediately",
                                              .example = "rift auth rotate shop > shop.token"});
}

Command auth_rm_command() {
  return user_change(
      UserChangeKind::remove,
      {.name = "auth rm",
       .summary = "Remove a user; its token stops working, and so do its certificates unless the name is added again",
       .example = "rift auth rm shop"});
}

}  // namespace rift::cli
