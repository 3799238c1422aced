// `rift compact`: discards the history of a cp partition.

#include "cli/data/data_command.h"
#include "cli/data/data_hints.h"

namespace rift::cli {
namespace {

struct CompactOptions : DataOptions {
  std::uint64_t revision = 0;
  std::uint32_t partition = 0;  // 0: the only one
};

Output run_compact(const CompactOptions& options, const Console& console) {
  return with_client(options, console, [&](Client& client, Level) {
    const Stopwatch stopwatch;
    Answer answer = console.wait_for(options.keyspace, [&] {
      return client.compact(options.keyspace, PartitionId(options.partition), Revision(options.revision));
    });
    answer.why += keyspace_suggestion(client, options.keyspace, answer.code);
    Show show{.name = "compact", .took = stopwatch.elapsed()};
    if (answer.results)
      show.summary = fmt::format("history compacted up to revision {}", answer.results->compacted.value());
    return reply_output(console, show, answer);
  });
}

}  // namespace

Command compact_command() {
  Command command({.name = "compact",
                   .group = HelpGroup::use_the_store,
                   .position = 160,
                   .summary = "Discard the change history up to a revision (cp keyspaces)",
                   .example = "rift compact --ks bank --revision 1000"});
  auto& options = command.runs(run_compact);
  add_keyspace(command, options.keyspace);
  command.add_exact("--revision", options.revision, "Last revision to discard; current values are kept").required();
  command.add_exact("--partition", options.partition,
                    "Partition id, required if the keyspace has several (see rift keyspace ls -o json)");
  add_target_and_format(command, options);
  return command;
}

}  // namespace rift::cli
