// `rift put`: writes one key.
#include <CLI/CLI.hpp>

#include "cli/common/empty_word.h"
#include "cli/data/key_command.h"
#include "cli/data/value_file.h"

namespace rift::cli {
namespace {

struct PutOptions : KeyOptions {
  std::string value;
  std::string value_file;  // "-" is standard input
  CLI::Option* value_option = nullptr;
};

Result<caller::Operation> put_operation(const PutOptions& options) {
  if (options.value_file.empty()) return key_operation(options, Verb::put, options.value);
  return key_operation(options, Verb::put, TRY(read_value(options.value_file)));
}

Exit run_put(const Context& context, const PutOptions& options) {
  // This is the parser's own error type, so it is reported like any other usage error.
  if (options.value_option->count() == 0 && options.value_file.empty())
    throw CLI::ValidationError("put needs a value, or --value-file PATH");
  return run_key_call(context, options, {.operation = put_operation(options)});
}

}  // namespace

void add_put(CLI::App& app, Context& context) {
  const auto options = std::make_shared<PutOptions>();
  const CommandHelp help{
      .name = "put", .description = "Write a key", .example = "rift put --ks bank acct:1 100 --level majority"};
  CLI::App& command = add_key_command(app, help, *options);
  options->value_option = command.add_option("value", options->value, "Value");
  refuse_empty(
      command.add_option("--value-file", options->value_file, "Read the value from this file; - is standard input")
          ->excludes(options->value_option),
      "no file");
  add_ttl_option(command, *options);
  add_context_option(command, *options, "that the value is added as a sibling");
  add_seen_option(command, *options);
  add_target(command, options->target);
  add_format(command, context);
  command.callback([&context, options] { context.exit = run_put(context, *options); });
}

}  // namespace rift::cli
