#include "cli/chaos/sim_rows.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/mutex.h"
#include "chaos/experiment/run.h"
#include "chaos/run/sim_stage.h"
#include "cli/common/json_parts.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

using chaos::check::Verdict;
using chaos::experiment::BuiltIn;
using json = nlohmann::ordered_json;

// What the report needs of one run (see chaos/check/row.h). The history is too large to keep.
struct Run {
  std::uint64_t seed = 0;
  Verdict verdict = Verdict::error;
  std::vector<std::string> reasons;
  std::uint64_t operations = 0;
  std::uint64_t stale = 0;
  std::uint64_t lost = 0;
  std::uint64_t sequentially_lost = 0;
  std::uint64_t elements_lost = 0;
  std::uint64_t sessions_broken = 0;
  std::uint64_t late_done = 0;    // on the minority side
  std::uint64_t fault_proof = 0;  // the least effect of the cut on any link; 0: none, or no cut
  std::uint64_t terms_grown = 0;
  double majority = 0;  // share of the attempts on this side that were answered during the fault
  double minority = 0;
  std::optional<Duration> first_success;  // on the majority side, from the cut
  Duration gap{};
  std::optional<Duration> converged;        // from the heal until all copies agreed
  std::optional<Duration> slowest_refusal;  // on sides that must serve nothing
  std::optional<double> p99_factor;         // 99th percentile of latency: ratio to before the fault
  double homes = 1;                         // share of attempts at keys with an owner on their side
  Duration simulated{};
  std::uint64_t trace_hash = 0;
};

Run summary(const SimRow& result) {
  const chaos::check::Row& row = result.row;
  const auto& m = row.measured;
  return {.seed = result.seed,
          .verdict = row.verdict,
          .reasons = row.reasons,
          .operations = result.operations,
          .stale = m.staleness.stale,
          .lost = m.lost.lost.size(),
          .sequentially_lost = row.sequentially_lost.lost.size(),
          .elements_lost = m.elements.lost.size(),
          .sessions_broken = row.sessions.broken(),
          .late_done = m.minority.late_done,
          .fault_proof = m.fault_proof,
          .terms_grown = row.terms_grown,
          .majority = m.majority.all.ratio(),
          .minority = m.minority.all.ratio(),
          .first_success = m.majority.first_success,
          .gap = row.gap,
          .converged = m.convergence.took,
          .slowest_refusal = row.slowest_refusal,
          .p99_factor = row.p99_factor,
          .homes = row.homes,
          .simulated = result.simulated,
          .trace_hash = result.trace_hash};
}

std::string replay_line(const BuiltIn& row, std::uint64_t seed) {
  return fmt::format("rift sim --row {} --seeds {}", row.name, seed);
}

class RowRunner {
 public:
  explicit RowRunner(const RowsOptions& options) : options_(options) {
    for (const BuiltIn* row : options.rows) {
      for (std::uint64_t seed = options.first_seed; seed <= options.last_seed; ++seed) todo_.push_back({row, seed});
    }
  }

  std::map<const BuiltIn*, std::vector<Run>> run(Format format) {
    {
      const Progress progress(format, [this] { return progress_text(); });
      std::vector<std::jthread> threads;
      for (std::size_t i = 0; i < options_.jobs; ++i) threads.emplace_back([this] { work(); });
    }
    const Lock lock(mutex_);
    for (auto& [row, runs] : done_)
      std::sort(runs.begin(), runs.end(), [](const Run& a, const Run& b) { return a.seed < b.seed; });
    return done_;
  }

 private:
  struct Job {
    const BuiltIn* row;
    std::uint64_t seed;
  };

  void work() {
    for (auto job = take(); job; job = take()) {
      Run ran = run_one(*job);
      const Lock lock(mutex_);
      done_[job->row].push_back(std::move(ran));
      ++finished_;
    }
  }

  Run run_one(const Job& job) const {
    Run ran = summary(options_.run(*job.row, job.seed));
    if (options_.twice && options_.run(*job.row, job.seed).trace_hash != ran.trace_hash) {
      ran.verdict = Verdict::fail;
      ran.reasons.emplace_back("the run is not deterministic: the same seed produced a different trace");
    }
    return ran;
  }

