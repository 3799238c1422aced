// `rift get`: reads one key.
#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "base/limits.h"
#include "cli/common/empty_word.h"
#include "cli/data/key_command.h"
#include "cli/data/value_file.h"
#include "client/collection.h"

namespace rift::cli {
namespace {

struct GetOptions : KeyOptions {
  std::string value_file;  // "-" is standard output
};

Result<caller::Operation> get_operation(const GetOptions& options, Format format) {
  if (options.value_file == "-" && format == Format::json)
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

// For `get --value-file`. If the key is absent, the file stays as it is, and the exit code says so.
// Without --value-file, `get` of an absent key is a success.
Exit save_value(Show show, const GetOptions& options, const Answer& reply) {
  if (reply.is_done() && reply.found) {
    if (const auto written = write_value(options.value_file, reply.value.view()); !written) {
      show_error(show.format, written.error());
      return Exit::usage;
    }
    show.value_file = options.value_file;
  }
  const Exit exit = show_response(show, options.key, reply);
  return exit == Exit::done && !reply.found ? Exit::not_done : exit;
}

Exit show_get(Show show, const GetOptions& options, Answer& reply) {
  const bool is_to_stdout = options.value_file == "-";
  const bool is_to_file = !options.value_file.empty() && !is_to_stdout;
  show.has_max_staleness = options.max_staleness > Duration::zero();
  if (is_to_stdout) show.format = Format::raw;
  if (is_to_file || show.format == Format::raw) insist_on_one_value(reply);
  if (is_to_file) return save_value(show, options, reply);
  const Exit exit = show_response(show, options.key, reply);
  return is_to_stdout && exit == Exit::done && !reply.found ? Exit::not_done : exit;
}

Exit run_get(const Context& context, const GetOptions& options) {
  const auto show = [&](Show how, Answer& reply) { return show_get(how, options, reply); };
  return run_key_call(context, options, {.operation = get_operation(options, context.format), .show = show});
}

}  // namespace

void add_get(CLI::App& app, Context& context) {
  const auto options = std::make_shared<GetOptions>();
  const CommandHelp help{.name = "get",
                         .description = "Read a key",
                         .example =
                             "rift get --ks bank acct:1   |   rift get --ks bank photo -o raw > photo.jpg\n"
                             "Set elements and siblings (concurrent values) are printed one per line.\n"
                             "Exits with 2 if the key has several siblings, except with -o json."};
  CLI::App& command = add_key_command(app, help, *options);
  refuse_empty(command.add_option(
                   "--value-file", options->value_file,
                   "Write the exact value to this file; - is standard output. Exits with 2 if the key does not exist"),
               "no file");
  add_staleness_option(command, *options);
  add_seen_option(command, *options);
  add_target(command, options->target);
  add_format(command, context, /*has_raw=*/true);
  command.callback([&context, options] { context.exit = run_get(context, *options); });
}

}  // namespace rift::cli
