// `rift mget`: reads several keys.
#include <chrono>

#include <CLI/CLI.hpp>

#include "cli/common/wait_line.h"
#include "cli/data/data_command.h"

namespace rift::cli {
namespace {

struct MgetOptions : DataOptions {
  std::vector<std::string> keys;
};

Exit mget(const Context& context, const MgetOptions& options) {
  return with_client(context, options, [&](Client& client, Level level) {
    const auto start = std::chrono::steady_clock::now();
    const Answer answer = wait_for(context.format, options.keyspace, [&] {
      // In an ap keyspace, the JSON answer has a token for each key.
      return client.multi_get(options.keyspace, options.keys,
                              {.level = level, .mints_token = true, .max_staleness = options.max_staleness});
    });
    return show_response({.format = context.format,
                          .verb = "mget",
                          .took = std::chrono::steady_clock::now() - start,
                          .has_max_staleness = options.max_staleness > Duration::zero()},
                         options.keys.front(), answer);
  });
}

}  // namespace

void add_mget(CLI::App& app, Context& context) {
  const auto options = std::make_shared<MgetOptions>();
  const CommandHelp help{
      .name = "mget", .description = "Read several keys", .example = "rift mget --ks bank acct:1 acct:2"};
  CLI::App& command = add_data_command(app, help, *options);
  command.add_option("keys", options->keys, "Keys")->required();
  add_level_option(command, options->level);
  add_staleness_option(command, *options);
  add_target(command, options->target);
  add_format(command, context);
  command.callback([&context, options] { context.exit = mget(context, *options); });
}

}  // namespace rift::cli
