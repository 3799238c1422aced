// `rift init`: makes this machine the first node of a secured cluster.
#include <filesystem>

#include "admin/bootstrap.h"
#include "cli/admin/setup_command.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

constexpr std::chrono::days authority_life{3650};
constexpr NodeId first_node{1};

Result<Output> init_machine(const SetupOptions& options) {
  const Machine machine = TRY(prepare_machine(options.machine, first_node));
  std::error_code ignored;
  // The service must be able to enter it.
  std::filesystem::create_directories(machine.folder, ignored);
  if (!std::filesystem::exists(machine.authority_folder() + "/ca.crt", ignored)) {
    if (std::filesystem::exists(machine.tls().certificate(), ignored))
      return rift::fail(Code::already_exists,
                        "this machine is already set up: it has a node certificate from a CA that is stored elsewhere");
    const access::KeyPair made = TRY(access::make_authority(authority_life));
    TRY(access::write_authority(machine.authority_folder(), made));
  }
  const access::KeyPair authority = TRY(access::read_authority(machine.authority_folder()));
  const access::Identity identity =
      TRY(access::issue(authority, {.node = first_node, .hosts = own_hosts(machine), .life = node_certificate_life}));
  const RunningNode node = TRY(set_up_node(machine, first_node, identity));
  report_process(machine, node);
  const std::string& address = node.address;
  if (TRY(AdminClient(address).identity()).identity.cluster.is_zero()) TRY(admin::found_cluster({address}));
  TRY(admin::wait_until_ready({address}));
  const std::string etc = machine.folder == Machine::usual_folder ? "" : " --etc " + shell_word(machine.folder);
  return Output().line(
      "n1 serves at {}, with TLS and authentication.\n"
      "To administer it from this shell:   . {}\n"
      "To add another machine:             rift invite n2{} > n2.token\n"
      "Then, on that machine:              rift join n2.token{}",
      address, shell_word(machine.folder + "/env"), etc, machine.region.empty() ? "" : " --region NAME");
}

}  // namespace

Command init_command() {
  Command command({.name = "init",
                   .group = HelpGroup::run_a_cluster,
                   .position = 10,
                   .summary = "Set up this machine as the first node of a secured cluster",
                   .example = "rift init"});
  add_machine_flags(command, add_setup(command, init_machine).machine);
  return command;
}

}  // namespace rift::cli
