#include "cli/data/key_command.h"

#include <chrono>

#include <CLI/CLI.hpp>

#include "cli/common/empty_word.h"
#include "cli/common/wait_line.h"
#include "cli/data/context_text.h"
#include "cli/data/data_hints.h"
#include "client/diary.h"
#include "kv/token.h"

namespace rift::cli {

CLI::App& add_key_command(CLI::App& app, const CommandHelp& help, KeyOptions& options) {
  options.command = help.name;
  CLI::App& command = add_data_command(app, help, options);
  command.add_option("key", options.key, "Key")->required();
  add_level_option(command, options.level);
  return command;
}

void add_ttl_option(CLI::App& command, KeyOptions& options) {
  command.add_option("--ttl", options.ttl,
                     "Expire the key after this time, never earlier: 10s, 5m. In ap keyspaces, expiry uses the node "
                     "clocks, which may differ by 0.5 s");
}

CLI::Option* add_seen_option(CLI::App& command, KeyOptions& options) {
  CLI::Option* seen = command.add_option("--seen", options.seen,
                                         "Read token from an earlier response for this key (ap keyspaces). A read "
                                         "returns that version or a newer one; a write is ordered after it");
  refuse_empty(seen, "no read token");
  return seen;
}

CLI::Option* add_context_option(CLI::App& command, KeyOptions& options, const std::string& otherwise) {
  CLI::Option* context = command.add_option(
      "--context", options.context,
      "Causal context printed by `rift get`: overwrite only the siblings (concurrent values) that it returned");
  refuse_empty(context, otherwise);
  return context;
}

Result<caller::Operation> key_operation(const KeyOptions& options, Verb verb, std::string value) {
  // Call TRY before the braced initializer: returning from inside it would leak the members built
  // so far.
  const Level level = TRY(level_of(options.level));
  caller::Operation operation{.keyspace = options.keyspace,
                              .verb = verb,
                              .level = level,
                              .key = Bytes(options.key),
                              .value = Bytes(std::move(value))};
  if (!options.seen.empty()) operation.seen = TRY(parse_token(options.seen));
  operation.deadline = deadline_for(options.target, operation.value.size());
  if (!options.ttl.empty()) operation.operands.ensure().ttl = TRY(parse_lifetime(options.ttl));
  if (!options.context.empty()) operation.operands.ensure().context = TRY(parse_context(options.context));
  return operation;
}

Exit run_key_call(const Context& context, const KeyOptions& options, const KeyCall& call) {
  if (!call.operation) return refuse_arguments(context, call.operation.error());
  const caller::Operation& operation = *call.operation;
  const auto start = std::chrono::steady_clock::now();
  const auto client = connect(options.target, context.format);
  if (!client) {
    client::Diary::note_unsent(operation, !options.target.via.empty(), client.error());
    return show_connect_error(context, options.target, client.error());
  }
  const auto send = [&] { return call.send ? call.send(**client) : (*client)->execute(operation); };
  Answer reply = call.shows_progress ? send() : wait_for(context.format, options.keyspace, send);
  add_fitting_verb(options.target, **client, operation, reply);
  reply.hint = hint_for(options.target, {options.keyspace, options.key}, reply);
  const Show show{.format = context.format,
                  .verb = options.command,
                  .took = std::chrono::steady_clock::now() - start,
                  .with_token = !options.seen.empty(),
                  .with_hlc = options.target.explains};
  return call.show ? call.show(show, reply) : show_response(show, options.key, reply);
}

}  // namespace rift::cli