  std::string progress_text() {
    const Lock lock(mutex_);
    const Job& last = todo_[next_ - std::min<std::size_t>(next_, 1)];
    return fmt::format("{} of {} runs finished; row {}, seed {}", finished_, todo_.size(), last.row->name, last.seed);
  }

  std::optional<Job> take() {
    const Lock lock(mutex_);
    if (next_ == todo_.size()) return std::nullopt;
    return todo_[next_++];
  }

  const RowsOptions& options_;
  std::vector<Job> todo_;
  Mutex mutex_;  // workers share the list of jobs and the results
  std::size_t next_ GUARDED_BY(mutex_) = 0;
  std::size_t finished_ GUARDED_BY(mutex_) = 0;
  std::map<const BuiltIn*, std::vector<Run>> done_ GUARDED_BY(mutex_);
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

Verdict verdict_of(const std::vector<Run>& runs) {
  std::vector<Verdict> verdicts;
  for (const Run& ran : runs) verdicts.push_back(ran.verdict);
  return chaos::check::judge_seeds(verdicts);
}

template <class Get>
auto worst(const std::vector<Run>& runs, Get get) {
  auto value = get(runs.front());
  for (const Run& ran : runs) value = std::max(value, get(ran));
  return value;
}

template <class Get>
double least(const std::vector<Run>& runs, Get get) {
  double value = get(runs.front());
  for (const Run& ran : runs) value = std::min(value, get(ran));
  return value;
}

// Rounds down, so that only a ratio of 1 is shown as 100 %.
std::string percent(double ratio) {
  return fmt::format("{:.1f}", static_cast<double>(static_cast<int>(ratio * 1000)) / 10);
}

chaos::check::Demands demands_of(const BuiltIn& row) { return parse(row).demands.begin()->second; }

std::string converged_text(const BuiltIn& row, const std::vector<Run>& runs) {
  if (!demands_of(row).converged_within) return "";
  const bool is_known = std::all_of(runs.begin(), runs.end(), [](const Run& r) { return r.converged.has_value(); });
  if (!is_known) return "never";
  return fmt::format("{:.1f}", to_seconds(worst(runs, [](const Run& r) { return *r.converged; })));
}

void print_row(const BuiltIn& row, const std::vector<Run>& runs) {
  const auto of_minority = [](const Run& r) { return r.minority; };
  // If the minority must be served, its lowest share is the worst; otherwise the highest.
  const bool is_served = demands_of(row).minority.writes == chaos::check::Service::high;
  write_out("{:<14} {:<12} {:>6} {:>6} {:>5} {:>6} {:>5} {:>5} {:>5} {:>5} {:>7.2f} {:>5} {:>5}  {}\n", row.name,
            chaos::check::to_string(verdict_of(runs)), percent(least(runs, [](const Run& r) { return r.majority; })),
            percent(is_served ? least(runs, of_minority) : worst(runs, of_minority)),
            worst(runs, [](const Run& r) { return r.late_done; }), worst(runs, [](const Run& r) { return r.stale; }),
            worst(runs, [](const Run& r) { return r.lost; }), worst(runs, [](const Run& r) { return r.elements_lost; }),
            worst(runs, [](const Run& r) { return r.sequentially_lost; }),
            worst(runs, [](const Run& r) { return r.sessions_broken; }),
            to_seconds(worst(runs, [](const Run& r) { return r.gap; })),
            worst(runs, [](const Run& r) { return r.terms_grown; }), converged_text(row, runs), parse(row).title);
  for (const Run& ran : runs) {
    const bool is_good = ran.verdict == Verdict::pass || ran.verdict == Verdict::expected;
    if (is_good) continue;
    for (const std::string& reason : ran.reasons) write_out("    seed {}: {}\n", ran.seed, reason);
    write_out("    replay   {}\n", as_typed(replay_line(row, ran.seed)));
  }
}

json ms_json(const std::optional<Duration>& duration) {
  return duration ? json(to_milliseconds(*duration)) : json(nullptr);
}

json run_json(const BuiltIn& row, const Run& ran) {
  return {{"seed", std::to_string(ran.seed)},
          {"verdict", chaos::check::to_string(ran.verdict)},
          {"reasons", ran.reasons},
          {"replay", replay_line(row, ran.seed)},
          {"operations", std::to_string(ran.operations)},
          {"majority_answered", ran.majority},
          {"minority_answered", ran.minority},
          {"minority_done_late", std::to_string(ran.late_done)},
          {"stale", std::to_string(ran.stale)},
          {"lost", std::to_string(ran.lost)},
          {"sequentially_lost", std::to_string(ran.sequentially_lost)},
          {"elements_lost", std::to_string(ran.elements_lost)},
          {"sessions_broken", std::to_string(ran.sessions_broken)},
          {"converged_ms", ms_json(ran.converged)},
          {"slowest_refusal_ms", ms_json(ran.slowest_refusal)},
          {"p99_factor", ran.p99_factor ? json(*ran.p99_factor) : json(nullptr)},
          {"homes", ran.homes},
          {"first_success_ms", ms_json(ran.first_success)},
          {"longest_gap_ms", to_milliseconds(ran.gap)},
          {"terms_grown", std::to_string(ran.terms_grown)},
          {"fault_proof", std::to_string(ran.fault_proof)}};
}

}  // namespace

