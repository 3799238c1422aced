#include "cli/data/data_command.h"

#include "base/limits.h"
#include "cli/data/data_hints.h"

namespace rift::cli {

void add_staleness(Command& command, DataOptions& options) {
  const auto take = [&options](const std::string& text) -> Result<void> {
    options.max_staleness = TRY(parse_duration(text));
    if (options.max_staleness > Duration::zero() && options.max_staleness <= limits::staleness_max) return {};
    return fail(Code::invalid,
                "must be above 0 and at most 24h; in cp, use --level majority for a read that is never stale");
  };
  command
      .add_read("--max-staleness", take,
                "Accept a result that lacks the writes of this much time, so that a nearby replica can respond "
                "alone: 500ms, 10s (cp keyspaces)")
      .excludes("--level");
}

void add_target_and_format(Command& command, DataOptions& options) {
  add_request_target(command, options.target, options.keyspace);
  command.add_format();
}

Output with_client(const DataOptions& options, const Console& console,
                   const std::function<Output(Client&, Level)>& use) {
  const auto level = level_of(options.level);
  if (!level) return usage_error(level.error());
  const auto client = connect(options.target, console);
  if (!client) return connect_refusal(options.target, client.error());
  return use(**client, *level);
}

}  // namespace rift::cli
