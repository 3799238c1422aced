#include "cli/chaos/sim_rows.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cmath>
#include <map>

#include <fmt/core.h>

#include "cli/chaos/verdict_exit.h"
#include "cli/common/progress.h"
#include "table/table.h"

namespace rift::cli {
namespace {

using chaos::check::Verdict;

Json optional_ms_json(const std::optional<Duration>& duration) {
  return duration ? Json(to_milliseconds(*duration)) : Json();
}

// One seed of one row, in the form of docs/schemas/sim_rows.json.
Json row_run_json(const chaos::runner::Report& report) {
  const chaos::check::Row& row = report.story.results.rows.front();
  const auto& m = row.measured;
  return {{"seed", std::to_string(report.story.results.seed)},
          {"verdict", chaos::check::to_string(row.verdict)},
          {"reasons", row.reasons},
          {"replay", report.story.results.replay},
          {"operations", std::to_string(report.operations)},
          {"majority_answered", m.majority.all.ratio()},
          {"minority_answered", m.minority.all.ratio()},
          {"minority_done_late", std::to_string(m.minority.late_done)},
          {"stale", std::to_string(m.staleness.stale)},
          {"lost", std::to_string(m.lost.lost.size())},
          {"sequentially_lost", std::to_string(row.sequentially_lost.lost.size())},
          {"elements_lost", std::to_string(m.elements.lost.size())},
          {"sessions_broken", std::to_string(row.sessions.broken())},
          {"converged_ms", optional_ms_json(m.convergence.took)},
          {"slowest_refusal_ms", optional_ms_json(row.slowest_refusal)},
          {"p99_factor", row.p99_factor},
          {"homes", row.homes},
          {"first_success_ms", optional_ms_json(m.majority.first_success)},
          {"longest_gap_ms", to_milliseconds(row.gap)},
          {"terms_grown", std::to_string(row.terms_grown)},
          {"fault_proof", std::to_string(m.fault_proof)}};
}

// One line of the table: the worst figures of all seeds of a row.
class WorstFigures {
 public:
  explicit WorstFigures(const chaos::experiment::BuiltIn& row) : demands_(parse(row).demands.begin()->second) {}

  void add(const chaos::check::Row& row) {
    const auto& m = row.measured;
    majority_ = std::min(majority_, m.majority.all.ratio());
    minority_min_ = std::min(minority_min_, m.minority.all.ratio());
    minority_max_ = std::max(minority_max_, m.minority.all.ratio());
    const Counts counts = {m.minority.late_done,
                           m.staleness.stale,
                           m.lost.lost.size(),
                           m.elements.lost.size(),
                           row.sequentially_lost.lost.size(),
                           row.sessions.broken(),
                           row.terms_grown};
    for (std::size_t i = 0; i < counts.size(); ++i) counts_[i] = std::max(counts_[i], counts[i]);
    gap_ = std::max(gap_, row.gap);
    converged_ = std::max(converged_, m.convergence.took.value_or(Duration::max()));
  }

  table::Cells cells(const std::string& name, Verdict verdict) const {
    // If the minority must be served, its lowest share is the worst; otherwise the highest.
    const double minority = demands_.minority.writes == chaos::check::Service::high ? minority_min_ : minority_max_;
    const std::string agreed = converged_ == Duration::max() ? "never" : fmt::format("{:.1f}", to_seconds(converged_));
    const auto& [late, stale, lost, edits, sequential, sessions, terms] = counts_;
    const std::string gap = fmt::format("{:.2f}", to_seconds(gap_));
    return {name,
            chaos::check::to_string(verdict),
            share(majority_),
            share(minority),
            late,
            stale,
            lost,
            edits,
            sequential,
            sessions,
            gap,
            terms,
            demands_.converged_within ? agreed : ""};
  }

  static table::Table empty_table() {
    constexpr auto right = table::Align::right;
    return {.columns = {{"row", 24},
                        {"verdict", 12},
                        {"maj %", 5, right},
                        {"min %", 5, right},
                        {"late", 4, right},
                        {"stale", 5, right},
                        {"lost", 5, right},
                        {"edits", 5, right},
                        {"seq", 4, right},
                        {"sess", 4, right},
                        {"gap s", 5, right},
                        {"terms", 5, right},
                        {"agree", 5, right}}};
  }

 private:
  using Counts = std::array<std::uint64_t, 7>;
  // Rounds down, so that only a ratio of 1 is shown as 100 %.
  static std::string share(double ratio) { return fmt::format("{:.1f}", std::floor(ratio * 1000) / 10); }

