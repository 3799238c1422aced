#include "cli/chaos/sim_rows.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cmath>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "cli/common/json_parts.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

using chaos::check::Verdict;
using chaos::experiment::BuiltIn;
using json = nlohmann::ordered_json;

json ms_json(const std::optional<Duration>& duration) {
  return duration ? json(to_milliseconds(*duration)) : json(nullptr);
}

// One seed of one row, in the form of docs/schemas/sim_rows.json.
json run_json(const ExperimentRan& ran) {
  const chaos::check::Row& row = ran.story.results.rows.front();
  const auto& m = row.measured;
  return {{"seed", std::to_string(ran.story.results.seed)},
          {"verdict", chaos::check::to_string(row.verdict)},
          {"reasons", row.reasons},
          {"replay", ran.story.results.replay},
          {"operations", std::to_string(ran.operations)},
          {"majority_answered", m.majority.all.ratio()},
          {"minority_answered", m.minority.all.ratio()},
          {"minority_done_late", std::to_string(m.minority.late_done)},
          {"stale", std::to_string(m.staleness.stale)},
          {"lost", std::to_string(m.lost.lost.size())},
          {"sequentially_lost", std::to_string(row.sequentially_lost.lost.size())},
          {"elements_lost", std::to_string(m.elements.lost.size())},
          {"sessions_broken", std::to_string(row.sessions.broken())},
          {"converged_ms", ms_json(m.convergence.took)},
          {"slowest_refusal_ms", ms_json(row.slowest_refusal)},
          {"p99_factor", row.p99_factor ? json(*row.p99_factor) : json(nullptr)},
          {"homes", row.homes},
          {"first_success_ms", ms_json(m.majority.first_success)},
          {"longest_gap_ms", to_milliseconds(row.gap)},
          {"terms_grown", std::to_string(row.terms_grown)},
          {"fault_proof", std::to_string(m.fault_proof)}};
}

// One line of the table: the worst figures of all seeds of a row.
class WorstFigures {
 public:
  explicit WorstFigures(const BuiltIn& row) : demands_(parse(row).demands.begin()->second) {}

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

  std::string text() const {
    // If the minority must be served, its lowest share is the worst; otherwise the highest.
    const double minority = demands_.minority.writes == chaos::check::Service::high ? minority_min_ : minority_max_;
    const std::string agreed = converged_ == Duration::max() ? "never" : fmt::format("{:.1f}", to_seconds(converged_));
    const auto& [late, stale, lost, edits, sequential, sessions, terms] = counts_;
    return fmt::format(columns, share(majority_), share(minority), late, stale, lost, edits, sequential, sessions,
                       fmt::format("{:.2f}", to_seconds(gap_)), terms, demands_.converged_within ? agreed : "");
  }

  static std::string heads() {
    return fmt::format(columns, "maj %", "min %", "late", "stale", "lost", "edits", "seq", "sess", "gap s", "terms",
                       "agree");
  }

 private:
  using Counts = std::array<std::uint64_t, 7>;
  static constexpr const char* columns = "{:>5} {:>5} {:>4} {:>5} {:>5} {:>5} {:>4} {:>4} {:>5} {:>5} {:>5}";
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
  WorstFigures worst;
  std::map<std::uint64_t, json> runs{};  // by seed; for text, only those that went wrong
};

void print_row(const BuiltIn& row, Verdict verdict, const RowResult& result) {
  write_out("{:<24} {:<12} {}\n", row.name, chaos::check::to_string(verdict), result.worst.text());
  for (const auto& [seed, ran] : result.runs) {
    for (const json& reason : ran["reasons"]) write_out("    seed {}: {}\n", seed, reason.get<std::string>());
    write_out("    replay   {}\n", as_typed(ran["replay"].get<std::string>()));
  }
}

json row_json(const BuiltIn& row, Verdict verdict, const RowResult& result) {
  json value = {{"row", id_of(row)},
                {"experiment", row.name},
                {"title", parse(row).title},
                {"verdict", chaos::check::to_string(verdict)}};
  for (const auto& [seed, ran] : result.runs) value["runs"].push_back(ran);
  return value;
}

// A row has one keyspace. A run that could not start names none, so its ERROR comes first.
Verdict verdict_of(const std::map<std::string, Verdict>& keyspaces) { return keyspaces.begin()->second; }

}  // namespace

Rows all_rows() {
  Rows rows = chaos::experiment::matrix_rows();
  std::erase_if(rows, [](const BuiltIn* row) { return !is_row(*row); });
  return rows;
}

Result<Exit> sim_rows(Format format, const Rows& rows, Suite suite, Stop& stop) {
  const auto start = std::chrono::steady_clock::now();
  std::vector<RowResult> results;
  for (const BuiltIn* row : rows) {
    const auto replay = [row](std::uint64_t seed) {
      return fmt::format("rift sim --row {} --seeds {}", row->name, seed);
    };
    suite.series.push_back({.plans = {{.experiment = parse(*row)}}, .on = On::sim, .replay = replay});
    results.push_back({.worst = WorstFigures(*row)});
  }
  Duration simulated{};
  std::atomic<std::uint64_t> finished = 0;
  suite.settings.shows_progress = false;
  suite.on_result = [&](SeedResult& result) {
    const ExperimentRan& ran = result.runs.front();
    const chaos::check::Row& row = ran.story.results.rows.front();
    const bool is_good = row.verdict == Verdict::pass || row.verdict == Verdict::expected;
    results[result.series].worst.add(row);
    if (!is_good || format != Format::text) results[result.series].runs[result.seed] = run_json(ran);
    simulated += ran.simulated;
    ++finished;
    return Result<void>();
  };
  std::optional<Progress> progress(std::in_place, format, [&] {
    return fmt::format("{} of {} runs finished", finished.load(), rows.size() * suite.seeds);
  });
  const SuiteResult all = TRY(run_suite(suite, stop));
  progress.reset();
  const double wall = to_seconds(std::chrono::steady_clock::now() - start);
  if (format == Format::text) {
    write_out("{:<24} {:<12} {}\n", "row", "verdict", WorstFigures::heads());
    for (std::size_t i = 0; i < rows.size(); ++i) print_row(*rows[i], verdict_of(all.verdicts[i]), results[i]);
    write_out("{}{:.1f} simulated hours in {:.0f} s\n", rows_legend, to_seconds(simulated) / 3600, wall);
    return all.exit;
  }
  json values = json::array();
  for (std::size_t i = 0; i < rows.size(); ++i)
    values.push_back(row_json(*rows[i], verdict_of(all.verdicts[i]), results[i]));
  const json value = {{"schema", "rift.sim_rows/1"},
                      {"rows", std::move(values)},
                      {"simulated_s", fmt::format("{:.1f}", to_seconds(simulated))},
                      {"wall_s", fmt::format("{:.1f}", wall)}};
  write_json(value);
  return all.exit;
}

Exit list_rows(Format format) {
  json rows = json::array();
  for (const BuiltIn* row : all_rows()) {
    const chaos::experiment::Experiment experiment = parse(*row);
    const std::string mode(to_string(experiment.keyspaces.front().mode));
    if (format == Format::text) write_out("{:<24} {}  {} ({})\n", row->name, mode, experiment.title, id_of(*row));
    rows.push_back({{"row", id_of(*row)}, {"experiment", row->name}, {"mode", mode}, {"title", experiment.title}});
  }
  const json value = {{"schema", "rift.sim_list/1"}, {"rows", std::move(rows)}};
  if (format == Format::json) write_out("{}\n", value.dump());
  return Exit::done;
}

}  // namespace rift::cli
