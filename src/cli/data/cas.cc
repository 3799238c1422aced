// `rift cas`: writes one key if a condition holds.
#include <CLI/CLI.hpp>

#include "cli/data/key_command.h"

namespace rift::cli {
namespace {

struct CasOptions : KeyOptions {
  std::string value;
  std::string expected;
  std::uint64_t if_version = 0;
  bool absent = false;
  CLI::Option* expect_option = nullptr;
  CLI::Option* version_option = nullptr;
};

Result<Condition> condition_of(const CasOptions& options) {
  const bool by_value = options.expect_option->count() > 0;
  const bool by_version = options.version_option->count() > 0;
  if (static_cast<int>(by_value) + static_cast<int>(by_version) + static_cast<int>(options.absent) != 1) {
    return rift::fail(Code::invalid, "cas needs exactly one of --expect VALUE, --if-version N or --absent");
  }
  Condition condition{.kind = Condition::Kind::absent, .version = options.if_version, .value = Bytes(options.expected)};
  if (by_value) condition.kind = Condition::Kind::value;
  if (by_version) condition.kind = Condition::Kind::version;
  return condition;
}

Result<caller::Operation> cas_operation(const CasOptions& options) {
  caller::Operation operation = TRY(key_operation(options, Verb::cas, options.value));
  operation.condition = TRY(condition_of(options));
  return operation;
}

}  // namespace

void add_cas(CLI::App& app, Context& context) {
  const auto options = std::make_shared<CasOptions>();
  const CommandHelp help{.name = "cas",
                         .description = "Compare and set (cp keyspaces)",
                         .example = "rift cas --ks bank acct:1 90 --expect 100"};
  CLI::App& command = add_key_command(app, help, *options);
  command.add_option("value", options->value, "Value")->required();
  options->expect_option = command.add_option("--expect", options->expected, "Write only if the key has this value");
  options->version_option =
      add_number(command, "--if-version", options->if_version, "Write only if the key has this modify revision");
  command.add_flag("--absent", options->absent, "Write only if the key does not exist");
  add_ttl_option(command, *options);
  add_target(command, options->target);
  add_format(command, context);
  command.callback(
      [&context, options] { context.exit = run_key_call(context, *options, {.operation = cas_operation(*options)}); });
}

}  // namespace rift::cli
