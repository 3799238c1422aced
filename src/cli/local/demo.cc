// `rift demo`: the experiment split-brain on a throw-away cluster, controlled by keys or by itself.
// With --auto, the cart story comes first.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <random>

#include <fmt/core.h>

#include "base/units.h"
#include "chaos/experiment/built_in.h"
#include "chaos/report/cart_pages.h"
#include "chaos/report/trade_off.h"
#include "chaos/runner/processes.h"
#include "chaos/runner/scratch.h"
#include "cli/chaos/experiment_choice.h"
#include "cli/chaos/run_output.h"
#include "cli/chaos/run_progress.h"
#include "cli/common/progress.h"
#include "cli/local/lab.h"
#include "cli/local/play.h"

namespace rift::cli {
namespace {

namespace experiment = chaos::experiment;
namespace runner = chaos::runner;

struct DemoOptions {
  std::string story = "split-brain";
  bool is_auto = false;
  bool keep = false;
  bool shows_details = false;
  std::string out = "rift-demo";
  std::uint64_t seed = 0;
  std::uint32_t nodes = 5;
  std::string network = "proxies";
  std::string calm = "5s";
  std::string split = "20s";
  std::string healed = "10s";
  double rate = 30;
  bool has_own_pace = false;  // the user has chosen a time or the rate
};

// After three halvings, the run takes almost five minutes.
constexpr int halvings_max = 3;

// Precondition: a line of `toml` begins with "KEY = ".
void set_in_toml(std::string& toml, const std::string& key, const std::string& value) {
  const std::size_t line = toml.find("\n" + key + " = ");
  ASSERT(line != std::string::npos);
  toml.replace(line, toml.find('\n', line + 1) - line, fmt::format("\n{} = {}", key, value));
}

// The story with the times and the number of nodes that the user wants.
Result<experiment::Experiment> story_of(const DemoOptions& options) {
  if (std::isnan(options.rate) || options.rate < 1 || options.rate > 1000)
    return rift::fail(Code::invalid, "--rate needs a number from 1 to 1000");
  experiment::Experiment story = TRY(experiment::find_experiment(options.story));
  const Duration calm = TRY(parse_duration(options.calm));
  const Duration split = TRY(parse_duration(options.split));
  story.calm = TRY(parse_duration(options.healed));
  story.nodes = options.nodes;
  story.loads.front().rate = options.rate;
  story.network = experiment::parse_network(options.network);
  for (auto& spec : story.keyspaces) spec.copies = options.nodes;
  experiment::Step& cut = story.steps.front();
  cut.at = calm;
  cut.lasts = split;
  if (options.nodes < 5) cut.where = MUST(chaos::fault::parse_where("leader(bank) / rest"));
  story.length = calm + split + story.calm;
  // The report shows this text.
  set_in_toml(story.source, "length", fmt::format("\"{:g}s\"", to_seconds(story.length)));
  set_in_toml(story.source, "at", fmt::format("\"{:g}s\"", to_seconds(calm)));
  set_in_toml(story.source, "for", fmt::format("\"{:g}s\"", to_seconds(split)));
  set_in_toml(story.source, "rate", fmt::format("{:g}", options.rate));
  return story;
}

// Includes the times and the number of nodes if they are not the defaults, because they change the
// story, too.
std::string demo_line(const DemoOptions& options, std::uint64_t seed) {
  const DemoOptions defaults;
  std::string line = fmt::format("rift demo --story {} --auto --seed {}", options.story, seed);
  if (options.nodes != defaults.nodes) line += fmt::format(" --nodes {}", options.nodes);
  if (options.network != defaults.network) line += " --network " + options.network;
  if (options.calm != defaults.calm) line += " --calm " + options.calm;
  if (options.split != defaults.split) line += " --split " + options.split;
  if (options.healed != defaults.healed) line += " --healed " + options.healed;
  if (options.rate != defaults.rate) line += fmt::format(" --rate {:g}", options.rate);
  return line;
}

// The same number of requests, in twice the time.
DemoOptions at_half_speed(DemoOptions options) {
  for (std::string* time : {&options.calm, &options.split, &options.healed})
    *time = fmt::format("{:g}s", 2 * to_seconds(MUST(parse_duration(*time))));
  options.rate /= 2;
  return options;
}

// Returns nothing if the run has a verdict, good or bad.
std::optional<std::string> missing_evidence(const chaos::check::Results& results) {
  if (chaos::check::exit_code(results) != 2) return std::nullopt;
  const auto open = std::ranges::find_if(results.rows, [](const chaos::check::Row& row) {
    return row.verdict == chaos::check::Verdict::inconclusive || row.verdict == chaos::check::Verdict::not_shown;
  });
  return open->reasons.front();
}

// Repeats a run that had too little evidence, at half the rate each time. Each run is judged by the
// same rules, and a FAIL or an ERROR is final.
Result<runner::Report> run_until_conclusive(DemoOptions options, runner::Run run, RunProgress& progress) {
  run.replay = [&options](std::uint64_t seed) { return demo_line(options, seed); };
  for (int halvings = 0;; ++halvings) {
    runner::Report report = TRY(run_once(run, progress));
    const auto missing = missing_evidence(report.story.results);
    if (!missing || !options.is_auto || options.has_own_pace || halvings == halvings_max) return report;
    if (!options.keep && !report.kept.empty()) runner::Scratch(report.kept).remove();
    tell("This run gave too little evidence: {}.\nThe demo runs again, at half the rate for twice as long.\n",
         *missing);
    options = at_half_speed(options);
    run.plan.experiment = TRY(story_of(options));
  }
}

Result<runner::Run> plan_demo(const DemoOptions& options) {
  if (!options.is_auto && !is_terminal(0))
    return rift::fail(Code::invalid, "the interactive demo needs a terminal; use rift demo --auto instead");
  const experiment::Experiment story = TRY(story_of(options));
  const auto plans = TRY(prepare_plans(story, "processes"));
  return runner::Run{.plan = {.experiment = story, .network = plans.front().network},
                     .seed = options.seed != 0 ? options.seed : std::random_device{}(),
                     .out = options.out,
                     .scratch = "demo",
                     .keep = options.keep ? runner::Keep::always : runner::Keep::unless_good,
                     .invites_redis_cli = true};
}

Output trade_off_output(const runner::Report& report, const std::string& folder) {
  Output output;
  output.json_text(results_json(report.story));
  output.line("{}", trade_off_text(report.story));
  output.line("report   {}/report.html", folder);
  output.line("replay   {}", as_typed(report.story.results.replay));
  if (report.kept.empty()) output.line("next     {}", as_typed("rift lab --on sim"));
  return output;
}

Exit print_ending(const DemoOptions& options, const runner::Report& report, const Console& console) {
  const bool is_brief = options.is_auto && !options.shows_details;
  console.print(Output().text("\n"));
  console.print(is_brief ? trade_off_output(report, options.out) : report_output(report, options.out));
  // The text of the details names the folder itself.
  if (!report.kept.empty() && (is_brief || console.is_json())) {
    std::fflush(stdout);
    tell("the cluster's data and the nodes' logs are kept in {}\n", report.kept);
  }
  // exit_code() returns the numbers of Exit.
  return static_cast<Exit>(chaos::check::exit_code(report.story.results));
}

Output run_auto_demo(const DemoOptions& options, runner::Run run, const Console& console) {
  RunProgress progress({.interrupted = "interrupted; no verdict"});
  // The verdict rests on the load alone, so it goes on without the story.
  if (auto story = tell_cart_story(run.plan.network, progress)) {
    console.print(Output().line("\n{}\nNow the same under load, with thousands of requests.",
                                chaos::report::cart_story_text(*story)));
    std::fflush(stdout);
    run.cart_story = std::move(*story);
  } else if (!progress.is_stopped()) {
    tell("the story could not be told: {}\n", story.error().detail);
  }
  const auto report = run_until_conclusive(options, run, progress);
  if (!report) return progress.conclude(Failed(report.error()));
  return print_ending(options, *report, console);
}

Output run_interactive_demo(const DemoOptions& options, runner::Run run, const Console& console) {
  experiment::Experiment& story = run.plan.experiment;
  story.steps.clear();
  story.length = std::chrono::hours(12);
  story.demands = experiment::default_demands(story.keyspaces);
  std::optional<Play> play(std::in_place, story);
  run.interact = [&play](const experiment::Controls& controls) { play->interact(controls); };
  const auto report = run_until_conclusive(options, run, *play);
  const bool wants_lab = play->wants_lab();
  const bool has_signal = play->has_signal();
  play.reset();
  if (wants_lab) return run_lab({.nodes = options.nodes}, console);
  if (report) return print_ending(options, *report, console);
  if (!has_signal) return usage_error(report.error());
  say(stderr, "interrupted; no verdict");
  return Exit::done;  // a person has seen enough
}

Output run_demo(const DemoOptions& options, const Console& console) {
  if (options.story != "split-brain")
    return usage_error({Code::invalid, "unknown --story '" + options.story + "'; the only story is split-brain"},
                       "rift chaos list   |   rift chaos run " + options.story);
  StopSignal::block();  // end in order, so that no node and no folder stays behind
  const auto run = plan_demo(options);
  if (!run) return usage_error(run.error());
  return options.is_auto ? run_auto_demo(options, *run, console) : run_interactive_demo(options, *run, console);
}

}  // namespace

Command demo_command() {
  Command command(
      {.name = "demo",
       .group = HelpGroup::learn,
       .position = 10,
       .summary = "See the CAP theorem: cp beside ap in a network partition, on real nodes",
       .details =
           "If the machine is too busy for a verdict, --auto runs again more slowly, unless you set the times or "
           "the rate.\n",
       .example = "rift demo --auto\n"
                  "The same in a browser:  rift lab\n"
                  "More experiments, and your own:  rift chaos --help"});
  auto& options = command.runs(run_demo);
  command.add("--story", options.story, "The scenario to run: split-brain").shows_default();
  command.add("--auto", options.is_auto,
              "Without interaction: tell the story of one cart, run a load, and write a report");
  command.add("--details", options.shows_details, "End with all figures and latencies, not only with the trade-off");
  add_out_folder(command, options.out, "Directory for report.html, results.json and history.jsonl");
  command.add("--seed", options.seed,
              "Seed for the load and for choosing the nodes cut off with the leader (default: random)");
  command.add("--nodes", options.nodes, "Number of nodes").between(3, 9).shows_default();
  // The lab, which the interactive demo can open, would be out of the browser's reach.
  command.add("--network", options.network, "packets: the cut drops packets between network namespaces")
      .one_of({"packets", "proxies"})
      .needs("--auto")
      .shows_default();
  command.add("--calm", options.calm, "Time before the network partition");
  command.add("--split", options.split, "Duration of the network partition");
  command.add("--healed", options.healed, "Time after the heal");
  command.add("--rate", options.rate, "Requests per second of each client, from 1 to 1000");
  for (const char* pace : {"--calm", "--split", "--healed", "--rate"})
    command.flag(pace).shows_default().sets_if_given(options.has_own_pace);
  command.add("--keep", options.keep, "Keep the cluster's data directory");
  command.add_format();
  return command;
}

}  // namespace rift::cli
