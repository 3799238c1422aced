#include "cli/chaos/experiment_run.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/address.h"
#include "chaos/live/live_stage.h"
#include "chaos/report/comparison.h"
#include "chaos/report/story.h"
#include "chaos/run/sim_stage.h"
#include "chaos/stores/store_run.h"
#include "cli/common/progress.h"
#include "cli/local/scratch.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

namespace experiment = chaos::experiment;

// On a terminal, one line that is rewritten in place. Otherwise one line every five seconds, and
// one for each new phase.
class ProgressLine {
 public:
  void show(const experiment::Progress& progress) {
    const double at = to_seconds(progress.at);
    const std::string line =
        fmt::format("{:5.1f} s of {:.0f}  {:<30.30} {:>7} operations, {} pending", at, to_seconds(progress.length),
                    progress.phase, progress.operations, progress.open);
    if (is_terminal_) {
      say(stderr, fmt::format("\r{:<78}", line));
    } else if (at >= next_ || progress.phase != phase_) {
      say(stderr, line + '\n');
      next_ = at + 5;
    }
    phase_ = progress.phase;
  }
  void end() const {
    if (is_terminal_) say(stderr, fmt::format("\r{:<78}\r", ""));
  }

 private:
  bool is_terminal_ = cli::is_terminal(2);
  double next_ = 0;
  std::string phase_;
};

Result<void> write_file(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::trunc);
  file << text;
  if (!file.flush()) return rift::fail(Code::io, "cannot write " + path);
  return {};
}

Result<void> write_report(const ExperimentRun& wanted, const chaos::report::Story& story) {
  TRY(write_file(wanted.out + "/results.json", chaos::report::results_json(story)));
  TRY(write_file(wanted.out + "/junit.xml", chaos::report::junit(story)));
  TRY(write_file(wanted.out + "/report.html", chaos::report::html(story)));
  return write_file(wanted.out + "/experiment.toml", wanted.experiment.source);
}

// The checkers would take a person's writes for values from nowhere, so these go to keyspaces of
// their own.
void invite_redis_cli(std::uint32_t nodes, chaos::live::LiveStage::Options& options) {
  options.playground = {{.name = "cache", .mode = Mode::cp, .copies = nodes, .partitions = 1, .redis_db = 0},
                        {.name = "seen",
                         .mode = Mode::ap,
                         .copies = nodes,
                         .partitions = 1,
                         .read = Level::one,
                         .write = Level::one,
                         .redis_db = 1}};
  options.on_ready = [](const cluster::Plan& plan) {
    if (const auto address = parse_address(plan.nodes.front().redis))
      tell("connect to n1 with: redis-cli -p {}   (cp keyspace; add -n 1 for ap)\n", address->port);
  };
}

// Sets `kept` if the cluster's folder stays.
Result<experiment::Outcome> run_on_rift(const ExperimentRun& wanted, const experiment::RunOptions& options,
                                        std::string& kept) {
  const experiment::Experiment ours = chaos::stores::without_redis_keyspace(wanted.experiment);
  if (ours.keyspaces.empty()) return experiment::Outcome();
  const Scratch scratch = TRY(Scratch::make(wanted.scratch));
  if (wanted.shows_progress) tell("starting {} nodes in {}\n", ours.founders(), scratch.path());
  // A program may change its working directory.
  std::error_code error;
  const std::string programs_dir = std::filesystem::absolute(wanted.out + "/programs", error);
  chaos::live::LiveStage::Options live{
      .dir = scratch.path(), .programs_dir = programs_dir, .on_down = [] { StopSignal::request(); }};
  if (wanted.invites_redis_cli) invite_redis_cli(ours.nodes, live);
  auto stage = std::make_unique<chaos::live::LiveStage>(std::move(live));
  auto finished = experiment::run_experiment(ours, *stage, options);
  stage.reset();  // ends the nodes
  const bool is_good = finished && chaos::check::exit_code(finished->results) == 0;
  const bool stays = wanted.keep || (!is_good && !options.is_stopped());
  if (stays && scratch.remains_unless_empty()) kept = scratch.path();
  if (!stays) scratch.remove();
  if (finished || kept.empty()) return finished;
  const std::string& why = finished.error().detail;  // may end with a program's stderr
  const char* separator = why.find('\n') == std::string::npos ? "; " : "\n";
  return rift::fail(finished.error().code, fmt::format("{}{}the nodes' logs are in {}", why, separator, kept));
}

