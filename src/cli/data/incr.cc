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
  if (answer.outcome == Outcome::unknown) answer.hint = "the same command again within two minutes: it counts once";
  // A cp keyspace repeats the first answer, whichever write had that id.
  if (answer.is_done() && answer.value.empty())
    static_cast<Response&>(answer) =
        refuse({}, Code::invalid, "this request id was used for another write", "a new id");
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
      .description = "Add to a number and print it (cp keyspaces, and ap with --merge counter)",
      .example = "rift incr --ks bank stock --by=-3   |   rift incr --ks likes post:7 --request-id ann-7"};
  CLI::App& command = add_data_command(app, help, *options);
  command.add_option("key", options->keys, "Key; an absent one counts as 0")->required()->expected(1);
  add_number(command, "--by", options->delta, "How much");
  command.add_option("--ttl", options->ttl, "Delete it after so long: 10s, 5m (cp)");
  refuse_empty(command.add_option("--request-id", options->request_id,
                                  "Any name. With the same id and key it counts once, for two minutes at least"),
               "that it counts each time");
  refuse_empty(command.add_option("--seen", options->seen, "The token of an earlier answer about the key (ap)"),
               "no earlier answer");
  add_level_option(command, options->level);
  add_target(command, options->target);
  add_format(command, context);
  command.callback([&context, options] { context.exit = incr(context, *options); });
}

}  // namespace rift::cli
