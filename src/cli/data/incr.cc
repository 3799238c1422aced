// `rift incr`: adds to a number.

#include "cli/data/data_command.h"
#include "cli/data/data_hints.h"
#include "kv/token.h"

namespace rift::cli {
namespace {

struct IncrOptions : DataOptions {
  std::string key;
  std::int64_t delta = 1;
  std::string ttl;
  std::string request_id;
  std::string seen;
};

Result<caller::Operation> increment_of(const IncrOptions& options) {
  caller::Operation operation{.keyspace = options.keyspace,
                              .verb = Verb::increment,
                              .key = Bytes(options.key),
                              .operands = Operands{.delta = options.delta},
                              .request_id = options.request_id};
  if (!options.ttl.empty()) operation.operands->ttl = TRY(parse_lifetime(options.ttl));
  if (!options.seen.empty()) operation.seen = TRY(parse_token(options.seen));
  return operation;
}

void explain_request_id(Answer& answer) {
  if (answer.outcome == Outcome::unknown)
    answer.hint = "repeat the command within two minutes: the increment is applied only once";
  // A cp keyspace repeats the first answer, whichever write had that id.
  if (answer.is_done() && answer.value.empty())
    static_cast<Response&>(answer) =
        refuse({}, Code::invalid, "this request id was used for another write", "a new --request-id");
}

Output run_incr(const IncrOptions& options, const Console& console) {
  auto operation = increment_of(options);
  if (!operation) return usage_error(operation.error());
  return with_client(options, console, [&](Client& client, Level level) {
    const Stopwatch stopwatch;
    operation->level = level;
    Answer answer = console.wait_for(options.keyspace, [&] { return client.execute(*operation); });
    if (!options.request_id.empty()) explain_request_id(answer);
    add_fitting_verb(options.target, client, *operation, answer);
    add_advice(options.target, client, {options.keyspace, options.key}, answer);
    const Show show{.name = "incr",
                    .key = options.key,
                    .took = stopwatch.elapsed(),
                    .value = ValueShown::always,
                    .is_read = true,
                    .with_token = !options.seen.empty()};
    return reply_output(console, show, answer);
  });
}

}  // namespace

Command incr_command() {
  Command command(
      {.name = "incr",
       .group = HelpGroup::use_the_store,
       .position = 90,
       .summary = "Increment a number (cp keyspaces, or ap with --merge counter)",
       .example = "rift incr --ks bank stock --by=-3   |   rift incr --ks likes post:7 --request-id ann-7"});
  auto& options = command.runs(run_incr);
  add_keyspace(command, options.keyspace);
  command.add("key", options.key, "Key; a missing key starts at 0").required();
  command.add_exact("--by", options.delta, "Amount to add; may be negative");
  command.dash_advice = "--by -3 to subtract";
  add_ttl(command, options.ttl, "Expire the key after this time: 10s, 5m (cp keyspaces)");
  command
      .add("--request-id", options.request_id,
           "Idempotency key: retries with the same id and KEY increment only once. The id is remembered for at least "
           "two minutes")
      .not_empty("that every call increments");
  command.add("--seen", options.seen, "Read token from an earlier response for this key (ap keyspaces)")
      .not_empty("no read token");
  add_level(command, options.level);
  add_target_and_format(command, options);
  return command;
}

}  // namespace rift::cli