Result<experiment::Outcome> run_by_recipe(const ExperimentRun& wanted, const experiment::RunOptions& options,
                                          const chaos::stores::Plan& plan) {
  const Scratch scratch = TRY(Scratch::make(wanted.scratch));
  const auto shell = TRY(chaos::stores::Shell::create(
      *plan.recipe, {.dir = scratch.path(), .keeps_dir = wanted.keep, .is_stopped = options.is_stopped}));
  if (wanted.shows_progress) ProgressLine().end();
  if (wanted.shows_progress || wanted.keep)
    tell("starting {} nodes of {} in {}\n", plan.experiment.founders(), shell_word(plan.name()), scratch.path());
  return chaos::stores::run_on_store({.plan = plan, .shell = *shell, .logs = wanted.out + "/logs"}, options);
}

Result<experiment::Outcome> run_on_stage(const ExperimentRun& wanted, experiment::RunOptions options,
                                         std::string& kept) {
  if (wanted.recipe) return run_by_recipe(wanted, options, {.experiment = wanted.experiment, .recipe = wanted.recipe});
  if (wanted.on == On::sim) {
    chaos::run::SimStage stage(wanted.seed);
    return experiment::run_experiment(wanted.experiment, stage, options);
  }
  experiment::Outcome first = TRY(run_on_rift(wanted, options, kept));
  if (wanted.experiment.redis_keyspace.empty()) return first;
  const chaos::stores::Plan redis = TRY(chaos::stores::plan_redis_keyspace(wanted.experiment, first));
  options.first_index = chaos::stores::index_after(first.history);
  experiment::Outcome second = TRY(run_by_recipe(wanted, options, redis));
  return chaos::stores::join_runs(wanted.experiment, std::move(first), std::move(second));
}

chaos::report::TableOptions table_options() { return {.colour = is_terminal(1) && std::getenv("NO_COLOR") == nullptr}; }

}  // namespace

std::string_view to_string(On on) { return on == On::processes ? "processes" : "sim"; }

bool Stop::is_asked() {
  if (number_ == 0) number_ = StopSignal::arrived();
  return number_ != 0;
}

Result<ExperimentRan> run(const ExperimentRun& wanted, Stop& stop) {
  std::error_code error;
  std::filesystem::create_directories(wanted.out, error);
  if (error) return rift::fail(Code::io, fmt::format("cannot create {}: {}", wanted.out, error.message()));
  std::ofstream history(wanted.out + "/history.jsonl", std::ios::trunc);
  if (!history) return rift::fail(Code::io, "cannot write to " + wanted.out);
  ProgressLine progress;
  experiment::RunOptions options{
      .seed = wanted.seed, .is_stopped = [&stop] { return stop.is_asked(); }, .interact = wanted.interact};
  options.history = [&history](std::string_view line) { history << line; };
  if (wanted.watch) options.progress = wanted.watch;
  if (!wanted.watch && wanted.shows_progress) options.progress = [&progress](const auto& now) { progress.show(now); };

  std::string kept;
  auto finished = run_on_stage(wanted, options, kept);
  if (!wanted.watch && wanted.shows_progress) progress.end();
  chaos::experiment::Outcome outcome = TRY(std::move(finished));
  outcome.results.replay = wanted.replay;
  ExperimentRan ran{.story = chaos::report::make_story(wanted.experiment, outcome), .kept = std::move(kept)};
  if (!history.flush()) return rift::fail(Code::io, "cannot write the history to " + wanted.out);
  TRY(write_report(wanted, ran.story));
  return ran;
}

Result<void> report_comparison(std::span<const chaos::report::Story> stories, const std::string& out, Format format) {
  const std::string results = chaos::report::comparison_json(stories);
  TRY(write_file(out + "/results.json", results));
  TRY(write_file(out + "/report.html", chaos::report::comparison_html(stories)));
  TRY(write_file(out + "/comparison.md", chaos::report::comparison_markdown(stories)));
  if (format == Format::json) {
    write_out("{}", results);
  } else {
    write_out("{}\nreplay   {}\nreport   {}/report.html\n\n", chaos::report::comparison_table(stories, table_options()),
              as_typed(stories.front().results.replay), out);
  }
  return {};
}

void print(const ExperimentRun& wanted, const ExperimentRan& ran) {
  write_out("{}\n{}\n", chaos::report::table(ran.story, table_options()), chaos::report::summarize(ran.story).text());
  write_out("\nreplay   {}\n", as_typed(wanted.replay));
  write_out("report   {}/report.html\n", wanted.out);
  if (ran.kept.empty()) return;
  tell(
      "the cluster's data and the nodes' logs are kept in {0}\n"
      "next     rift cluster up --dir {0} && rift conflicts --dir {0}\n",
      shell_word(ran.kept));
}

}  // namespace rift::cli