SimRow run_sim_row(const BuiltIn& row, std::uint64_t seed, std::function<void(Time, std::string_view)> narrator) {
  SimRow result{.seed = seed, .row = {}};
  chaos::run::SimStage stage(seed, std::move(narrator));
  const auto outcome = chaos::experiment::run_experiment(parse(row), stage, {.seed = seed});
  if (outcome) result.row = outcome->results.rows.front();
  if (!outcome) result.row.reasons = {outcome.error().detail};
  if (outcome) result.operations = outcome->history.operations.size();
  result.simulated = stage.world().now().time_since_epoch();
  result.trace_hash = stage.world().trace_hash();
  return result;
}

std::vector<const BuiltIn*> all_rows() {
  std::vector<const BuiltIn*> rows;
  for (const BuiltIn& one : chaos::experiment::built_ins()) {
    if (chaos::experiment::is_row(one.name)) rows.push_back(&one);
  }
  return rows;
}

Exit sim_rows(const Context& context, const RowsOptions& options) {
  const auto start = std::chrono::steady_clock::now();
  const bool is_text = context.format == Format::text;
  auto done = RowRunner(options).run(context.format);
  const double wall = to_seconds(std::chrono::steady_clock::now() - start);
  std::vector<Verdict> verdicts;
  Duration simulated{};
  json rows = json::array();
  if (is_text) {
    write_out("{:<14} {:<12} {:>6} {:>6} {:>5} {:>6} {:>5} {:>5} {:>5} {:>5} {:>7} {:>5} {:>5}\n", "row", "verdict",
              "maj %", "min %", "late", "stale", "lost", "edits", "seq", "sess", "gap s", "terms", "agree");
  }
  for (const BuiltIn* row : options.rows) {
    const std::vector<Run>& runs = done[row];
    verdicts.push_back(verdict_of(runs));
    for (const Run& ran : runs) simulated += ran.simulated;
    if (is_text) {
      print_row(*row, runs);
      continue;
    }
    json value = {
        {"row", row->name}, {"title", parse(*row).title}, {"verdict", chaos::check::to_string(verdicts.back())}};
    for (const Run& ran : runs) value["runs"].push_back(run_json(*row, ran));
    rows.push_back(std::move(value));
  }
  if (is_text) {
    write_out("{}{:.1f} simulated hours in {:.0f} s\n", rows_legend, to_seconds(simulated) / 3600, wall);
  } else {
    const json value = {{"schema", "rift.sim_rows/1"},
                        {"rows", rows},
                        {"simulated_s", fmt::format("{:.1f}", to_seconds(simulated))},
                        {"wall_s", fmt::format("{:.1f}", wall)}};
    write_json(value);
  }
  return verdict_exit(verdicts);
}

}  // namespace rift::cli
