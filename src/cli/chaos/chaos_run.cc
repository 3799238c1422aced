#include "cli/chaos/chaos_run.h"

#include <map>

#include <fmt/format.h>

#include "chaos/experiment/built_in.h"
#include "chaos/stores/plan.h"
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

// Runs one seed on all stores. With several, each has its own report beneath the comparison.
Result<std::vector<chaos::report::Story>> run_plans(const std::vector<chaos::stores::Plan>& plans, ExperimentRun wanted,
                                                    Format format, Stop& stop) {
  const std::string out = wanted.out;
  std::vector<chaos::report::Story> stories;
  for (const chaos::stores::Plan& plan : plans) {
    wanted.experiment = plan.experiment;
    wanted.recipe = plan.recipe;
    if (plans.size() > 1) wanted.out = out + '/' + plan.name();
    ExperimentRan ran = TRY(run(wanted, stop));
    if (plans.size() > 1) {
      if (!ran.kept.empty()) tell("the cluster's data and the nodes' logs are kept in {}\n", ran.kept);
    } else if (format == Format::json) {
      write_out("{}", chaos::report::results_json(ran.story));
    } else {
      print(wanted, ran);
      write_out("\n");
    }
    stories.push_back(std::move(ran.story));
  }
  if (plans.size() > 1) TRY(report_comparison(stories, out, format));
  return stories;
}

std::string store_flag(const std::vector<std::string>& stores) {
  return stores.empty() ? "" : " --store " + shell_word(fmt::format("{}", fmt::join(stores, ",")));
}

Result<Exit> run_all(const Context& context, const ChaosRunOptions& options, Stop& stop) {
  const auto experiment = TRY(chaos::experiment::find_experiment(options.experiment, options.stores));
  const auto plans = TRY(chaos::stores::make_plans(experiment));
  if (options.on != "processes" && (plans.size() > 1 || plans.front().recipe))
    return rift::fail(Code::invalid, "the simulator runs only RiftKV; use --on processes, or --store rift");
  Verdicts verdicts;
  for (const On on : places(options.on)) {
    for (std::uint64_t i = 0; i < options.repeat; ++i) {
      const std::uint64_t seed = (options.has_seed ? options.seed : experiment.seed) + i;
      const ExperimentRun wanted{
          .experiment = experiment,
          .on = on,
          .seed = seed,
          .replay = replay_line(options.experiment, to_string(on), seed) + store_flag(options.stores),
          .out = folder_of(options, on, seed),
          .keep = options.keep,
          .shows_progress = context.format == Format::text || is_terminal(2)};
      const auto stories = TRY(run_plans(plans, wanted, context.format, stop));
      for (std::size_t n = 0; n < plans.size(); ++n) {
        const std::string store = plans.size() > 1 ? plans[n].name() + ' ' : "";
        for (const auto& row : stories[n].results.rows) verdicts[store + row.keyspace][on].push_back(row.verdict);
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
