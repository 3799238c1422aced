#include "cli/chaos/chaos_run.h"

#include <map>

#include <fmt/core.h>

#include "chaos/experiment/built_in.h"
#include "cli/chaos/experiment_run.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

using chaos::check::Verdict;

// By keyspace, then by where it ran: one verdict for each seed.
using Verdicts = std::map<std::string, std::map<On, std::vector<Verdict>>>;

std::vector<On> places(const std::string& on) {
  if (on == "both") return {On::sim, On::processes};  // the quick one first
  return {on == "sim" ? On::sim : On::processes};
}

// The folder of one run: a folder of its own only if there are several.
std::string folder_of(const ChaosRunOptions& options, On on, std::uint64_t seed) {
  std::string folder = options.out;
  if (options.on == "both") folder += "/" + std::string(to_string(on));
  if (options.repeat > 1) folder += fmt::format("/seed-{}", seed);
  return folder;
}

std::string_view in_words(On on) { return on == On::sim ? "in the simulator" : "on real processes"; }

// A wanted violation is shown if one seed shows it, so the seeds are judged together.
Exit exit_of(const Verdicts& verdicts) {
  std::vector<Verdict> all;
  for (const auto& [keyspace, by_place] : verdicts) {
    for (const auto& [on, seeds] : by_place) all.push_back(chaos::check::judge_seeds(seeds));
  }
  return verdict_exit(all);
}

// Says what all seeds gave together, and whether the two places agree.
void compare(const Verdicts& verdicts, Format format) {
  for (const auto& [keyspace, by_place] : verdicts) {
    std::string line = keyspace + ":";
    std::vector<Verdict> distinct;
    for (const auto& [on, seeds] : by_place) {
      distinct.push_back(chaos::check::judge_seeds(seeds));
      line += fmt::format(" {} {}{}", chaos::check::to_string(distinct.back()), in_words(on),
                          seeds.size() > 1 ? fmt::format(" ({} seeds)", seeds.size()) : "");
      if (distinct.size() < by_place.size()) line += ",";
    }
    const bool disagree = distinct.front() != distinct.back();
    if (disagree) line += ". THE VERDICTS DIFFER: see the reasons above";
    if (format == Format::text) write_out("{}\n", line);
    if (format != Format::text && disagree) tell("{}\n", line);
  }
}

Result<Exit> run_all(const Context& context, const ChaosRunOptions& options, Stop& stop) {
  const auto experiment = TRY(chaos::experiment::find_experiment(options.experiment));
  Verdicts verdicts;
  for (const On on : places(options.on)) {
    for (std::uint64_t i = 0; i < options.repeat; ++i) {
      const std::uint64_t seed = options.seed + i;
      const ExperimentRun wanted{.experiment = experiment,
                                 .on = on,
                                 .seed = seed,
                                 .replay = replay_line(options.experiment, to_string(on), seed),
                                 .out = folder_of(options, on, seed),
                                 .keep = options.keep,
                                 .shows_progress = context.format == Format::text || is_terminal(2)};
      const ExperimentRan ran = TRY(run(wanted, stop));
      for (const auto& row : ran.story.results.rows) verdicts[row.keyspace][on].push_back(row.verdict);
      if (context.format == Format::json) {
        write_out("{}", chaos::report::results_json(ran.story));
      } else {
        print(wanted, ran);
        write_out("\n");
      }
    }
  }
  if (options.repeat > 1 || options.on == "both") compare(verdicts, context.format);
  return exit_of(verdicts);
}

}  // namespace

std::string replay_line(const std::string& experiment, std::string_view on, std::uint64_t seed) {
  return fmt::format("rift chaos run {}{} --seed {}", shell_word(experiment),
                     on == "processes" ? "" : fmt::format(" --on {}", on), seed);
}

Exit chaos_run(const Context& context, const ChaosRunOptions& options) {
  StopSignal::block();  // end in order, so that no node and no folder stays behind
  Stop stop;
  const auto exit = run_all(context, options, stop);
  if (exit) return *exit;
  if (stop.number() == 0) return show_error(context.format, exit.error()), Exit::usage;
  say(stderr, "interrupted; no verdict");
  StopSignal::die_of(stop.number());
}

}  // namespace rift::cli
