// `rift auth`: the users of a cluster, their roles and their tokens.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "access/token.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

struct AuthOptions {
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

json users_json(const topology::Catalog& catalog) {
  json users = json::array();
  for (const auto& [name, user] : catalog.users) {
    json roles = json::object();
    for (const topology::Grant& grant : user.grants) roles[grant.keyspace] = to_string(grant.role);
    users.push_back({{"name", name}, {"roles", roles}});
  }
  return {{"schema", "rift.users/1"}, {"users", users}};
}

Result<AdminClient> admin_for(const Target& target) { return AdminClient(TRY(admin_endpoint(target))); }

Exit list_users(const Context& context, const AuthOptions& options) {
  auto admin = admin_for(options.target);
  const auto catalog = admin ? admin->catalog() : Failed(admin.error());
  if (!catalog) return show_error(context.format, catalog.error());
  if (context.format == Format::json) {
    write_json(users_json(*catalog));
    return Exit::done;
  }
  if (catalog->users.empty()) tell("no users yet: rift auth add NAME --write KEYSPACE\n");
  for (const auto& [name, user] : catalog->users) write_out("{:<20} {}\n", name, roles_text(user));
  return Exit::done;
}

// In text, the token is all that goes to stdout, so that `> FILE` saves it.
void show_change(const Context& context, const topology::Catalog& catalog, const std::string& name,
                 const std::string& token) {
  if (!token.empty()) make_output_private();
  if (context.format == Format::json) {
    json value = users_json(catalog);
    if (!token.empty()) value["token"] = token;
    return write_json(value);
  }
  const auto user = catalog.users.find(name);
  if (!token.empty()) write_out("{}\n", token);
  tell("{}: {}\n", name, user == catalog.users.end() ? "removed" : roles_text(user->second));
  if (user == catalog.users.end()) return;
  for (const topology::Grant& grant : user->second.grants) {
    if (grant.keyspace != "*" && catalog.find(grant.keyspace) == nullptr)
      tell("Keyspace {} does not exist yet.\n", grant.keyspace);
  }
  if (!token.empty()) tell("The token is shown only once. Clients read it from RIFT_TOKEN or RIFT_TOKEN_FILE.\n");
}

Exit change_user(const Context& context, const AuthOptions& options, topology::UserChange::Kind kind) {
  using Kind = topology::UserChange::Kind;
  std::string token;
  const auto catalog = [&]() -> Result<topology::Catalog> {
    topology::UserChange change{.kind = kind, .user = {.name = options.user}};
    for (const auto& [role, keyspaces] : options.keyspaces) {
      for (const std::string& keyspace : keyspaces) change.user.grants.push_back({.keyspace = keyspace, .role = role});
    }
    if (kind == Kind::grant && change.user.grants.empty())
      return rift::fail(Code::invalid, "specify a role: --read, --write or --admin KEYSPACE");
    if ((kind == Kind::add || kind == Kind::rotate) && !options.has_no_token) token = TRY(access::make_token());
    if (!token.empty()) change.user.token_hash = access::hash_token(token);
    return TRY(admin_for(options.target)).change_users(change);
  }();
  if (catalog) {
    show_change(context, *catalog, options.user, token);
    return Exit::done;
  }
  const bool may_lack_token =
      !token.empty() && (!took_no_effect(catalog.error().code) || catalog.error().code == Code::already_exists);
  return show_error(context.format, catalog.error(),
                    may_lack_token ? "rift auth rotate " + shell_word(options.user) + options.target.flag() +
                                         "   (issues a new token)"
                                   : "");
}

void add_role_options(CLI::App& verb, AuthOptions& options) {
  using topology::Role;
  for (const auto& [role, help] :
       {std::pair{Role::read, "Keyspaces that the user may read; '*' means all"},
        {Role::write, "Keyspaces that the user may read and write"},
        {Role::admin, "Keyspaces that the user may also create, alter and drop; '*' makes a cluster administrator"}}) {
    verb.add_option(fmt::format("--{}", to_string(role)), options.keyspaces[role], help)
        ->delimiter(',')
        ->allow_extra_args(false);
  }
}

}  // namespace

void add_auth(CLI::App& app, Context& context) {
  using Kind = topology::UserChange::Kind;
  CLI::App* group = app.add_subcommand("auth", "Manage users, roles and tokens");
  group->require_subcommand(1);
  group->footer("Example:  rift auth add shop --write carts --read bank > shop.token");
  const auto add_verb = [&](const std::string& name, const char* example, const char* help, std::optional<Kind> kind) {
    auto options = std::make_shared<AuthOptions>();
    CLI::App* verb = group->add_subcommand(name, help);
    verb->footer(fmt::format("Example:  rift auth {}{}", name, example));
    if (kind) verb->add_option("user", options->user, "User name: lowercase letters, digits, '-' and '_'")->required();
    if (kind == Kind::add || kind == Kind::grant) add_role_options(*verb, *options);
    if (kind == Kind::add)
      verb->add_flag("--no-token", options->has_no_token,
                     "Issue no token; the user authenticates with a certificate from `rift certs client`");
    if (kind == Kind::revoke)
      verb->add_option("keyspaces", options->keyspaces[topology::Role::read], "Keyspaces, as listed by `rift auth ls`")
          ->required()
          ->delimiter(',');
    add_target(*verb, options->target);
    add_format(*verb, context);
    verb->callback([&context, options, kind] {
      context.exit = kind ? change_user(context, *options, *kind) : list_users(context, *options);
    });
  };
  add_verb("add", " shop --write carts --read bank > shop.token", "Add a user, and print its token", Kind::add);
  add_verb("ls", "", "List users; non-administrators see only themselves", std::nullopt);
  add_verb("grant", " shop --write bank", "Set the roles of a user in the named keyspaces", Kind::grant);
  add_verb("revoke", " shop bank", "Revoke the roles of a user in the named keyspaces", Kind::revoke);
  add_verb("rotate", " shop > shop.token", "Issue a new token; the old one stops working immediately", Kind::rotate);
  add_verb("rm", " shop",
           "Remove a user; its token stops working, and so do its certificates unless the name is added again",
           Kind::remove);
}

}  // namespace rift::cli
