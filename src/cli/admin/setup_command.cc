#include "cli/admin/setup_command.h"

namespace rift::cli {
namespace {

Output run_setup(const SetupOptions& options, const Console&) {
  const auto done = options.step(options);
  if (done) return *done;
  const Error& error = done.error();
  return refusal(error, took_no_effect(error.code) ? "" : "repeat the command: it resumes where it stopped");
}

}  // namespace

SetupOptions& add_setup(Command& command, SetupStep step) {
  auto& options = command.runs(run_setup);
  options.step = step;
  command.add("--etc", options.machine.folder, "Directory for the configuration and certificates")
      .shows_default()
      .not_empty("no directory");
  return options;
}

void add_machine_flags(Command& command, Machine& machine) {
  command.add("--data", machine.data, "Data directory")
      .shows_default()
      .not_empty("no directory")
      .sets_if_given(machine.given.data);
  command
      .add("--host", machine.host,
           "Host name or IP address to advertise (default: this machine's address on its default route)")
      .sets_if_given(machine.given.host);
  command.add_exact("--port", machine.port, "Client port; peers use this port + 100, and metrics this port + 1000")
      .sets_if_given(machine.given.port);
  command.add("--region", machine.region, "Region of this node, such as eu-west; for all nodes or none")
      .not_empty("no region")
      .offers(Offer::regions)
      .sets_if_given(machine.given.region);
}

}  // namespace rift::cli
