#include "chaos/runner/run.h"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>

#include <fmt/core.h>

#include "base/limits.h"
#include "chaos/run/sim_system.h"
#include "chaos/runner/processes.h"
#include "chaos/runner/report_files.h"

namespace rift::chaos::runner {
namespace {

check::Subject rift_subject(Duration round_trip) {
  return {.version = RIFT_VERSION,
          .failure_timeout =
              fmt::format("{:g} to {:g} s (election timeout)", to_seconds(limits::election_timeout_min + round_trip),
                          to_seconds(limits::election_timeout_max + 2 * round_trip)),
          .settings = fmt::format(
              "Defaults: heartbeat {:g} ms, pre-vote, hinted handoff. The experiment sets the keyspaces; by default, "
              "every node has a replica, "
              "cp reads and writes at MAJORITY, ap at ONE, and a write is synced before its acknowledgement.",
              to_seconds(limits::heartbeat_interval) * 1000)};
}

// Proxies are a weaker fault than packets, so a good verdict on them does not show what was asked.
void insist_on_packets(check::Results& results) {
  using check::Verdict;
  const auto withhold = [](auto& judged) {
    if (judged.verdict != Verdict::pass && judged.verdict != Verdict::expected) return;
    judged.verdict = Verdict::inconclusive;
    judged.reasons.insert(judged.reasons.begin(), "the run asked for packets, but had proxies");
  };
  std::ranges::for_each(results.rows, withhold);
  if (results.application) withhold(*results.application);
}

// Adds what the driver does not know.
void add_circumstances(check::Results& results, const Run& run) {
  const stores::Plan& plan = run.plan;
  if (run.replay) results.replay = run.replay(run.seed);
  check::Subject& subject = results.subject;
  if (subject.store.empty()) subject = rift_subject(plan.experiment.geography.longest_round_trip());
  if (run.on == On::processes) {
    subject.network = plan.network.kind;
    subject.why_not_packets = plan.network.why_not_packets;
  }
  const bool lacks_packets = plan.experiment.network == check::NetworkKind::packets && !subject.why_not_packets.empty();
  if (run.is_strict && lacks_packets) insist_on_packets(results);
}

experiment::RunOptions driver_options(const Run& run, Listener& listener) {
  return {.seed = run.seed,
          .progress = [&listener](const experiment::Progress& progress) { listener.on_progress(progress); },
          .will_skip = [&listener](const auto& step, const std::string& why) { listener.on_skip(step, why); },
          .is_stopped = [&listener] { return listener.is_stopped(); },
          .interact = run.interact};
}

Result<Report> run_and_judge(const Run& run, const experiment::RunOptions& options, Listener& listener) {
  Report made;
  Result<experiment::Outcome> finished;
  if (run.on == On::sim) {
    chaos::run::SimSystem system(run.seed, run.narrator);
    finished = experiment::run_experiment(run.plan.experiment, system, options);
    made.simulated = system.world().now().time_since_epoch();
    made.trace_hash = system.world().trace_hash();
  } else {
    ProcessRun processes(run, listener);
    finished = processes.drive(options);
    made.kept = processes.kept();
  }
  listener.on_end(finished ? &*finished : nullptr);
  experiment::Outcome outcome = TRY(std::move(finished));
  add_circumstances(outcome.results, run);
  made.story = report::make_story(run.plan.experiment, outcome);
  made.story.cart_story = run.cart_story;
  made.operations = outcome.history.operations.size();
  return made;
}

}  // namespace

std::string_view to_string(On on) { return on == On::processes ? "processes" : "sim"; }

Result<Report> run_once(const Run& run, Listener& listener) {
  const auto start = std::chrono::steady_clock::now();
  const bool has_files = !run.out.empty();
  experiment::RunOptions options = driver_options(run, listener);
  std::ofstream history;
  if (has_files) {
    remove_verdicts(run.out);  // if this run is interrupted, it must not seem to have passed
    TRY(write_report_file(run.out + "/history.jsonl", ""));
    history.open(run.out + "/history.jsonl");
    options.history = [&history](std::string_view line) { history << line; };
  }
  Report made = TRY(run_and_judge(run, options, listener));
  made.took = std::chrono::steady_clock::now() - start;
  if (!has_files) return made;
  if (!history.flush()) return rift::fail(Code::io, "cannot write the history to " + run.out);
  TRY(write_report(run, made.story));
  return made;
}

}  // namespace rift::chaos::runner