  chaos::check::Demands demands_;
  double majority_ = 1;
  double minority_min_ = 1;
  double minority_max_ = 0;
  Counts counts_{};
  Duration gap_{};
  Duration converged_{};
};

// Each column shows the worst value of all seeds.
constexpr std::string_view rows_legend =
    "maj %, min %  requests served during the fault by the majority side and by the minority side\n"
    "late          requests that the minority served although they began well after the cut\n"
    "stale         reads of a value that had been overwritten before they began\n"
    "lost          acknowledged writes that were lost\n"
    "edits         items lost to a concurrent read-modify-write; this also happens without faults\n"
    "seq           writes lost to a write that had finished before they began\n"
    "sess          violations of read-your-writes or monotonic reads\n"
    "gap s         longest time in which no request was served, in seconds\n"
    "terms         new Raft terms\n"
    "agree         seconds from the heal until the replicas converged\n";

struct RowResult {
  const chaos::experiment::BuiltIn& row;
  WorstFigures worst{row};
  std::map<std::uint64_t, Json> runs{};  // by seed; for text, only those that went wrong
  Verdict verdict = Verdict::error;
  Duration simulated{};
};

void add_row_lines(table::Table& lines, const RowResult& result) {
  lines.add(result.worst.cells(result.row.name, result.verdict));
  for (const auto& [seed, run] : result.runs) {
    for (const Json& reason : run["reasons"].elements())
      lines.add_line(fmt::format("    seed {}: {}", seed, reason.text()));
    lines.add_line("    replay   " + as_typed(run["replay"].text()));
  }
}

Json row_result_json(const RowResult& result) {
  return {{"row", id_of(result.row)},
          {"experiment", result.row.name},
          {"title", parse(result.row).title},
          {"verdict", chaos::check::to_string(result.verdict)},
          {"runs", Json::array_of(result.runs, [](const auto& run) { return run.second; })}};
}

Output rows_output(const std::vector<RowResult>& results, Duration took, const Console& console) {
  Duration simulated{};
  for (const RowResult& result : results) simulated += result.simulated;
  if (console.is_json()) {
    return Output(Json{{"schema", "rift.sim_rows/1"},
                       {"rows", Json::array_of(results, row_result_json)},
                       {"simulated_s", fmt::format("{:.1f}", to_seconds(simulated))},
                       {"wall_s", fmt::format("{:.1f}", to_seconds(took))}});
  }
  table::Table lines = WorstFigures::empty_table();
  for (const RowResult& result : results) add_row_lines(lines, result);
  Output output;
  output.text(terminal(lines)).text(rows_legend);
  output.line("{:.1f} simulated hours in {:.0f} s", to_seconds(simulated) / 3600, to_seconds(took));
  return output;
}

Result<Verdict> run_rows_with_progress(chaos::runner::Suite& suite, std::vector<RowResult>& results,
                                       const Console& console) {
  std::atomic<std::uint64_t> finished = 0;
  const Progress progress(console,
                          [&] { return fmt::format("{} of {} runs finished", finished.load(), suite.size()); });
  return suite.run([&](std::size_t number, std::span<const chaos::runner::Report> reports, const std::string&) {
    const chaos::runner::Report& report = reports.front();
    const chaos::check::Row& row = report.story.results.rows.front();
    const bool is_good = row.verdict == Verdict::pass || row.verdict == Verdict::expected;
    RowResult& result = results[number];
    result.worst.add(row);
    if (!is_good || console.is_json()) result.runs[report.story.results.seed] = row_run_json(report);
    result.simulated += report.simulated;
    ++finished;
    return Result<void>();
  });
}

}  // namespace

Result<Output> sim_rows(const chaos::runner::Rows& rows, chaos::runner::Suite& suite, const Console& console) {
  const auto start = std::chrono::steady_clock::now();
  std::vector<RowResult> results;
  for (const chaos::experiment::BuiltIn* row : rows) {
    const auto replay = [row](std::uint64_t seed) {
      return fmt::format("rift sim --row {} --seeds {}", row->name, seed);
    };
    const chaos::runner::Run one{.plan = {.experiment = parse(*row)}, .on = chaos::runner::On::sim, .replay = replay};
    suite.add({one});
    results.push_back({.row = *row});
  }
  const Verdict overall = TRY(run_rows_with_progress(suite, results, console));
  // A row has one keyspace. A run that could not start names none, so its ERROR comes first.
  for (std::size_t i = 0; i < results.size(); ++i) results[i].verdict = suite.verdicts(i).begin()->second;
  Output output = rows_output(results, std::chrono::steady_clock::now() - start, console);
  output.exit = verdict_exit({overall});
  return output;
}

Output list_rows() {
  Output output;
  Json rows = Json::array();
  for (const chaos::experiment::BuiltIn* row : chaos::runner::rows_with_one_keyspace()) {
    const chaos::experiment::Experiment parsed = parse(*row);
    const std::string mode(to_string(parsed.keyspaces.front().mode));
    output.line("{:<24} {}  {} ({})", row->name, mode, parsed.title, id_of(*row));
    rows.push({{"row", id_of(*row)}, {"experiment", row->name}, {"mode", mode}, {"title", parsed.title}});
  }
  return output.json({{"schema", "rift.sim_list/1"}, {"rows", rows}});
}

}  // namespace rift::cli
