// `rift join`: makes this machine a node of the cluster that has invited it.
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "admin/bootstrap.h"
#include "admin/members.h"
#include "base/text_file.h"
#include "base/wall.h"
#include "cli/admin/init.h"
#include "cli/admin/invitation.h"
#include "cli/admin/invite.h"
#include "cli/admin/setup_command.h"

namespace rift::cli {
namespace {

constexpr std::size_t invitation_bytes_max = 64 * limits::kibi;

// Clients read certificates from files. So the token's key of root lies in a folder meanwhile.
Result<void> become_member(const Machine& machine, const Invitation& invitation, const std::string& address,
                           bool replaces) {
  const TlsFolder root{machine.folder + "/.rift-join"};
  TRY(access::write_identity(root, {.authority = invitation.identity.authority, .own = invitation.root}));
  ::setenv("RIFT_TLS", root.path.c_str(), /*overwrite=*/1);
  const admin::Members members(invitation.endpoints);
  const auto joined = replaces ? members.replace(invitation.node, address) : members.add(address);
  ::setenv("RIFT_TLS", machine.tls().path.c_str(), /*overwrite=*/1);
  std::error_code ignored;
  std::filesystem::remove_all(root.path, ignored);
  if (joined || joined.error().code == Code::already_exists) return {};
  if (joined.error().code == Code::denied)
    return rift::fail(Code::denied, "the cluster does not accept this token; make a new one with `rift invite`");
  return tl::unexpected(joined.error());
}

Result<void> join_machine(const SetupOptions& options) {
  if (options.word.starts_with('{'))
    return rift::fail(Code::invalid,
                      "every user of this machine can see a command line: save the token in a file and name that, or "
                      "say - and paste it");
  const std::string text = TRY(read_text(options.word, invitation_bytes_max));
  const Invitation invitation = TRY(parse_invitation(text));
  if (TRY(access::end_of(invitation.root.certificate)) <= wall_now())
    return rift::fail(Code::invalid, fmt::format("this token has expired; make a new one: rift invite {}",
                                                 to_string(invitation.node)));
  const Machine machine = TRY(prepare_machine(options.machine, invitation.node));
  const std::string address = TRY(set_up_node(machine, invitation.node, invitation.identity));
  TRY(become_member(machine, invitation, address, options.replaces));
  TRY(admin::wait_until_ready({address}));
  const topology::Catalog catalog = TRY(AdminClient(address).catalog());
  write_out("{} serves at {}; the cluster has {} nodes.\nTo administer it from this shell:   . {}\n",
            to_string(invitation.node), address, catalog.members.size(), shell_word(machine.folder + "/env"));
  if (catalog.keyspaces.size() > 1 && !options.replaces)
    write_out("To give it its share of the data:   rift keyspace rebalance\n");
  return {};
}

}  // namespace

void add_machine_setup(CLI::App& app, Context& context) {
  add_init(app, context);
  add_invite(app, context);
  const auto [join_it, joined] =
      add_setup_command(app, context,
                        {.name = "join",
                         .example = " n2.token",
                         .help = "Make this machine a node of the cluster that has invited it",
                         .run = join_machine});
  join_it->add_option("token", joined->word, "The file from `rift invite`; - is stdin")->required();
  join_it->add_flag("--replace", joined->replaces, "A member with this number has died, and its disk is gone for good");
}

}  // namespace rift::cli
