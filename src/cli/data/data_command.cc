#include "cli/data/data_command.h"

#include <CLI/CLI.hpp>

#include "cli/data/data_hints.h"

namespace rift::cli {

CLI::App& add_data_command(CLI::App& app, const CommandHelp& help, DataOptions& options) {
  CLI::App& command = *app.add_subcommand(help.name, help.description);
  command.footer(std::string("Example:  ") + help.example);
  command.add_option("--ks", options.keyspace, "Keyspace")->required();
  return command;
}

CLI::Option* add_level_option(CLI::App& command, std::string& level) {
  return command.add_option("-c,--level", level,
                            "Consistency level: one, majority (or quorum) or all (default: the keyspace's)");
}

Exit refuse_arguments(const Context& context, const Error& error) {
  show_error(context.format, error);
  return Exit::usage;
}

Exit with_client(const Context& context, const DataOptions& options, const std::function<Exit(Client&, Level)>& use) {
  const auto level = level_of(options.level);
  if (!level) return refuse_arguments(context, level.error());
  const auto client = connect(options.target, context.format);
  if (!client) return show_connect_error(context, options.target, client.error());
  return use(**client, *level);
}

}  // namespace rift::cli
