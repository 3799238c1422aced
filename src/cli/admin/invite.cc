// `rift invite`: prints the token with which another machine joins.
#include <fmt/format.h>

#include "access/sealed_key.h"
#include "access/token.h"
#include "base/address.h"
#include "base/node_name.h"
#include "base/wall.h"
#include "cli/admin/invitation.h"
#include "cli/admin/old_authority.h"
#include "cli/admin/setup_command.h"
#include "client/admin.h"
#include "server/config.h"
#include "topology/join_user.h"
#include "topology/users.h"

namespace rift::cli {
namespace {

constexpr std::chrono::hours invitation_life{24};

// These users give no access any more. If one stays, the next invitation removes it.
void remove_expired_invitations(AdminClient& admin, const topology::Catalog& catalog) {
  for (const auto& [name, user] : catalog.users) {
    if (const auto invited = topology::JoinUser::named(name); !invited || invited->end > wall_now()) continue;
    if (!admin.change_users({.kind = topology::UserChange::Kind::remove, .user = {.name = name}})) return;
  }
}

// Encrypts the keys, and leaves their secret with the cluster.
Result<Invitation> seal_invitation(Invitation invitation, const access::KeyPair& authority, AdminClient& admin) {
  const std::string secret = access::hash_token(TRY(access::make_token()));
  invitation.identity.own.key = TRY(access::seal_key(invitation.identity.own.key, secret));
  invitation.root.key = TRY(access::seal_key(invitation.root.key, secret));
  invitation.user = topology::JoinUser{.node = invitation.node, .end = wall_now() + invitation_life}.name();
  invitation.of_user = TRY(access::issue(authority, {.user = invitation.user, .life = invitation_life})).own;
  const topology::Grant all{.keyspace = std::string(topology::every_keyspace), .role = topology::Role::admin};
  const topology::UserChange add{.user = {.name = invitation.user, .token_hash = secret, .grants = {all}}};
  if (const auto added = admin.change_users(add); !added)
    return rift::fail(added.error().code,
                      added.error().detail + "; an invitation adds a user, which needs a quorum: see `rift doctor`");
  return invitation;
}

Output invitation_output(const Invitation& invitation, const topology::Catalog& catalog) {
  Output output;
  output.text(invitation_text(invitation));
  output.note(
      "This token gives full access to the cluster until {} has joined with it, for {} hours at most. To revoke it: "
      "rift auth rm {}",
      to_string(invitation.node), invitation_life.count(), invitation.user);
  return output.note(
      "Copy this token to the new machine over a secure channel, run `rift join{} FILE` there, and delete both "
      "copies.",
      catalog.member(invitation.node) != nullptr ? " --replace" : "");
}

Result<Output> invite_machine(const SetupOptions& options) {
  const Machine& machine = options.machine;
  const auto authority = access::read_authority(machine.authority_folder());
  if (!authority)
    return rift::fail(Code::invalid,
                      fmt::format("{}; run this as root on the machine where you ran `rift init`, with the same "
                                  "--etc, or restore the backup of the CA to {}",
                                  authority.error().detail, machine.authority_folder()));
  const server::Config config =
      TRY(server::load_config({.path = machine.config_path(), .overrides = {}, .environment = {}}));
  const std::string trusted = TRY(access::read_identity(config.tls)).authority;
  if (trusted.find(authority->certificate) == std::string::npos)
    return rift::fail(Code::invalid,
                      machine.authority_folder() +
                          " is not the CA of this node's cluster. If you have rotated the CA, replace that directory "
                          "with the new CA; otherwise run this on the machine that has it");
  warn_of_old_authority(config.tls, *authority, machine.authority_folder());
  Address own = TRY(parse_address(config.listen));
  if (is_wildcard(own.host)) own.host = "127.0.0.1";
  AdminClient admin(to_string(own), std::chrono::seconds(5), {.tls = config.tls.path, .uses_environment = false});
  const topology::Catalog catalog = TRY(admin.catalog());
  Invitation invitation{.node = TRY(parse_node(options.word)), .endpoints = {}, .identity = {}};
  for (const auto& [node, member] : catalog.members) {
    if (node != invitation.node) invitation.endpoints.push_back(member.client_address);
  }
  if (invitation.node == config.node)
    return rift::fail(Code::invalid, fmt::format("{} is this machine; invite another node ID", to_string(config.node)));
  invitation.identity =
      TRY(access::issue(*authority, {.node = invitation.node, .hosts = options.hosts, .life = node_certificate_life}));
  invitation.root =
      TRY(access::issue(*authority, {.user = std::string(topology::root_user), .life = invitation_life})).own;
  invitation.identity.authority = trusted;  // during a rotation, the members have either CA
  remove_expired_invitations(admin, catalog);
  invitation = TRY(seal_invitation(invitation, *authority, admin));
  make_output_private();
  return invitation_output(invitation, catalog);
}

}  // namespace

Command invite_command() {
  Command command({.name = "invite",
                   .group = HelpGroup::run_a_cluster,
                   .position = 20,
                   .summary = "Print a join token for another machine",
                   .example = "rift invite n2 > n2.token"});
  auto& options = add_setup(command, invite_machine);
  command
      .add("node", options.word,
           "ID of the new node, such as n2; reusing the ID of a lost node makes its key valid again")
      .required()
      .offers(Offer::nodes);
  command
      .add("--host", options.hosts,
           "Host names and IP addresses of the new node that Redis clients and Prometheus will connect to")
      .comma_separated()
      .one_word();
  return command;
}

}  // namespace rift::cli
