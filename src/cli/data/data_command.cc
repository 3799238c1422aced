#include "cli/data/data_command.h"

#include <CLI/CLI.hpp>

#include "base/limits.h"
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
                            "Consistency level: one, majority (or quorum) or all (default: the keyspace's). ap "
                            "keyspaces also have local_majority (or local_quorum), each_majority (or each_quorum) "
                            "and, for writes, any");
}

void add_staleness_option(CLI::App& command, DataOptions& options) {
  const auto take = [&options](const std::string& text) {
    const auto bound = parse_duration(text);
    if (!bound) throw CLI::ValidationError("--max-staleness", bound.error().detail);
    if (*bound <= Duration::zero() || *bound > limits::staleness_max)
      throw CLI::ValidationError(
          "--max-staleness",
          "must be above 0 and at most 24h; in cp, use --level majority for a read that is never stale");
    options.max_staleness = *bound;
  };
  command
      .add_option_function<std::string>("--max-staleness", take,
                                        "Accept a result that lacks the writes of this much time, so that a nearby "
                                        "replica can respond alone: 500ms, 10s (cp keyspaces)")
      ->excludes("--level");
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
