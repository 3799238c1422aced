// `rift get`: reads one key.
#include <fmt/core.h>

#include "base/limits.h"
#include "cli/data/key_command.h"
#include "cli/data/value_file.h"
#include "client/collection.h"

namespace rift::cli {
namespace {

struct GetOptions : KeyOptions {
  std::string value_file;  // "-" is standard output
};

Result<caller::Operation> get_operation(const GetOptions& options, const Console& console) {
  if (options.value_file == "-" && console.is_json())
    return rift::fail(Code::invalid, "cannot combine -o json with --value-file -: both write to standard output");
  caller::Operation operation = TRY(key_operation(options, Verb::get));
  operation.deadline = deadline_for(options.target, limits::value_bytes_max);
  operation.max_staleness = options.max_staleness;
  operation.mints_token = true;  // the answer shows the token
  return operation;
}

// For `get -o raw` and `get --value-file`, which have room for one value.
void insist_on_one_value(Answer& reply) {
  if (!reply.is_done() || client::is_one_value(reply.collection)) return;
  const Collection& found = *reply.collection;
  reply.why = fmt::format("the key holds {}, not one value",
                          client::is_set(found) ? "a set" : fmt::format("{} siblings", found.values.size()));
  reply.hint = "to print every value, use -o json without --value-file";
  reply.code = Code::unsupported;
  reply.outcome = Outcome::not_done;
}

// With --value-file, an absent key is no success, and the file stays as it is.
Output get_output(const GetOptions& options, const Console& console, Show show, Answer& reply) {
  const bool is_to_stdout = options.value_file == "-";
  const bool is_to_file = !options.value_file.empty() && !is_to_stdout;
  const Console shown = is_to_stdout ? Console(Format::raw) : console;
  if (is_to_file || shown.format() == Format::raw) insist_on_one_value(reply);
  if (is_to_file && reply.is_done() && reply.found) {
    const auto written = write_value(options.value_file, reply.value.view());
    if (!written) return usage_error(written.error());
    show.value_file = options.value_file;
  }
  Output output = reply_output(shown, show, reply);
  if (!options.value_file.empty() && output.exit == Exit::done && !reply.found) output.exit = Exit::not_done;
  return output;
}

Output run_get(const GetOptions& options, const Console& console) {
  const Show show{.name = "get", .is_read = true, .advises_level = options.max_staleness == Duration::zero()};
  const auto finish = [&](const Show& how, Answer& reply) { return get_output(options, console, how, reply); };
  return run_key_call(options, console, {.operation = get_operation(options, console), .show = show, .finish = finish});
}

// etcdctl reads ranges with `get`, so its users try the flags of `rift scan` here.
std::optional<UsageError> suggest_scan(const Words& unexpected) {
  for (const std::string& word : unexpected) {
    const std::string flag = word.substr(0, word.find('='));
    if (flag == "--prefix" || flag == "--range" || flag == "--from-key" || flag == "--keys-only") {
      return UsageError{.why = "`rift get` reads one key; use `rift scan` for a prefix or a range",
                        .hint = "rift scan --ks KEYSPACE --prefix PREFIX   |   rift scan --help"};
    }
  }
  return std::nullopt;
}

}  // namespace

Command get_command() {
  Command command({.name = "get",
                   .group = HelpGroup::use_the_store,
                   .position = 20,
                   .summary = "Read a key",
                   .example = "rift get --ks bank acct:1   |   rift get --ks bank photo -o raw > photo.jpg\n"
                              "Set elements and siblings (concurrent values) are printed one per line.\n"
                              "Exits with 2 if the key has several siblings, except with -o json."});
  auto& options = command.runs(run_get);
  add_key(command, options);
  command
      .add("--value-file", options.value_file,
           "Write the exact value to this file; - is standard output. Exits with 2 if the key does not exist")
      .not_empty("no file");
  add_staleness(command, options);
  add_seen(command, options);
  add_target_and_format(command, options);
  command.flag("--output").one_of({"raw"});
  command.explain_unexpected = suggest_scan;
  return command;
}

}  // namespace rift::cli
