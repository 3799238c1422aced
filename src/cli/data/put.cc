// `rift put`: writes one key.

#include "cli/data/key_command.h"
#include "cli/data/value_file.h"

namespace rift::cli {
namespace {

struct PutOptions : KeyOptions {
  std::optional<std::string> value;
  std::string value_file;  // "-" is standard input
};

Result<caller::Operation> put_operation(const PutOptions& options) {
  if (options.value) return key_operation(options, Verb::put, *options.value);
  return key_operation(options, Verb::put, TRY(read_value(options.value_file)));
}

Output run_put(const PutOptions& options, const Console& console) {
  if (!options.value && options.value_file.empty())
    return usage_error({Code::invalid, "put needs a value, or --value-file PATH"}, "rift put --help");
  return run_key_call(options, console, {.operation = put_operation(options), .show = {.name = "put"}});
}

}  // namespace

Command put_command() {
  Command command({.name = "put",
                   .group = HelpGroup::use_the_store,
                   .position = 30,
                   .summary = "Write a key",
                   .example = "rift put --ks bank acct:1 100 --level majority"});
  auto& options = command.runs(run_put);
  add_key(command, options);
  command.add("value", options.value, "Value");
  command.add("--value-file", options.value_file, "Read the value from this file; - is standard input")
      .excludes("value")
      .not_empty("no file");
  add_expiry(command, options);
  add_context(command, options, "that the value is added as a sibling");
  add_seen(command, options);
  add_target_and_format(command, options);
  return command;
}

}  // namespace rift::cli
