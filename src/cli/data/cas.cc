// `rift cas`: writes one key if a condition holds.

#include "cli/data/key_command.h"

namespace rift::cli {
namespace {

struct CasOptions : KeyOptions {
  std::string value;
  std::optional<std::string> expected;
  std::optional<std::uint64_t> if_version;
  bool absent = false;
};

Result<Condition> condition_of(const CasOptions& options) {
  const int conditions = int{options.expected.has_value()} + int{options.if_version.has_value()} + int{options.absent};
  if (conditions != 1)
    return rift::fail(Code::invalid, "cas needs exactly one of --expect VALUE, --if-version N or --absent");
  if (options.expected)
    return Condition{.kind = Condition::Kind::value, .version = 0, .value = Bytes(*options.expected)};
  const auto kind = options.absent ? Condition::Kind::absent : Condition::Kind::version;
  return Condition{.kind = kind, .version = options.if_version.value_or(0), .value = {}};
}

Result<caller::Operation> cas_operation(const CasOptions& options) {
  caller::Operation operation = TRY(key_operation(options, Verb::cas, options.value));
  operation.condition = TRY(condition_of(options));
  return operation;
}

Output run_cas(const CasOptions& options, const Console& console) {
  return run_key_call(options, console, {.operation = cas_operation(options), .show = {.name = "cas"}});
}

}  // namespace

Command cas_command() {
  Command command({.name = "cas",
                   .group = HelpGroup::use_the_store,
                   .position = 80,
                   .summary = "Compare and set (cp keyspaces)",
                   .example = "rift cas --ks bank acct:1 90 --expect 100"});
  auto& options = command.runs(run_cas);
  add_key(command, options);
  command.add("value", options.value, "Value").required();
  command.add("--expect", options.expected, "Write only if the key has this value");
  command.add_exact("--if-version", options.if_version, "Write only if the key has this modify revision");
  command.add("--absent", options.absent, "Write only if the key does not exist");
  add_expiry(command, options);
  add_target_and_format(command, options);
  return command;
}

}  // namespace rift::cli
