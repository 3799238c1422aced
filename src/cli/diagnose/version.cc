// `rift version`.
#include <CLI/CLI.hpp>

#include "cli/commands.h"

namespace rift::cli {

void add_version(CLI::App& app, Context& context) {
  CLI::App* verb = app.add_subcommand("version", "Print the version");
  verb->footer("Example:  rift version");
  add_format(*verb, context);
  verb->callback([&context] {
    if (context.format == Format::json) {
      write_out("{{\"schema\":\"rift.version/1\",\"version\":\"{}\"}}\n", RIFT_VERSION);
    } else {
      write_out("rift {}\n", RIFT_VERSION);
    }
  });
}

}  // namespace rift::cli
