// `rift check`: judges a history that any program has recorded (docs/reference/history.md), or
// exports it.
#include <algorithm>
#include <atomic>
#include <map>
#include <set>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/text_file.h"
#include "chaos/check/objects.h"
#include "chaos/check/staleness.h"
#include "chaos/check/zone.h"
#include "chaos/load/recorder.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/commands.h"
#include "cli/common/json_parts.h"
#include "cli/common/progress.h"
#include "history/lines.h"
#include "history/porcupine.h"
#include "history/ranges.h"
#include "history/record.h"

namespace rift::cli {
namespace {

namespace check = chaos::check;
using check::Linearizable;
using history::History;
using history::Operation;
using json = nlohmann::ordered_json;

constexpr std::size_t findings_shown = 10;
constexpr std::string_view not_in_a_history =
    "the cluster's final state: a lost write is detected only if a client reads its key later";

struct CheckOptions {
  std::vector<std::string> paths;
  std::string mode;  // empty: by the versions in the history
  std::string as;
};

// A program may have been ended in the middle of its last line.
Result<History> read(const std::string& path, std::atomic<std::uint64_t>& lines) {
  TextFile file = TRY(TextFile::open({.path = path, .takes_bytes = true}));
  history::HistoryReader reader;
  while (auto line = TRY(file.next())) {
    const auto added = reader.add(line->text);
    const bool is_cut_off = line->end.empty() && file.lines() > 1 && !json::accept(line->text);
    if (!added && !is_cut_off) return rift::fail(added.error().code, file.name() + ": " + added.error().detail);
    ++lines;
  }
  return reader.take();
}

// The SDK notes the cluster, and the start of the machine by which it counts the time.
Result<void> check_is_one(const History& history, const History& first) {
  for (const std::string_view what : {"boot ", "cluster "}) {
    std::string_view known;
    for (const History* one : {&first, &history}) {
      for (const auto& fault : one->faults) {
        if (!fault.name.starts_with(what)) continue;
        if (!known.empty() && fault.name != known)
          return rift::fail(Code::invalid,
                            what == "boot "
                                ? "these histories were recorded before and after a reboot; check each one separately"
                                : "these histories come from two clusters; check each one separately");
        known = fault.name;
      }
    }
  }
  return {};
}

// The histories of several programs become one. Their clocks must be the same, as on one machine.
Result<History> read_all(const std::vector<std::string>& paths, Format format) {
  std::atomic<std::uint64_t> lines = 0;
  const Progress progress(format, [&lines] { return fmt::format("{} lines read", lines.load()); });
  std::vector<History> histories;
  for (const std::string& path : paths) {
    histories.push_back(TRY(read(path, lines)));
    if (histories.back().operations.empty()) return rift::fail(Code::invalid, path + " has no operations");
  }
  for (const History& history : histories) TRY(check_is_one(history, histories.front()));
  History whole;
  if (histories.size() == 1) {
    whole = std::move(histories.front());
  } else {
    chaos::load::Recorder recorder;
    for (const History& history : histories) recorder.add(history, Time());
    whole = recorder.take();
  }
  for (Operation& one : TRY(history::deletes_of_ranges(whole))) {
    one.index = whole.operations.back().index + 1;
    whole.operations.push_back(std::move(one));
  }
  return whole;
}

// An experiment names its ap keyspaces. Apart from that, only ap versions have parts
// (Operation::version).
Mode mode_of(const History& history, std::string_view keyspace) {
  for (const history::FaultRecord& record : history.faults) {
    if (record.name == history::ap_keyspace && record.keyspace == keyspace) return Mode::ap;
  }
  for (const Operation& op : history.operations) {
    if (op.keyspace == keyspace && !op.version.empty())
      return op.version.view().find('.') == std::string_view::npos ? Mode::cp : Mode::ap;
  }
  return Mode::cp;
}

struct ModelCount {
  std::uint64_t keys = 0;
  std::uint64_t operations = 0;
};

struct Judged {
  std::string keyspace;
  Mode mode = Mode::cp;
  std::map<check::Model, ModelCount> models{};
  std::vector<std::pair<check::Model, check::KeyFinding>> findings{};  // violations first
  check::StalenessReport staleness{};

