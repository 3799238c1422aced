// `rift chaos run`: runs an experiment once or with several seeds, on real processes, in the
// simulator, or in both, and compares the verdicts.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "chaos/runner/suite.h"
#include "chaos/search/schedules.h"
#include "cli/chaos/experiment_choice.h"
#include "cli/chaos/run_output.h"
#include "cli/chaos/run_progress.h"
#include "cli/chaos/verdict_exit.h"

namespace rift::cli {
namespace {

namespace runner = chaos::runner;

struct ChaosRunOptions {
  ExperimentChoice experiment;
  std::string on = "processes";  // or "sim", "both"
  std::uint64_t seed = 1;
  bool has_seed = false;     // false: the file names it
  std::uint64_t repeat = 1;  // runs, with this many seeds from `seed` on
  std::string out = "rift-chaos";
  bool keep = false;
  bool is_strict = false;
  bool has_control = false;  // also run it without its faults

  std::vector<runner::On> systems() const {
    if (on != "both") return {system_named(on)};
    return {runner::On::sim, runner::On::processes};  // the quick one first
  }
};

// Says what all seeds gave together, and whether the simulator and real processes agree.
Output agreement_output(const runner::Suite& suite, const ChaosRunOptions& options, const Console& console) {
  const std::vector<runner::On> systems = options.systems();
  std::vector<runner::Suite::Verdicts> verdicts;
  for (std::size_t i = 0; i < systems.size(); ++i) verdicts.push_back(suite.verdicts(i));
  // A keyspace that only a program uses may have no verdict in the simulator.
  for (auto& of_one : verdicts) {
    for (const auto& other : verdicts) {
      for (const auto& [keyspace, verdict] : other) of_one.try_emplace(keyspace, chaos::check::Verdict::skipped);
    }
  }
  Output output;
  for (const auto& [keyspace, first] : verdicts.front()) {
    Words parts;
    for (std::size_t i = systems.size(); i-- > 0;) {
      parts.push_back(fmt::format("{} {}{}", chaos::check::to_string(verdicts[i].at(keyspace)),
                                  systems[i] == runner::On::sim ? "in the simulator" : "on real processes",
                                  options.repeat > 1 ? fmt::format(" ({} seeds)", options.repeat) : ""));
    }
    const bool disagree = first != verdicts.back().at(keyspace);
    const std::string line = fmt::format("{}: {}{}", keyspace, fmt::join(parts, ", "),
                                         disagree ? ". THE VERDICTS DIFFER: see the reasons above" : "");
    output.line("{}", line);
    if (disagree && console.is_json()) output.warn("{}", line);
  }
  return output;
}

// One run for each store.
Result<std::vector<runner::Run>> plan_runs(const chaos::experiment::Experiment& experiment,
                                           const ChaosRunOptions& options) {
  const auto plans = TRY(prepare_plans(experiment, options.on));
  const runner::Keep keep = options.keep ? runner::Keep::always : runner::Keep::unless_good;
  std::vector<runner::Run> runs;
  runs.reserve(plans.size());
  for (const auto& plan : plans) runs.push_back({.plan = plan, .keep = keep, .is_strict = options.is_strict});
  if (!options.has_control) return runs;
  const auto control = TRY(chaos::search::control_of(experiment));
  const auto controls = TRY(chaos::stores::make_plans(control));
  for (std::size_t i = 0; i < runs.size(); ++i) runs[i].control = controls.at(i).experiment;
  return runs;
}

std::vector<runner::Run> runs_on(runner::On on, std::vector<runner::Run> runs, const ChaosRunOptions& options) {
  const std::string flags = options.experiment.flags() + (options.has_control ? " --control" : "");
  for (runner::Run& one : runs) {
    one.on = on;
    one.replay = replay_of(options.experiment.name, on, flags);
    one.out = options.on == "both" ? fmt::format("{}/{}", options.out, to_string(on)) : options.out;
  }
  return runs;
}

Result<Output> run_all_seeds(const ChaosRunOptions& options, const Console& console, RunProgress& progress) {
  const auto experiment = TRY(options.experiment.read());
  const auto runs = TRY(plan_runs(experiment, options));
  const bool is_repeated = options.on == "both" || options.repeat > 1;
  runner::Suite suite({.title = experiment.title,
                       .first_seed = options.has_seed ? options.seed : experiment.seed,
                       .seeds = options.repeat,
                       .survives_errors = false,
                       .junit = is_repeated || runs.size() > 1 ? options.out + "/junit.xml" : ""},
                      progress);
  for (const runner::On on : options.systems()) suite.add(runs_on(on, runs, options));
  const auto print = [&](std::size_t, std::span<const runner::Report> reports, const std::string& folder) {
    Output output = reports.size() == 1 ? report_output(reports.front(), folder) : comparison_output(reports, folder);
    console.print(output.text("\n"));
    return Result<void>();
  };
  const chaos::check::Verdict verdict = TRY(suite.run(print));
  Output output = is_repeated ? agreement_output(suite, options, console) : Output();
  output.exit = verdict_exit({verdict});
  return output;
}

Output run_chaos_experiment(const ChaosRunOptions& options, const Console& console) {
  RunProgress progress({.is_shown = !console.is_json() || is_terminal(2), .names_store_folders = options.keep});
  return progress.conclude(run_all_seeds(options, console, progress));
}

}  // namespace

Command chaos_run_command() {
  Command command({.name = "chaos run",
                   .position = 10,
                   .summary = "Run an experiment, check its history and write a report",
                   .example = "rift chaos run last-tea --on sim --control   |   rift chaos run mine.toml --repeat 5\n"
                              "In the simulator, the same file and seed give the same run."});
  auto& options = command.runs(run_chaos_experiment);
  add_experiment_choice(command, options.experiment);
  command.add("--on", options.on, "processes: real nodes on this machine; sim: the simulator; both: compare the two")
      .one_of({"processes", "sim", "both"})
      .shows_default();
  command.add_exact("--seed", options.seed, "Seed of all random choices (default: that of the file, or 1)")
      .sets_if_given(options.has_seed);
  command.add("--repeat", options.repeat, "Run it with this many seeds").between(1, 1000).shows_default();
  add_out_folder(command, options.out, "Directory for the report: report.html, results.json, junit.xml, history.jsonl");
  command.add("--keep", options.keep, "Keep the nodes' data directories, for use with rift cluster up --dir");
  command.add("--control", options.has_control,
              "Also run it without its faults, and show what the faults caused and what happens anyway");
  add_strict(command, options.is_strict);
  command.add_format();
  return command;
}

}  // namespace rift::cli
