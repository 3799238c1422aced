#include "cli/admin/invite.h"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "base/address.h"
#include "chaos/live/network.h"
#include "cli/admin/invitation.h"
#include "cli/admin/setup_command.h"
#include "client/admin.h"
#include "server/config.h"
#include "topology/users.h"

namespace rift::cli {
namespace {

constexpr std::chrono::hours invitation_life{24};

Result<void> invite_machine(const SetupOptions& options) {
  const Machine& machine = options.machine;
  const auto authority = access::read_authority(machine.authority_folder());
  if (!authority)
    return rift::fail(Code::invalid,
                      authority.error().detail + "; run this as root on the machine where you ran `rift init`");
  const server::Config config =
      TRY(server::load_config({.path = machine.config_path(), .overrides = {}, .environment = {}}));
  if (TRY(access::read_identity(config.tls)).authority.find(authority->certificate) == std::string::npos)
    return rift::fail(Code::invalid, machine.authority_folder() +
                                         " is not the CA of this node's cluster; run this on the machine that has it");
  Address own = TRY(parse_address(config.listen));
  if (is_wildcard(own.host)) own.host = "127.0.0.1";
  const topology::Catalog catalog =
      TRY(AdminClient(to_string(own), std::chrono::seconds(5), {.tls = config.tls.path}).catalog());
  Invitation invitation{.node = TRY(chaos::live::parse_node(options.word)), .endpoints = {}, .identity = {}};
  for (const auto& [node, member] : catalog.members) {
    if (node != invitation.node) invitation.endpoints.push_back(member.client_address);
  }
  if (invitation.node == config.node)
    return rift::fail(Code::invalid, fmt::format("{} is this machine; invite another node ID", to_string(config.node)));
  invitation.identity =
      TRY(access::issue(*authority, {.node = invitation.node, .hosts = options.hosts, .life = node_certificate_life}));
  invitation.root =
      TRY(access::issue(*authority, {.user = std::string(topology::root_user), .life = invitation_life})).own;
  make_output_private();
  write_out("{}", invitation_text(invitation));
  tell(
      "This token gives full access to the cluster for {} hours. After that, it still gives full access as long as {} "
      "is a member.\n",
      invitation_life.count(), to_string(invitation.node));
  tell(
      "Copy this token to the new machine over a secure channel, run `rift join{} FILE` there, and delete both "
      "copies.\n",
      catalog.member(invitation.node) != nullptr ? " --replace" : "");
  return {};
}

}  // namespace

void add_invite(CLI::App& app, Context& context) {
  const auto [invite_it, invited] = add_setup_command(app, context,
                                                      {.name = "invite",
                                                       .example = " n2 > n2.token",
                                                       .help = "Print a join token for another machine",
                                                       .run = invite_machine});
  invite_it->add_option("node", invited->word, "ID of the new node, such as n2")->required();
  invite_it
      ->add_option("--host", invited->hosts,
                   "Host names and IP addresses of the new node that Redis clients and Prometheus will connect to")
      ->delimiter(',')
      ->allow_extra_args(false);
}

}  // namespace rift::cli
