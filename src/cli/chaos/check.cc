// `rift check`: judges a history that any program has recorded (docs/reference/history.md), or
// exports it.
#include <algorithm>

#include <fmt/core.h>

#include "base/plural.h"
#include "base/printable.h"
#include "chaos/check/bare_history.h"
#include "chaos/report/anomalies.h"
#include "cli/chaos/check_input.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/command/command.h"
#include "cli/common/json_parts.h"
#include "cli/common/progress.h"
#include "history/porcupine.h"

namespace rift::cli {
namespace {

namespace check = chaos::check;
using check::KeyspaceVerdict;
using history::History;

constexpr std::size_t findings_shown = 10;
constexpr std::size_t line_bytes_max = 4000;
constexpr int search_budget_max = 100'000;

struct CheckOptions {
  CheckFiles files;
  std::string mode;  // empty: by the versions in the history
  std::string isolation;
  std::string as;
  std::string negative_balances;
  std::optional<std::int64_t> total;
  bool is_set_full = false;
  std::uint32_t search_budget = 1;
};

// A flag that finds nothing to apply to would suggest a check that did not happen.
Result<void> check_flags_apply(const CheckOptions& options, const History& history) {
  using history::Operation;
  const bool asks_for_bank = options.total || !options.negative_balances.empty();
  if (asks_for_bank && std::ranges::none_of(history.operations, &Operation::has_accounts))
    return rift::fail(Code::invalid, "--total and --negative-balances need a bank, but no operation names an account");
  if (options.is_set_full && std::ranges::count(history.operations, history::Kind::add, &Operation::kind) == 0)
    return rift::fail(Code::invalid, "--set-full needs a set, but no operation adds an element");
  return {};
}

std::string witness_text(const std::vector<std::uint64_t>& witness) {
  std::string text;
  for (const std::uint64_t index : witness) text += (text.empty() ? "" : ", ") + std::to_string(index);
  return text;
}

// Keys, values and names come from the history, so they may hold control characters.
void add_history_line(Output& output, const std::string& text) { output.line("  {}", printable(text, line_bytes_max)); }

std::string promise_of(const KeyspaceVerdict& one) {
  if (!one.promise.empty()) return one.promise;
  if (one.isolation.transactions > 0)
    return fmt::format("isolation: {}; for another level, use --isolation",
                       one.isolation.is_demanded ? to_string(one.isolation.promised) : "none");
  return one.mode == Mode::cp ? "must be linearizable; for an ap keyspace, use --mode ap"
                              : "ap: need not be linearizable; to demand it, use --mode cp";
}

void add_verdict_lines(Output& output, const KeyspaceVerdict& one, history::Scale scale) {
  output.line("{} ({}): {}", one.keyspace.empty() ? "unnamed keyspace" : printable(one.keyspace), promise_of(one),
              check::to_string(one.verdict));
  for (const std::string& sentence : one.sufficiency.missing) add_history_line(output, sentence);
  for (const std::string& error : one.sufficiency.errors) add_history_line(output, error);
  for (const auto& [model, count] : one.models) {
    if (model != check::Model::txn)
      output.line("  {:<10} {:>9} {} on {}", check::to_string(model), count.operations,
                  count.operations == 1 ? "operation" : "operations", counted_ungrouped(count.keys, "key"));
  }
  if (one.isolation.transactions > 0) output.text(chaos::report::isolation_text(one.isolation));
  if (one.staleness.stale > 0) {
    const std::string age = fmt::format("; the worst was {:.3f} s behind", to_seconds(one.staleness.worst));
    output.line("  {}{}", counted_ungrouped(one.staleness.stale, "stale read"),
                scale == history::Scale::time ? age : "");
  }
  if (const check::VisibilityReport& seen = one.visibility; seen.judged > 0) {
    output.line("  {} had to see a write, by {} {}; {} missed one", counted_ungrouped(seen.judged, "read"),
                seen.judged == 1 ? "its" : "their", one.mode == Mode::cp ? "maximum staleness" : "level",
                seen.missed.size());
    if (!seen.missed.empty())
      add_history_line(output, fmt::format("{} (operations {})", seen.reason, witness_text(seen.witness)));
  }
  if (!one.staleness.phantoms.empty())
    output.line(
        "  {} returned a value that no client had written: operation {}\n"
        "  (every key starts absent: record an initial value as a write)",
        counted_ungrouped(one.staleness.phantoms.size(), "read"), one.staleness.phantoms.front());
  for (std::size_t i = 0; i < std::min(one.findings.size(), findings_shown); ++i) {
    const auto& [model, finding] = one.findings[i];
    add_history_line(output,
                     fmt::format("{}{}{}: {}{}", check::to_string(model), finding.key.empty() ? "" : " ", finding.key,
                                 finding.reason,
                                 finding.witness.empty() ? "" : " (operations " + witness_text(finding.witness) + ")"));
  }
  if (one.findings.size() > findings_shown)
    output.line("  and {}", counted_ungrouped(one.findings.size() - findings_shown, "more key"));
  for (const std::string& note : one.notes) add_history_line(output, note);
}

Json visibility_json(const check::VisibilityReport& seen) {
  Json value = {{"judged", json_number(seen.judged)}, {"missed", json_number(seen.missed.size())}};
  if (!seen.missed.empty()) value.set("reason", seen.reason);
  if (!seen.witness.empty()) value.set("witness", Json::array_of(seen.witness, json_number));
  return value;
}

Json keyspace_verdict_json(const KeyspaceVerdict& one) {
  Json models = Json::array();
  for (const auto& [model, count] : one.models)
    models.push({{"model", check::to_string(model)},
                 {"keys", json_number(count.keys)},
                 {"operations", json_number(count.operations)}});
  Json findings = Json::array();
  for (const auto& [model, finding] : one.findings)
    findings.push({{"model", check::to_string(model)},
                   {"key", finding.key},
                   {"answer", finding.answer == check::Linearizable::no ? "no" : "inconclusive"},
                   {"reason", finding.reason},
                   {"witness", Json::array_of(finding.witness, json_number)}});
  Json value = {{"keyspace", one.keyspace},
                {"mode", to_string(one.mode)},
                {"verdict", check::to_string(one.verdict)},
                {"models", std::move(models)},
                {"stale", json_number(one.staleness.stale)},
                {"phantoms", json_number(one.staleness.phantoms.size())},
                {"findings", std::move(findings)},
                {"missing", one.sufficiency.missing},
                {"errors", one.sufficiency.errors}};
  if (one.visibility.judged > 0) value.set("visibility", visibility_json(one.visibility));
  if (one.isolation.transactions > 0) value.set("isolation", Json::parse(chaos::report::isolation_json(one.isolation)));
  return value;
}

check::BareOptions rules_of(const CheckOptions& options, const CheckInput& input) {
  check::BareOptions rules{.mode = options.mode.empty() ? std::nullopt : parse_mode(options.mode),
                           .budget = check::SearchBudget(options.search_budget),
                           .isolation = check::parse_isolation(options.isolation),
                           .bank = {.total = options.total},
                           .is_set_full = options.is_set_full || input.has_broadcasts};
  if (!options.negative_balances.empty()) rules.bank.allows_negative = options.negative_balances == "allowed";
  return rules;
}

Output judge_all(const CheckOptions& options, const CheckInput& input, const Console& console) {
  const History& history = input.history;
  check::HistoryVerdict judged = [&] {
    const Progress progress(console, [] { return std::string("checking"); });
    return check::judge_history(history, rules_of(options, input));
  }();
  if (!input.confused_types.empty()) judged.not_checked.push_back(input.confused_types);
  Output output(Json{{"schema", "rift.check/1"},
                     {"operations", json_number(history.operations.size())},
                     {"keyspaces", Json::array_of(judged.keyspaces, keyspace_verdict_json)},
                     {"not_checked", judged.not_checked}});
  std::vector<check::Verdict> verdicts;
  for (const KeyspaceVerdict& one : judged.keyspaces) {
    add_verdict_lines(output, one, history.operations.front().scale);
    verdicts.push_back(one.verdict);
  }
  output.line("not checked:");
  for (const std::string& line : judged.not_checked) add_history_line(output, line);
  output.exit = verdict_exit(verdicts);
  return output;
}

Output bad_history(const Error& error) {
  return usage_error(error, "rift chaos run last-tea --on sim && rift check rift-chaos/history.jsonl");
}

Output run_check(const CheckOptions& options, const Console& console) {
  const auto input = read_histories(options.files, console);
  if (!input) return bad_history(input.error());
  if (const auto fit = check_flags_apply(options, input->history); !fit) return bad_history(fit.error());
  if (options.as.empty()) return judge_all(options, *input, console);
  const std::size_t written =
      history::write_porcupine(input->history, [](std::string_view text) { put_out(std::string(text)); });
  return Output().warn("exported {} of {} operations; the others had no effect or returned no result", written,
                       input->history.operations.size());
}

}  // namespace

Command check_command() {
  Command command(
      {.name = "check",
       .group = HelpGroup::test_and_compare,
       .position = 30,
       .summary = "Check a client history from any store for linearizability and isolation",
       .example = "rift check rift-demo/history.jsonl\n"
                  "          rift check store/latest/history.edn   # from Jepsen or Maelstrom\n"
                  "The operations tell the model: register, counter, set, mutex, bank or list-append.\n"
                  "Programs that use an SDK write a history if RIFT_HISTORY=FILE is set. For other programs, see:\n"
                  "docs/reference/history.md\n"
                  "Exit codes:  0 no violation, 2 undecided or too little evidence, 4 violation found"});
  auto& options = command.runs(run_check);
  command.add("history", options.files.paths, "Files in JSON Lines, EDN or as a JSON array; - reads standard input")
      .required();
  command
      .add("--mode", options.mode,
           "cp: must be linearizable; ap: may be stale (default: inferred from the versions in the history)")
      .one_of({"cp", "ap"});
  command
      .add("--isolation", options.isolation,
           "What the store promises for transactions (default: as the history notes, or strict-serializable)")
      .one_of({"strict-serializable", "serializable", "snapshot-isolation", "read-committed",
               "strong-snapshot-isolation", "strong-read-committed"});
  command.add("--as", options.as, "Convert the history for another checker instead of checking it: porcupine")
      .one_of({"porcupine"});
  command.add("--in-order", options.files.is_in_order,
              "The lines are in the order of their events; ignore their times");
  command.add("--no-keys", options.files.has_no_keys,
              "No value names a key: a pair such as [0 7] is an element of the only set");
  command.add("--set-full", options.is_set_full,
              "Sets may be stale, but must lose no element, as in Jepsen's set-full");
  command.add("--total", options.total, "The money in a bank (default: the total of its first read)");
  command
      .add("--negative-balances", options.negative_balances,
           "Whether a bank's accounts may be overdrawn (default: undecided if one is)")
      .one_of({"allowed", "forbidden"});
  command
      .add("--search-budget", options.search_budget,
           "Multiply the steps and memory that the search for an order may use (default: 1)")
      .between(1, search_budget_max);
  command.add_format();
  return command;
}

}  // namespace rift::cli
