#include "cli/chaos/experiment_run.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/address.h"
#include "chaos/live/live_stage.h"
#include "chaos/report/story.h"
#include "chaos/run/sim_stage.h"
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

  std::optional<Scratch> scratch;
  std::unique_ptr<experiment::Stage> stage;
  if (wanted.on == On::sim) {
    stage = std::make_unique<chaos::run::SimStage>(wanted.seed);
  } else {
    scratch = TRY(Scratch::make(wanted.scratch));
    if (wanted.shows_progress) tell("starting {} nodes in {}\n", wanted.experiment.founders(), scratch->path());
    // A program may change its working directory.
    const std::string programs_dir = std::filesystem::absolute(wanted.out + "/programs", error);
    chaos::live::LiveStage::Options live{
        .dir = scratch->path(), .programs_dir = programs_dir, .on_down = [] { StopSignal::request(); }};
    if (wanted.invites_redis_cli) invite_redis_cli(wanted.experiment.nodes, live);
    stage = std::make_unique<chaos::live::LiveStage>(std::move(live));
  }
  auto finished = experiment::run_experiment(wanted.experiment, *stage, options);
  if (!wanted.watch && wanted.shows_progress) progress.end();
  stage.reset();  // ends the nodes
  std::string kept;
  const bool is_good = finished && chaos::check::exit_code(finished->results) == 0;
  const bool stays = wanted.keep || (!is_good && stop.number() == 0);
  if (scratch && stays && scratch->remains_unless_empty()) kept = scratch->path();
  if (scratch && !stays) scratch->remove();
  if (!finished && !kept.empty())
    return rift::fail(finished.error().code,
                      fmt::format("{}; the nodes' logs are in {}", finished.error().detail, kept));
  chaos::experiment::Outcome outcome = TRY(std::move(finished));
  outcome.results.replay = wanted.replay;
  ExperimentRan ran{.story = chaos::report::make_story(wanted.experiment, outcome), .kept = std::move(kept)};
  if (!history.flush()) return rift::fail(Code::io, "cannot write the history to " + wanted.out);
  TRY(write_report(wanted, ran.story));
  return ran;
}

void print(const ExperimentRun& wanted, const ExperimentRan& ran) {
  const bool colour = is_terminal(1) && std::getenv("NO_COLOR") == nullptr;
  write_out("{}\n{}\n", chaos::report::table(ran.story, {.colour = colour}),
            chaos::report::summarize(ran.story).text());
  write_out("\nreplay   {}\n", as_typed(wanted.replay));
  write_out("report   {}/report.html\n", wanted.out);
  if (ran.kept.empty()) return;
  tell(
      "the cluster's data and the nodes' logs are kept in {0}\n"
      "next     rift cluster up --dir {0} && rift conflicts --dir {0}\n",
      shell_word(ran.kept));
}

}  // namespace rift::cli
