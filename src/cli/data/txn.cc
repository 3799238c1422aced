// `rift txn`: compares keys, then runs one of two lists of steps atomically.
#include <algorithm>

#include <fmt/core.h>

#include "cli/common/flags.h"
#include "cli/data/data_command.h"
#include "cli/data/data_hints.h"
#include "cli/data/txn_text.h"
#include "kv/steps.h"

namespace rift::cli {
namespace {

struct TxnOptions : DataOptions {
  std::string request_id;
  pairs::TextOptions file;
  std::vector<std::string> lines;
  bool checks = false;
};

Result<std::vector<Statement>> statements_of(const TxnOptions& options) {
  std::vector<Statement> statements;
  for (const std::string& line : options.lines) statements.push_back({.text = line});
  if (!statements.empty() && !options.file.path.empty())
    return rift::fail(Code::invalid, "pass the statements either as arguments or with --file, not both");
  if (!statements.empty()) return statements;
  pairs::TextOptions source = options.file;
  if (source.path.empty()) source.path = "-";
  TextFile file = TRY(pairs::open_text(source));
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

// Across partitions, revision 0 does not prove that nothing has changed.
std::string txn_effect(const Results& results) {
  if (results.parts.size() > 1) return fmt::format("across {} partitions", results.parts.size());
  return results.revision == Revision() ? "nothing changed" : fmt::format("revision {}", results.revision.value());
}

std::string txn_summary(const Answer& answer) {
  const Results& results = *answer.results;
  if (results.succeeded) return "the 'then' branch ran   " + txn_effect(results);
  const bool may_omit_steps = answer.receipt.duplicate && !results.parts.empty();
  const bool ran_no_step = results.items.empty() && results.revision == Revision() && !may_omit_steps;
  if (ran_no_step) return "nothing was changed: a condition is false";
  return "the 'else' branch ran: a condition is false   " + txn_effect(results);
}

Output run_txn(const TxnOptions& options, const Console& console) {
  const auto statements = statements_of(options);
  if (!statements) return usage_error(statements.error());
  const auto request = parse_txn(*statements);
  if (!request) return usage_error(request.error());
  const Stopwatch stopwatch;
  return with_client(options, console, [&](Client& client, Level level) {
    Answer answer = console.wait_for(options.keyspace, [&] { return send_txn(client, options, *request, level); });
    add_advice(options.target, client, {options.keyspace, telling_key(*request)}, answer);
    if (answer.is_done()) complete(*request, console.format(), *answer.results);
    const Show show{.name = "txn", .took = stopwatch.elapsed(), .summary = txn_summary(answer)};
    Output output = reply_output(console, show, answer);
    if (answer.is_done() && answer.receipt.duplicate)
      output.note("duplicate request: the transaction had already run, and did not run again");
    if (options.lines.empty()) output.note("lines read: {}", statements->size());
    if (!answer.is_done() || answer.results->succeeded) return output;
    output.note("CONDITION FAILED: the 'then' steps did not run{}",
                options.checks ? "" : "; use --check to exit with 2");
    if (options.checks) output.exit = Exit::not_done;
    return output;
  });
}

}  // namespace

Command txn_command() {
  Command command(
      {.name = "txn",
       .group = HelpGroup::use_the_store,
       .position = 100,
       .summary = "Run an atomic if/then/else on any keys of a cp keyspace",
       .details =
           "Pass one statement per argument, or one per line in a file or on standard input:\n"
           "  if KEY = VALUE | exists | absent | version N | created N        conditions (optional)\n"
           "  if KEY < N | <= N | > N | >= N                                  on an integer; an absent key counts as "
           "0\n"
           "  then put KEY VALUE [ttl 10s] | del KEY | get KEY | incr KEY N   runs if all conditions are true\n"
           "  else ...                                                        runs otherwise\n"
           "Put double quotes around a key or value with spaces; inside them, \\\" is a quote and \\\\ a backslash.\n"
           "At most 128 statements, or else 1,024 gets, which read one consistent state.",
       .example = "rift txn --ks bank 'if ann >= 10' 'then incr ann -10' 'then incr bob 10'"});
  auto& options = command.runs(run_txn);
  add_keyspace(command, options.keyspace);
  command.add("statements", options.lines, "Statements (default: from standard input)");
  command.add("--check", options.checks, "Exit with 2, not 0, if a condition is false; 'else' steps still run");
  command
      .add("--request-id", options.request_id,
           "Idempotency key: retries with the same id and the same keys, also in conditions, run only once. The id is "
           "remembered for at least two minutes")
      .not_empty("that every call runs");
  add_text_options(command, options.file, "Read the statements from this file; - is standard input");
  add_level(command, options.level, "Consistency level: one, majority (or quorum) or all (default: the keyspace's)");
  add_target_and_format(command, options);
  return command;
}

}  // namespace rift::cli
