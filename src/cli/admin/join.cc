// `rift join`: makes this machine a node of the cluster that has invited it.
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include "access/sealed_key.h"
#include "admin/bootstrap.h"
#include "admin/members.h"
#include "base/text_file.h"
#include "base/wall.h"
#include "cli/admin/invitation.h"
#include "cli/admin/setup_command.h"
#include "topology/join_user.h"
#include "topology/owners.h"

namespace rift::cli {
namespace {

constexpr std::size_t invitation_bytes_max = 64 * limits::kibi;

// True if `node` is a member whose data directory is in use neither at its own address nor at
// `address`.
bool needs_replacement(const admin::Members& members, NodeId node, const std::string& address) {
  const auto map = members.catalog();
  if (!map || !topology::is_active(*map, node)) return false;
  const topology::Member& member = *map->member(node);
  const auto runs_at = [&](const std::string& at) {
    const auto reply = AdminClient(at).identity();
    return reply && reply->identity.disk == member.disk;
  };
  return !runs_at(member.client_address) && !runs_at(address);
}

Result<topology::Catalog> add_or_replace(const Invitation& invitation, const std::string& address,
                                         const SetupOptions& options) {
  const admin::Members members(invitation.endpoints);
  if (options.replaces)
    return members.replace(invitation.node, address,
                           options.accepts_loss ? admin::OnLoss::accept : admin::OnLoss::refuse);
  auto added = members.add(address);
  if (added || added.error().code != Code::invalid || !needs_replacement(members, invitation.node, address))
    return added;
  return rift::fail(Code::invalid, to_string(invitation.node) +
                                       " is already a member; if its data is lost, use `rift join --replace`");
}

// Clients read certificates from files. So a key of the token lies here while it is in use.
TlsFolder token_folder(const Machine& machine) { return {machine.folder + "/.rift-join"}; }

// Asks every member, because one may be down, or may not have heard of the invitation yet.
Result<std::string> fetch_secret(const Invitation& invitation, const TlsFolder& tls) {
  TRY(access::write_identity(tls, {.authority = invitation.identity.authority, .own = invitation.of_user}));
  Error last{Code::unreachable, ""};
  bool is_denied = false;
  for (const std::string& endpoint : invitation.endpoints) {
    const auto map =
        AdminClient(endpoint, std::chrono::seconds(5), {.tls = tls.path, .uses_environment = false}).catalog();
    if (map && map->users.contains(invitation.user)) return map->users.at(invitation.user).token_hash;
    is_denied = is_denied || map.has_value() || map.error().code == Code::denied;
    if (!map && map.error().code != Code::denied) last = {map.error().code, endpoint + ": " + map.error().detail};
  }
  if (!is_denied) return Failed(last);
  if (!last.detail.empty())
    return rift::fail(Code::denied,
                      "this token was already used or revoked, or only unreachable members know it: " + last.detail);
  return rift::fail(Code::denied, "this token was already used or revoked; create a new one: rift invite " +
                                      to_string(invitation.node));
}

// Decrypts the token's keys. A machine that has already joined with it needs only its own files.
Result<Invitation> unseal_invitation(Invitation invitation, const Machine& machine) {
  if (invitation.user.empty()) return invitation;
  TRY(make_machine_folder(machine));
  const auto secret = fetch_secret(invitation, token_folder(machine));
  std::error_code ignored;
  std::filesystem::remove_all(token_folder(machine).path, ignored);
  if (secret) {
    invitation.identity.own.key = TRY(access::unseal_key(invitation.identity.own.key, *secret));
    invitation.root.key = TRY(access::unseal_key(invitation.root.key, *secret));
    return invitation;
  }
  const auto held = access::read_identity(machine.tls());
  if (!held || held->own.certificate != invitation.identity.own.certificate) return Failed(secret.error());
  invitation.root = invitation.identity.own = held->own;
  return invitation;
}

// Every token for this node would open a key of a member.
Result<topology::Catalog> revoke_invitations(NodeId node, const std::string& address) {
  TRY(admin::wait_until_ready({address}));
  AdminClient admin(address);
  topology::Catalog catalog = TRY(admin.catalog());
  for (const auto& [name, user] : catalog.users) {
    if (const auto invited = topology::JoinUser::named(name); !invited || invited->node != node) continue;
    const auto removed = admin.change_users({.kind = topology::UserChange::Kind::remove, .user = {.name = name}});
    if (!removed) tell("A token may still be valid ({}). Revoke it: rift auth rm {}\n", removed.error().detail, name);
  }
  return catalog;
}

Result<void> become_member(const Machine& machine, const Invitation& invitation, const std::string& address,
                           const SetupOptions& options) {
  const TlsFolder root = token_folder(machine);
  TRY(access::write_identity(root, {.authority = invitation.identity.authority, .own = invitation.root}));
  ::setenv("RIFT_TLS", root.path.c_str(), /*overwrite=*/1);
  const auto joined = add_or_replace(invitation, address, options);
  ::setenv("RIFT_TLS", machine.tls().path.c_str(), /*overwrite=*/1);
  std::error_code ignored;
  std::filesystem::remove_all(root.path, ignored);
  if (joined || joined.error().code == Code::already_exists) return {};
  if (joined.error().code == Code::denied)
    return rift::fail(Code::denied, "the cluster does not accept this token; create a new one with `rift invite`");
  return Failed(joined.error());
}

Result<Output> join_machine(const SetupOptions& options) {
  if (options.word.starts_with('{'))
    return rift::fail(
        Code::invalid,
        "a token on the command line is visible to other users; pass a file name, or - to read the token from stdin");
  const std::string text = TRY(read_text(options.word, invitation_bytes_max));
  Invitation invitation = TRY(parse_invitation(text));
  if (TRY(access::end_of(invitation.root.certificate)) <= wall_now())
    return rift::fail(Code::invalid, fmt::format("this token has expired; create a new one: rift invite {}",
                                                 to_string(invitation.node)));
  const Machine machine = TRY(prepare_machine(options.machine, invitation.node));
  invitation = TRY(unseal_invitation(invitation, machine));
  const RunningNode node = TRY(set_up_node(machine, invitation.node, invitation.identity));
  const std::string& address = node.address;
  const auto joined = become_member(machine, invitation, address, options);
  // After any other error, the cluster may already count on this node.
  const bool is_refused = !joined && (joined.error().code == Code::invalid || joined.error().code == Code::denied);
  if (is_refused && stop_unused_node(machine, node)) {
    tell("The node on this machine was stopped, because it could not join.\n");
  } else {
    report_process(machine, node);
  }
  if (!joined) return Failed(joined.error());
  auto revoked = revoke_invitations(invitation.node, address);
  if (!revoked) tell("The token is still valid. Repeat this command to finish, which revokes it.\n");
  const topology::Catalog catalog = TRY(std::move(revoked));
  Output output;
  output.line("{} serves at {}; the cluster has {} nodes.\nTo administer it from this shell:   . {}",
              to_string(invitation.node), address, catalog.members.size(), shell_word(machine.folder + "/env"));
  if (catalog.keyspaces.size() > 1 && !options.replaces)
    output.line("To give it its share of the data:   rift keyspace rebalance");
  return output;
}

}  // namespace

Command join_command() {
  Command command({.name = "join",
                   .group = HelpGroup::run_a_cluster,
                   .position = 30,
                   .summary = "Add this machine to a cluster, using a token from `rift invite`",
                   .example = "rift join n2.token"});
  auto& options = add_setup(command, join_machine);
  add_machine_flags(command, options.machine);
  command.add("token", options.word, "Token file from `rift invite`; - reads stdin").required();
  command.add("--replace", options.replaces, "Replace the dead member with this ID, whose data is permanently lost");
  command.add("--accept-loss", options.accepts_loss, "Proceed even if writes that only the dead member had may be lost")
      .needs("--replace");
  return command;
}

}  // namespace rift::cli
