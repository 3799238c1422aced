// `rift txn`: compares keys, then runs one of two lists of steps atomically.
#include <algorithm>
#include <chrono>

#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/target.h"
#include "cli/common/text_options.h"
#include "cli/common/wait_line.h"
#include "cli/data/data_command.h"
#include "cli/data/data_hints.h"
#include "cli/data/txn_text.h"
#include "kv/steps.h"

namespace rift::cli {
namespace {

struct TxnOptions {
  Target target;
  std::string keyspace;
  std::string level;
  std::string request_id;
  TextOptions file;
  std::vector<std::string> lines;
  bool checks = false;
};

Result<std::vector<Statement>> statements_of(const TxnOptions& options) {
  std::vector<Statement> statements;
  for (const std::string& line : options.lines) statements.push_back({.text = line});
  if (!statements.empty() && !options.file.path.empty())
    return rift::fail(Code::invalid, "pass the statements either as arguments or with --file, not both");
  if (!statements.empty()) return statements;
  TextOptions source = options.file;
  if (source.path.empty()) source.path = "-";
  TextFile file = TRY(open_text(source));
  while (auto line = TRY(file.next()))
    statements.push_back({.text = std::move(line->text), .origin = fmt::format("{}:{}", file.name(), file.lines())});
  return statements;
}

// Fills in the values that the steps have put: the answer has one item for each step, but contains
// only the values that were read. The text output shows deleted keys as absent.
void complete(const TxnRequest& request, Format format, Results& results) {
  const std::vector<Step>& steps = results.succeeded ? request.then_steps : request.else_steps;
  for (std::size_t i = 0; i < std::min(steps.size(), results.items.size()); ++i) {
    if (steps[i].verb == Verb::put) results.items[i].value = steps[i].value;
    if (steps[i].verb == Verb::del && format == Format::text) results.items[i].found = false;
  }
}

// The key to read after an unknown outcome: the first that the transaction writes, if there is one.
std::string telling_key(const TxnRequest& request) {
  std::vector<Step> steps = request.then_steps;
  steps.insert(steps.end(), request.else_steps.begin(), request.else_steps.end());
  // parse_txn() refuses an empty transaction.
  if (steps.empty()) return request.compares.front().key.to_string();
  const auto written = std::find_if(steps.begin(), steps.end(), [](const Step& s) { return s.verb != Verb::get; });
  return (written == steps.end() ? steps.front() : *written).key.to_string();
}

Answer send_txn(Client& client, const TxnOptions& options, const TxnRequest& request, Level level) {
  caller::Operation operation{
      .keyspace = options.keyspace, .verb = Verb::txn, .level = level, .request_id = options.request_id};
  operation.operands =
      Operands{.compares = request.compares, .then_steps = request.then_steps, .else_steps = request.else_steps};
  operation.key = first_key(*operation.operands);
  Answer answer = client.execute(std::move(operation));
  answer.results.ensure();
  if (answer.outcome == Outcome::unknown && !options.request_id.empty())
    answer.hint = "repeat the command within two minutes: the transaction is applied only once";
  return answer;
}

Exit txn(const Context& context, const TxnOptions& options) {
  std::size_t lines = 0;
  const auto request = [&]() -> Result<TxnRequest> {
    const auto statements = TRY(statements_of(options));
    lines = statements.size();
    return parse_txn(statements);
  }();
  const auto level = level_of(options.level);
  if (!request || !level) {
    show_error(context.format, request ? level.error() : request.error());
    return Exit::usage;
  }
  const auto start = std::chrono::steady_clock::now();
  const auto client = connect(options.target, context.format);
  if (!client) return show_connect_error(context, options.target, client.error());
  Answer answer =
      wait_for(context.format, options.keyspace, [&] { return send_txn(**client, options, *request, *level); });
  answer.hint = hint_for(options.target, {options.keyspace, telling_key(*request)}, answer);
  if (answer.is_done() && answer.results) complete(*request, context.format, *answer.results);
  const Show show{.format = context.format, .verb = "txn", .took = std::chrono::steady_clock::now() - start};
  const Exit exit = show_response(show, "", answer);
  if (options.lines.empty() && context.format == Format::text) tell("lines read: {}\n", lines);
  if (!answer.is_done() || !answer.results || answer.results->succeeded) return exit;
  if (context.format == Format::text)
    tell("CONDITION FAILED: the 'then' steps did not run{}\n", options.checks ? "" : "; use --check to exit with 2");
  return options.checks && exit == Exit::done ? Exit::not_done : exit;
}

}  // namespace

void add_txn(CLI::App& app, Context& context) {
  auto options = std::make_shared<TxnOptions>();
  CLI::App* command = app.add_subcommand("txn", "Run an atomic if/then/else on any keys of a cp keyspace");
  command->footer(
      "Pass one statement per argument, or one per line in a file or on standard input:\n"
      "  if KEY = VALUE | exists | absent | version N | created N        conditions (optional)\n"
      "  if KEY < N | <= N | > N | >= N                                  on an integer; an absent key counts as 0\n"
      "  then put KEY VALUE [ttl 10s] | del KEY | get KEY | incr KEY N   runs if all conditions are true\n"
      "  else ...                                                        runs otherwise\n"
      "Put double quotes around a key or value with spaces; inside them, \\\" is a quote and \\\\ a backslash.\n"
      "At most 128 statements, or else 1,024 gets, which read one consistent state.\n"
      "Example:  rift txn --ks bank 'if ann >= 10' 'then incr ann -10' 'then incr bob 10'");
  command->add_option("--ks", options->keyspace, "Keyspace")->required();
  command->add_option("statements", options->lines, "Statements (default: from standard input)");
  command->add_flag("--check", options->checks, "Exit with 2, not 0, if a condition is false; 'else' steps still run");
  refuse_empty(command->add_option("--request-id", options->request_id,
                                   "Idempotency key: retries with the same id and the same keys, also in conditions, "
                                   "run only once. The id is remembered for at least two minutes"),
               "that every call runs");
  add_text_options(*command, options->file, "Read the statements from this file; - is standard input");
  add_level_option(*command, options->level)
      ->description("Consistency level: one, majority (or quorum) or all (default: the keyspace's)");
  add_target(*command, options->target);
  add_format(*command, context);
  command->callback([&context, options] { context.exit = txn(context, *options); });
}

}  // namespace rift::cli