  std::uint64_t count(Linearizable answer) const {
    return static_cast<std::uint64_t>(
        std::count_if(findings.begin(), findings.end(), [&](const auto& one) { return one.second.answer == answer; }));
  }
  // An ap keyspace promises no single order, but no value may come from nowhere.
  check::Verdict verdict() const {
    const bool is_ordered = count(Linearizable::no) == 0 && staleness.stale == 0;
    if (!staleness.phantoms.empty() || (mode == Mode::cp && !is_ordered)) return check::Verdict::fail;
    if (!is_ordered) return check::Verdict::expected;
    return count(Linearizable::inconclusive) > 0 ? check::Verdict::inconclusive : check::Verdict::pass;
  }
};

Judged judge(const History& history, const std::string& keyspace, Mode mode) {
  Judged judged{.keyspace = keyspace, .mode = mode};
  for (const auto& [key, operations] : check::by_key(history.operations, keyspace)) {
    ModelCount& count = judged.models[check::model_of(operations)];
    ++count.keys;
    count.operations += operations.size();
  }
  const auto newer_by = judged.mode == Mode::cp ? check::NewerBy::time : check::NewerBy::time_and_version;
  judged.staleness = check::find_stale_reads(history.operations, keyspace, newer_by);
  for (auto& finding : check::check_linearizable(history.operations, keyspace).findings)
    judged.findings.emplace_back(check::Model::reg, std::move(finding));
  for (auto& finding : check::check_objects(history.operations, keyspace, nullptr).findings)
    judged.findings.emplace_back(finding.model, std::move(finding.finding));
  std::stable_partition(judged.findings.begin(), judged.findings.end(),
                        [](const auto& one) { return one.second.answer == Linearizable::no; });
  return judged;
}

std::vector<std::string> unchecked(const History& history, const std::vector<Judged>& all) {
  std::vector<std::string> list = {std::string(not_in_a_history)};
  std::map<std::string, std::uint64_t> others;
  for (const Operation& op : history.operations) {
    if (op.kind == history::Kind::other) ++others[op.value ? op.value->str() : "unnamed"];
  }
  if (others.erase(history::deleted_range) > 0) list.emplace_back("whether keys in deleted ranges stay deleted");
  for (const auto& [name, count] : others)
    list.push_back(fmt::format("{} operations of kind '{}', which no checker supports", count, name));
  for (const Judged& one : all) {
    if (const auto none = one.models.find(check::Model::none); none != one.models.end())
      list.push_back(fmt::format("{}: {} keys of types that no checker supports, such as sets and siblings",
                                 one.keyspace, none->second.keys));
    if (one.staleness.unjudged > 0)
      list.push_back(fmt::format("{}: {} reads of an absent key that several deletes may explain", one.keyspace,
                                 one.staleness.unjudged));
  }
  return list;
}

std::string indexes(const std::vector<std::uint64_t>& witness) {
  std::string text;
  for (const std::uint64_t index : witness) text += (text.empty() ? "" : ", ") + std::to_string(index);
  return text;
}

void print(const Judged& one) {
  write_out("{} ({}): {}\n", one.keyspace.empty() ? "unnamed keyspace" : one.keyspace,
            one.mode == Mode::cp ? "must be linearizable; for an ap keyspace, use --mode ap"
                                 : "ap: need not be linearizable; for an atomic keyspace, use --mode cp",
            check::to_string(one.verdict()));
  for (const auto& [model, count] : one.models)
    write_out("  {:<10} {:>9} operations on {} keys\n", check::to_string(model), count.operations, count.keys);
  if (one.staleness.stale > 0)
    write_out("  {} stale reads; the worst was {:.3f} s behind\n", one.staleness.stale,
              to_seconds(one.staleness.worst));
  if (!one.staleness.phantoms.empty())
    write_out("  {} reads returned a value that no client had written: operation {}\n", one.staleness.phantoms.size(),
              one.staleness.phantoms.front());
  for (std::size_t i = 0; i < std::min(one.findings.size(), findings_shown); ++i) {
    const auto& [model, finding] = one.findings[i];
    write_out("  {} {}: {}{}\n", check::to_string(model), finding.key, finding.reason,
              finding.witness.empty() ? "" : " (operations " + indexes(finding.witness) + ")");
  }
  if (one.findings.size() > findings_shown) write_out("  and {} more keys\n", one.findings.size() - findings_shown);
}

json json_of(const Judged& one) {
  json models = json::array();
  for (const auto& [model, count] : one.models)
    models.push_back({{"model", check::to_string(model)},
                      {"keys", std::to_string(count.keys)},
                      {"operations", std::to_string(count.operations)}});
  json findings = json::array();
  for (const auto& [model, finding] : one.findings) {
    json witness = json::array();
    for (const std::uint64_t index : finding.witness) witness.push_back(std::to_string(index));
    findings.push_back({{"model", check::to_string(model)},
                        {"key", finding.key},
                        {"answer", finding.answer == Linearizable::no ? "no" : "inconclusive"},
                        {"reason", finding.reason},
                        {"witness", std::move(witness)}});
  }
  return {{"keyspace", one.keyspace},
          {"mode", to_string(one.mode)},
          {"verdict", check::to_string(one.verdict())},
          {"models", std::move(models)},
          {"stale", std::to_string(one.staleness.stale)},
          {"phantoms", std::to_string(one.staleness.phantoms.size())},
          {"findings", std::move(findings)}};
}

// A cp keyspace does not promise that reads at level one are fresh. Returns how many there were.
std::size_t drop_weak_reads(History& history, const std::string& keyspace) {
  return std::erase_if(history.operations, [&keyspace](const Operation& op) {
    return op.kind == history::Kind::read && op.level == Level::one && op.keyspace == keyspace;
  });
}

Exit judge_all(const Context& context, const CheckOptions& options, History history) {
  const std::size_t operations = history.operations.size();
  std::size_t weak_reads = 0;
  std::set<std::string> keyspaces;
  for (const Operation& op : history.operations) keyspaces.insert(op.keyspace.str());
  std::vector<check::Verdict> verdicts;
  std::vector<Judged> all;
  {
    const Progress progress(context.format, [] { return std::string("checking"); });
    for (const std::string& keyspace : keyspaces) {
      const Mode mode = options.mode.empty() ? mode_of(history, keyspace) : *parse_mode(options.mode);
      // With --mode cp the user wants to know whether all answers have one order.
      if (mode == Mode::cp && options.mode.empty()) weak_reads += drop_weak_reads(history, keyspace);
      all.push_back(judge(history, keyspace, mode));
    }
  }
  for (const Judged& one : all) verdicts.push_back(one.verdict());
  std::vector<std::string> left_out = unchecked(history, all);
  if (weak_reads > 0)
    left_out.push_back(fmt::format("{} reads at ONE, which may be stale; use --mode cp to check them too", weak_reads));
  if (context.format == Format::json) {
    json values = json::array();
    for (const Judged& one : all) values.push_back(json_of(one));
    const json value = {{"schema", "rift.check/1"},
                        {"operations", std::to_string(operations)},
                        {"keyspaces", std::move(values)},
                        {"not_checked", left_out}};
    write_json(value);
  } else {
    for (const Judged& one : all) print(one);
    write_out("not checked:\n");
    for (const std::string& line : left_out) write_out("  {}\n", line);
  }
  return verdict_exit(verdicts);
}

Exit run_check(const Context& context, const CheckOptions& options) {
  auto history = read_all(options.paths, context.format);
  if (!history) {
    show_error(context.format, history.error(),
               "rift chaos run last-tea --on sim && rift check rift-chaos/history.jsonl");
    return Exit::usage;
  }
  if (options.as.empty()) return judge_all(context, options, std::move(*history));
  const std::size_t written =
      history::write_porcupine(*history, [](std::string_view text) { put_out(std::string(text)); });
  tell("exported {} of {} operations; the others had no effect or returned no result\n", written,
       history->operations.size());
  return Exit::done;
}

}  // namespace

void add_check(CLI::App& app, Context& context) {
  auto options = std::make_shared<CheckOptions>();
  CLI::App* verb = app.add_subcommand("check", "Check a client history from any store for linearizability");
  verb->add_option("history", options->paths, "JSON Lines files, one per client program; - reads standard input")
      ->required();
  verb->add_option("--mode", options->mode,
                   "cp: must be linearizable; ap: may be stale (default: inferred from the versions in the history)")
      ->check(CLI::IsMember({"cp", "ap"}));
  verb->add_option("--as", options->as, "Convert the history for another checker instead of checking it: porcupine")
      ->check(CLI::IsMember({"porcupine"}));
  verb->footer(
      "Example:  rift check rift-demo/history.jsonl\n"
      "Programs that use an SDK write a history if RIFT_HISTORY=FILE is set. For other programs, see:\n"
      "docs/reference/history.md\n"
      "Exit codes:  0 no violation, 2 undecided, 4 violation found");
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = run_check(context, *options); });
}

}  // namespace rift::cli
