// `rift init`, `rift invite` and `rift join`: a closed cluster with one node on each machine.
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "admin/bootstrap.h"
#include "admin/members.h"
#include "base/address.h"
#include "base/text_file.h"
#include "base/wall.h"
#include "chaos/live/network.h"
#include "cli/admin/invitation.h"
#include "cli/admin/machine.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "server/config.h"
#include "topology/users.h"

namespace rift::cli {
namespace {

constexpr std::chrono::days authority_life{3650};
constexpr std::chrono::days node_certificate_life{365};
constexpr std::chrono::hours invitation_life{24};
constexpr std::size_t invitation_bytes_max = 64 * limits::kibi;
constexpr NodeId first_node{1};

struct SetupOptions {
  Machine machine;
  std::string word;  // the node to invite, or the file of the token
  std::vector<std::string> hosts;
  bool replaces = false;
};

Result<void> init_machine(const SetupOptions& options) {
  const Machine machine = TRY(prepare_machine(options.machine, first_node));
  std::error_code ignored;
  // The service must be able to enter it.
  std::filesystem::create_directories(machine.folder, ignored);
  if (!std::filesystem::exists(machine.authority_folder() + "/ca.crt", ignored)) {
    if (std::filesystem::exists(machine.tls().certificate(), ignored))
      return rift::fail(Code::already_exists, "this machine is set up already, by an authority that is kept elsewhere");
    const access::KeyPair made = TRY(access::make_authority(authority_life));
    TRY(access::write_authority(machine.authority_folder(), made));
  }
  const access::KeyPair authority = TRY(access::read_authority(machine.authority_folder()));
  const access::Identity identity =
      TRY(access::issue(authority, {.node = first_node, .hosts = own_hosts(machine), .life = node_certificate_life}));
  const std::string address = TRY(set_up_node(machine, first_node, identity));
  if (TRY(AdminClient(address).identity()).identity.cluster.is_zero()) TRY(admin::found_cluster({address}));
  TRY(admin::wait_until_ready({address}));
  const std::string etc = machine.folder == Machine::usual_folder ? "" : " --etc " + shell_word(machine.folder);
  write_out(
      "n1 serves at {}, closed to strangers.\n"
      "To administer it from this shell:   . {}\n"
      "For each further machine:           rift invite n2{} > n2.token\n"
      "and there:                          rift join n2.token\n",
      address, shell_word(machine.folder + "/env"), etc);
  return {};
}

Result<void> invite_machine(const SetupOptions& options) {
  const Machine& machine = options.machine;
  const auto authority = access::read_authority(machine.authority_folder());
  if (!authority)
    return rift::fail(Code::invalid, authority.error().detail + "; run this as root on the machine of `rift init`");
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
    return rift::fail(Code::invalid, fmt::format("{} is this machine; invite another number", to_string(config.node)));
  invitation.identity =
      TRY(access::issue(*authority, {.node = invitation.node, .hosts = options.hosts, .life = node_certificate_life}));
  invitation.root =
      TRY(access::issue(*authority, {.user = std::string(topology::root_user), .life = invitation_life})).own;
  make_output_private();
  write_out("{}", invitation_text(invitation));
  tell("This token gives full access to the cluster for {} hours, and after that while {} is a member.\n",
       invitation_life.count(), to_string(invitation.node));
  tell("Copy this token to the new machine over a safe line, run `rift join{} FILE` there, and delete both copies.\n",
       catalog.member(invitation.node) != nullptr ? " --replace" : "");
  return {};
}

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
  const auto add_verb = [&](const std::string& name, const char* example, const char* help,
                            Result<void> (*run_verb)(const SetupOptions&)) {
    auto options = std::make_shared<SetupOptions>();
    Machine& machine = options->machine;
    CLI::App* verb = app.add_subcommand(name, help);
    verb->footer(fmt::format("Example:  rift {}{}", name, example));
    refuse_empty(
        verb->add_option("--etc", machine.folder, "The folder of the settings and certificates")->capture_default_str(),
        "no folder");
    if (name != "invite") {
      refuse_empty(verb->add_option("--data", machine.data, "The folder of the data")->capture_default_str(),
                   "no folder");
      verb->add_option(
          "--host", machine.host,
          "The name or IP address by which others reach this machine (default: that of its default route)");
      add_number(*verb, "--port", machine.port,
                 "For clients. Other nodes use the port 100 above, and metrics the one 1000 above");
    }
    verb->callback([&context, options, run_verb, verb] {
      for (const CLI::Option* option : verb->parse_order()) options->machine.given.insert(option->get_name());
      const auto done = run_verb(*options);
      if (!done)
        context.exit = show_error(
            Format::text, done.error(),
            took_no_effect(done.error().code) ? "" : "the same command again: it goes on where it has stopped");
    });
    return std::pair(verb, options);
  };
  add_verb("init", "",
           "Make this machine the first node of a closed cluster: authority, certificate, settings, service",
           init_machine);
  const auto [invite_it, invited] =
      add_verb("invite", " n2 > n2.token", "Print the token with which another machine joins", invite_machine);
  invite_it->add_option("node", invited->word, "The number that it is to have: n2")->required();
  invite_it
      ->add_option("--host", invited->hosts,
                   "Names and IP addresses by which Redis clients and Prometheus will dial it")
      ->delimiter(',')
      ->allow_extra_args(false);
  const auto [join_it, joined] =
      add_verb("join", " n2.token", "Make this machine a node of the cluster that has invited it", join_machine);
  join_it->add_option("token", joined->word, "The file from `rift invite`; - is stdin")->required();
  join_it->add_flag("--replace", joined->replaces, "A member with this number has died, and its disk is gone for good");
}

}  // namespace rift::cli
