#include "cli/admin/setup_command.h"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "cli/common/empty_word.h"

namespace rift::cli {

std::pair<CLI::App*, std::shared_ptr<SetupOptions>> add_setup_command(CLI::App& app, Context& context,
                                                                      const SetupCommand& command) {
  auto options = std::make_shared<SetupOptions>();
  Machine& machine = options->machine;
  CLI::App* verb = app.add_subcommand(command.name, command.help);
  verb->footer(fmt::format("Example:  rift {}{}", command.name, command.example));
  refuse_empty(verb->add_option("--etc", machine.folder, "Directory for the configuration and certificates")
                   ->capture_default_str(),
               "no directory");
  if (command.name != "invite") {
    refuse_empty(verb->add_option("--data", machine.data, "Data directory")->capture_default_str(), "no directory");
    verb->add_option("--host", machine.host,
                     "Host name or IP address to advertise (default: this machine's address on its default route)");
    add_number(*verb, "--port", machine.port, "Client port; peers use this port + 100, and metrics this port + 1000");
    refuse_empty(
        verb->add_option("--region", machine.region, "Region of this node, such as eu-west; for all nodes or none"),
        "no region");
  }
  verb->callback([&context, options, run_verb = command.run, verb] {
    for (const CLI::Option* option : verb->parse_order()) options->machine.given.insert(option->get_name());
    const auto done = run_verb(*options);
    if (!done)
      context.exit =
          show_error(Format::text, done.error(),
                     took_no_effect(done.error().code) ? "" : "repeat the command: it resumes where it stopped");
  });
  return std::pair(verb, options);
}

}  // namespace rift::cli
