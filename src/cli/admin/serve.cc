// `rift serve`: runs one node in this process.
#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "server/serve.h"

namespace rift::cli {

void add_serve(CLI::App& app, Context& context) {
  auto options = std::make_shared<server::ServeOptions>();
  CLI::App* verb = app.add_subcommand("serve", "Run one node");
  verb->add_option("--config", options->config_path, "Configuration file (TOML)")->check(CLI::ExistingFile);
  verb->add_option("--set", options->overrides, "Override a configuration key:  --set node.listen=127.0.0.1:7001")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  refuse_empty(
      verb->add_option_function<std::string>(
          "--region", [options](const std::string& name) { options->overrides.push_back("node.region=" + name); },
          "Region with which this node enters a cluster; short for --set node.region=NAME"),
      "no region");
  verb->add_flag_callback(
      "--insecure", [options] { options->overrides.emplace_back("node.insecure=true"); },
      "Accept remote connections without TLS: anyone who can connect can read and delete all data");
  verb->footer("Example:  rift serve --set node.id=1 --set node.data=n1 --set node.listen=127.0.0.1:7001");
  verb->callback([&context, options] { context.exit = server::serve(*options) == 0 ? Exit::done : Exit::usage; });
}

}  // namespace rift::cli
