// `rift incr`: adds to a number.
#include <chrono>

#include <CLI/CLI.hpp>

#include "cli/common/empty_word.h"
#include "cli/common/wait_line.h"
#include "cli/data/data_command.h"
#include "cli/data/data_hints.h"
#include "kv/token.h"

namespace rift::cli {
namespace {

struct IncrOptions : DataOptions {
  std::vector<std::string> keys;  // exactly one
  std::int64_t delta = 1;
  std::string ttl;
  std::string request_id;
  std::string seen;
};

Result<caller::Operation> increment_of(const IncrOptions& options) {
  caller::Operation operation{.keyspace = options.keyspace,
                              .verb = Verb::increment,
                              .key = Bytes(options.keys.front()),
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

Exit incr(const Context& context, const IncrOptions& options) {
  auto operation = increment_of(options);
  if (!operation) return refuse_arguments(context, operation.error());
  return with_client(context, options, [&](Client& client, Level level) {
    const auto start = std::chrono::steady_clock::now();
    operation->level = level;
    Answer answer = wait_for(context.format, options.keyspace, [&] { return client.execute(*operation); });
    if (!options.request_id.empty()) explain_request_id(answer);
    add_fitting_verb(options.target, client, *operation, answer);
    answer.hint = hint_for(options.target, {options.keyspace, options.keys.front()}, answer);
    return show_response({.format = context.format,
                          .verb = "incr",
                          .took = std::chrono::steady_clock::now() - start,
                          .with_token = !options.seen.empty()},
                         options.keys.front(), answer);
  });
}

}  // namespace

void add_incr(CLI::App& app, Context& context) {
  const auto options = std::make_shared<IncrOptions>();
  const CommandHelp help{
      .name = "incr",
      .description = "Increment a number (cp keyspaces, or ap with --merge counter)",
      .example = "rift incr --ks bank stock --by=-3   |   rift incr --ks likes post:7 --request-id ann-7"};
  CLI::App& command = add_data_command(app, help, *options);
  command.add_option("key", options->keys, "Key; a missing key starts at 0")->required()->expected(1);
  add_number(command, "--by", options->delta, "Amount to add; may be negative");
  command.add_option("--ttl", options->ttl, "Expire the key after this time: 10s, 5m (cp keyspaces)");
  refuse_empty(command.add_option("--request-id", options->request_id,
                                  "Idempotency key: retries with the same id and KEY increment only once. The id is "
                                  "remembered for at least two minutes"),
               "that every call increments");
  refuse_empty(
      command.add_option("--seen", options->seen, "Read token from an earlier response for this key (ap keyspaces)"),
      "no read token");
  add_level_option(command, options->level);
  add_target(command, options->target);
  add_format(command, context);
  command.callback([&context, options] { context.exit = incr(context, *options); });
}

}  // namespace rift::cli
