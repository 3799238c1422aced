// `rift demo`: the experiment split-brain on a throw-away cluster, controlled by keys or by itself.
// With --auto, the cart story comes first.
#include <cmath>
#include <random>

#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "chaos/experiment/built_in.h"
#include "chaos/live/process_system.h"
#include "chaos/report/cart_pages.h"
#include "chaos/report/trade_off.h"
#include "cli/chaos/experiment_choice.h"
#include "cli/chaos/experiment_run.h"
#include "cli/common/empty_word.h"
#include "cli/common/progress.h"
#include "cli/local/lab.h"
#include "cli/local/play.h"
#include "cli/local/scratch.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

namespace experiment = chaos::experiment;

struct DemoOptions {
  std::string story = "split-brain";
  bool is_auto = false;
  bool keep = false;
  bool shows_details = false;
  std::string out;
  std::uint64_t seed = 0;
  std::uint32_t nodes = 5;
  std::string network = "proxies";
  std::string calm = "5s";
  std::string split = "20s";
  std::string healed = "10s";
  double rate = 30;
  bool may_slow_down = false;  // the user has chosen neither the times nor the rate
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
std::string replay_line(const DemoOptions& options, std::uint64_t seed) {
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
Result<ExperimentRan> run_until_conclusive(DemoOptions options, ExperimentRun& wanted, Stop& stop) {
  for (int halvings = 0;; ++halvings) {
    ExperimentRan ran = TRY(run_and_report(wanted, stop));
    const auto missing = missing_evidence(ran.story.results);
    if (!missing || !options.may_slow_down || halvings == halvings_max) return ran;
    if (!options.keep && !ran.kept.empty()) Scratch(ran.kept).remove();
    tell("This run gave too little evidence: {}.\nThe demo runs again, at half the rate for twice as long.\n",
         *missing);
    options = at_half_speed(options);
    wanted.experiment = TRY(story_of(options));
    wanted.replay = replay_line(options, wanted.seed);
  }
}

// The story has three nodes of its own, so the history of the load does not contain it.
Result<experiment::CartStory> tell_cart_story(const ExperimentRun& wanted, Format format, Stop& stop) {
  const Scratch scratch = TRY(Scratch::make("cart"));
  tell("telling a story on three real nodes in {}\n", scratch.path());
  const experiment::Experiment cluster = experiment::cart_story_cluster();
  auto story = [&] {
    chaos::live::ProcessSystem system({.dir = scratch.path(),
                                       .uses_packets = wanted.network.kind == chaos::check::NetworkKind::packets,
                                       .on_down = [] { StopSignal::request(); }});
    return experiment::run_cart_story(cluster, system, {.is_stopped = [&stop] { return stop.is_asked(); }});
  }();
  scratch.remove();
  if (story && format == Format::text) {
    write_out("\n{}\nNow the same under load, with thousands of requests.\n", chaos::report::cart_story_text(*story));
    std::fflush(stdout);
  }
  return story;
}

void print_ending(const ExperimentRun& wanted, const ExperimentRan& ran) {
  write_out("{}\nreport   {}/report.html\nreplay   {}\n", chaos::report::trade_off_text(ran.story), wanted.out,
            as_typed(wanted.replay));
  if (ran.kept.empty()) return write_out("next     {}\n", as_typed("rift lab --on sim"));
  std::fflush(stdout);
  tell("the cluster's data and the nodes' logs are kept in {}\n", ran.kept);
}

Result<Exit> demo(const Context& context, const DemoOptions& options, Stop& stop) {
  if (!options.is_auto && !is_terminal(0))
    return rift::fail(Code::invalid, "the interactive demo needs a terminal; use rift demo --auto instead");
  ExperimentRun wanted{.experiment = TRY(story_of(options)),
                       .seed = options.seed != 0 ? options.seed : std::random_device{}(),
                       .out = options.out,
                       .scratch = "demo",
                       .keep = options.keep,
                       .invites_redis_cli = true};
  wanted.network = TRY(prepare_plans(wanted.experiment, to_string(On::processes))).front().network;
  wanted.replay = replay_line(options, wanted.seed);
  std::optional<Play> play;
  if (options.is_auto) {
    // The verdict rests on the load alone, so it goes on without the story.
    auto story = tell_cart_story(wanted, context.format, stop);
    if (story) wanted.cart_story = std::move(*story);
    if (!story && !stop.is_asked()) tell("the story could not be told: {}\n", story.error().detail);
  } else {
    wanted.experiment.steps.clear();
    wanted.experiment.length = std::chrono::hours(12);
    wanted.experiment.demands = experiment::default_demands(wanted.experiment.keyspaces);
    play.emplace(wanted.experiment);
    wanted.interact = [&play](const experiment::Controls& controls) { play->interact(controls); };
    wanted.watch = [&play](const experiment::Progress& progress) { play->show(progress); };
  }
  auto finished = run_until_conclusive(options, wanted, stop);
  const bool wants_lab = play && play->wants_lab();
  play.reset();
  if (wants_lab) return run_lab(context, {.nodes = options.nodes});
  const ExperimentRan ran = TRY(std::move(finished));
  if (context.format == Format::json) {
    write_out("{}", chaos::report::results_json(ran.story));
    if (!ran.kept.empty()) tell("the cluster's data and the nodes' logs are kept in {}\n", ran.kept);
  } else {
    write_out("\n");
    options.is_auto && !options.shows_details ? print_ending(wanted, ran) : print(wanted, ran);
  }
  // exit_code() returns the numbers of Exit.
  return static_cast<Exit>(chaos::check::exit_code(ran.story.results));
}

Exit run_demo(const Context& context, const DemoOptions& options) {
  if (options.story != "split-brain") {
    show_error(context.format,
               {Code::invalid, "unknown --story '" + options.story + "'; the only story is split-brain"},
               "rift chaos list   |   rift chaos run " + options.story);
    return Exit::usage;
  }
  StopSignal::block();  // end in order, so that no node and no folder stays behind
  Stop stop;
  const auto exit = demo(context, options, stop);
  if (exit) return *exit;
  if (stop.number() == 0) {
    show_error(context.format, exit.error());
    return Exit::usage;
  }
  say(stderr, "interrupted; no verdict");
  if (!options.is_auto) return Exit::done;  // a person has seen enough
  StopSignal::die_of(stop.number());
}

}  // namespace

void add_demo(CLI::App& app, Context& context) {
  auto options = std::make_shared<DemoOptions>();
  options->out = "rift-demo";
  CLI::App* verb =
      app.add_subcommand("demo", "See the CAP theorem: cp beside ap in a network partition, on real nodes");
  verb->footer(
      "If the machine is too busy for a verdict, --auto runs again more slowly, unless you set the times or the "
      "rate.\n\n"
      "Example:  rift demo --auto\n"
      "The same in a browser:  rift lab\nMore experiments, and your own:  rift chaos --help");
  verb->add_option("--story", options->story, "The scenario to run: split-brain")->capture_default_str();
  verb->add_flag("--auto", options->is_auto,
                 "Without interaction: tell the story of one cart, run a load, and write a report");
  verb->add_flag("--details", options->shows_details,
                 "End with all figures and latencies, not only with the trade-off");
  CLI::Option* out =
      verb->add_option("--out", options->out, "Directory for report.html, results.json and history.jsonl")
          ->capture_default_str();
  refuse_empty(out, options->out);
  verb->add_option("--seed", options->seed,
                   "Seed for the load and for choosing the nodes cut off with the leader (default: random)");
  verb->add_option("--nodes", options->nodes, "Number of nodes")->check(CLI::Range(3, 9))->capture_default_str();
  // The lab, which the interactive demo can open, would be out of the browser's reach.
  verb->add_option("--network", options->network, "packets: the cut drops packets between network namespaces")
      ->check(CLI::IsMember({"packets", "proxies"}))
      ->needs("--auto")
      ->capture_default_str();
  verb->add_option("--calm", options->calm, "Time before the network partition")->capture_default_str();
  verb->add_option("--split", options->split, "Duration of the network partition")->capture_default_str();
  verb->add_option("--healed", options->healed, "Time after the heal")->capture_default_str();
  verb->add_option("--rate", options->rate, "Requests per second of each client, from 1 to 1000")
      ->capture_default_str();
  verb->add_flag("--keep", options->keep, "Keep the cluster's data directory");
  add_format(*verb, context);
  verb->callback([&context, options, verb] {
    const auto is_given = [verb](const char* name) { return verb->count(name) > 0; };
    options->may_slow_down =
        options->is_auto && std::ranges::none_of(std::array{"--calm", "--split", "--healed", "--rate"}, is_given);
    context.exit = run_demo(context, *options);
  });
}

}  // namespace rift::cli
