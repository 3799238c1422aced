// `rift mget`: reads several keys.

#include "cli/data/data_command.h"
#include "cli/data/data_hints.h"

namespace rift::cli {
namespace {

struct MgetOptions : DataOptions {
  std::vector<std::string> keys;
};

Output run_mget(const MgetOptions& options, const Console& console) {
  return with_client(options, console, [&](Client& client, Level level) {
    const Stopwatch stopwatch;
    Answer answer = console.wait_for(options.keyspace, [&] {
      // In an ap keyspace, the JSON answer has a token for each key.
      return client.multi_get(options.keyspace, options.keys,
                              {.level = level, .mints_token = true, .max_staleness = options.max_staleness});
    });
    answer.why += keyspace_suggestion(client, options.keyspace, answer.code);
    const Show show{.name = "mget",
                    .key = options.keys.front(),
                    .took = stopwatch.elapsed(),
                    .with_item_tokens = true,
                    .advises_level = options.max_staleness == Duration::zero()};
    return reply_output(console, show, answer);
  });
}

}  // namespace

Command mget_command() {
  Command command({.name = "mget",
                   .group = HelpGroup::use_the_store,
                   .position = 60,
                   .summary = "Read several keys",
                   .example = "rift mget --ks bank acct:1 acct:2"});
  auto& options = command.runs(run_mget);
  add_keyspace(command, options.keyspace);
  command.add("keys", options.keys, "Keys").required();
  add_level(command, options.level);
  add_staleness(command, options);
  add_target_and_format(command, options);
  return command;
}

}  // namespace rift::cli
