// `rift compact`: discards the history of a cp partition.
#include <chrono>

#include <CLI/CLI.hpp>

#include "cli/common/wait_line.h"
#include "cli/data/data_command.h"

namespace rift::cli {
namespace {

struct CompactOptions : DataOptions {
  std::uint64_t revision = 0;
  std::uint32_t partition = 0;  // 0: the only one
};

Exit compact(const Context& context, const CompactOptions& options) {
  return with_client(context, options, [&](Client& client, Level) {
    const auto start = std::chrono::steady_clock::now();
    const Answer answer = wait_for(context.format, options.keyspace, [&] {
      return client.compact(options.keyspace, PartitionId(options.partition), Revision(options.revision));
    });
    return show_response(
        {.format = context.format, .verb = "compact", .took = std::chrono::steady_clock::now() - start}, "", answer);
  });
}

}  // namespace

void add_compact(CLI::App& app, Context& context) {
  const auto options = std::make_shared<CompactOptions>();
  const CommandHelp help{.name = "compact",
                         .description = "Discard the change history up to a revision (cp keyspaces)",
                         .example = "rift compact --ks bank --revision 1000"};
  CLI::App& command = add_data_command(app, help, *options);
  add_number(command, "--revision", options->revision, "Last revision to discard; current values are kept")->required();
  add_number(command, "--partition", options->partition,
             "Partition id, required if the keyspace has several (see rift keyspace ls -o json)");
  add_target(command, options->target);
  add_format(command, context);
  command.callback([&context, options] { context.exit = compact(context, *options); });
}

}  // namespace rift::cli
