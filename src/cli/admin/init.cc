#include "cli/admin/init.h"

#include <filesystem>

#include "admin/bootstrap.h"
#include "cli/admin/setup_command.h"

namespace rift::cli {
namespace {

constexpr std::chrono::days authority_life{3650};
constexpr NodeId first_node{1};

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

}  // namespace

void add_init(CLI::App& app, Context& context) {
  add_setup_command(
      app, context,
      {.name = "init",
       .example = "",
       .help = "Make this machine the first node of a closed cluster: authority, certificate, settings, service",
       .run = init_machine});
}

}  // namespace rift::cli
