#include "cli/data/key_command.h"

#include "cli/data/context_text.h"
#include "cli/data/data_hints.h"
#include "client/diary.h"
#include "kv/token.h"

namespace rift::cli {

void add_key(Command& command, KeyOptions& options) {
  add_keyspace(command, options.keyspace);
  command.add("key", options.key, "Key").required();
  add_level(command, options.level);
}

void add_expiry(Command& command, KeyOptions& options) {
  add_ttl(command, options.ttl,
          "Expire the key after this time, never earlier: 10s, 5m. In ap keyspaces, expiry uses the node clocks, "
          "which may differ by 0.5 s");
}

Flag& add_seen(Command& command, KeyOptions& options) {
  Flag& seen =
      command.add("--seen", options.seen,
                  "Read token from an earlier response for this key (ap keyspaces). A read returns that version "
                  "or a newer one; a write is ordered after it");
  return seen.not_empty("no read token");
}

Flag& add_context(Command& command, KeyOptions& options, std::string_view otherwise) {
  Flag& context = command.add(
      "--context", options.context,
      "Causal context printed by `rift get`: overwrite only the siblings (concurrent values) that it returned");
  return context.not_empty(otherwise);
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

Output run_key_call(const KeyOptions& options, const Console& console, const KeyCall& call) {
  if (!call.operation) return usage_error(call.operation.error());
  const caller::Operation& operation = *call.operation;
  const Stopwatch stopwatch;
  const auto client = connect(options.target, console);
  if (!client) {
    client::Diary::note_unsent(operation, !options.target.via.empty(), client.error());
    return connect_refusal(options.target, client.error());
  }
  const auto execute = [&] { return (*client)->execute(operation); };
  Answer reply = call.send ? call.send(**client) : console.wait_for(options.keyspace, execute);
  add_fitting_verb(options.target, **client, operation, reply);
  add_advice(options.target, **client, {options.keyspace, options.key}, reply);
  Show show = call.show;
  show.key = options.key;
  show.took = stopwatch.elapsed();
  show.with_token = !options.seen.empty();
  show.with_hlc = options.target.explains;
  return call.finish ? call.finish(show, reply) : reply_output(console, show, reply);
}

}  // namespace rift::cli
