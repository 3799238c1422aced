#include "chaos/stores/store_run.h"

#include <algorithm>

#include <fmt/core.h>

#include "chaos/report/words.h"
#include "chaos/stores/store_stage.h"

namespace rift::chaos::stores {
namespace {

using check::Verdict;

constexpr Duration replication_lag_max = std::chrono::seconds(2);  // of a healthy cluster

experiment::Outcome unjudged(const experiment::Experiment& experiment, Verdict verdict, const std::string& why) {
  experiment::Outcome outcome;
  outcome.timeline.end = Time(experiment.length);
  for (const auto& spec : experiment.keyspaces) {
    check::Row& row = outcome.results.rows.emplace_back();
    row.id = experiment.name;
    row.keyspace = spec.name;
    row.verdict = verdict;
    row.reasons = {why};
  }
  return outcome;
}

void add_finding(check::Row& row, Verdict verdict, std::string why) {
  row.verdict = check::judge_seeds(std::array{row.verdict, verdict});  // the graver one
  row.reasons.push_back(std::move(why));
}

// No fault and no failover explains the loss of a write that was acknowledged before this time.
Time calm_until(const experiment::Outcome& outcome) {
  Time until = Time::max();
  for (const experiment::Struck& struck : outcome.struck) {
    // The store may keep everything in memory.
    if (struck.as<fault::Kill>() != nullptr || struck.as<fault::Restart>() != nullptr) return Time();
    if (struck.fault) until = std::min(until, struck.begin);
  }
  for (const experiment::Leader& leader : outcome.leaders) {
    if (leader.node != outcome.leaders.front().node) until = std::min(until, leader.at);
  }
  return until - replication_lag_max;
}

void judge_calm_losses(check::Row& row, const experiment::Outcome& outcome) {
  const Time until = calm_until(outcome);
  const auto count = std::ranges::count_if(outcome.history.operations, [&](const history::Operation& op) {
    return op.complete < until && std::ranges::binary_search(row.measured.lost.lost, op.index);
  });
  if (count == 0) return;
  // Slow replication explains the loss only if a fault or a failover has followed.
  const bool is_excused = until < outcome.timeline.end;
  add_finding(row, is_excused ? Verdict::inconclusive : Verdict::fail,
              fmt::format("acknowledged writes lost while the cluster was healthy: {}", count));
}

bool has_wrong_answers(const check::Row& row, const check::Demands& demands) {
  const check::Measured& measured = row.measured;
  return (row.must_be_linearizable && measured.order() == check::Linearizable::no) ||
         (demands.lost == check::Violation::forbidden && measured.lost.lost.size() + measured.counters.lost > 0) ||
         !measured.staleness.phantoms.empty() || !measured.foreign.empty();
}

void judge_traffic(check::Row& row, const check::Demands& demands, StoreStage& stage) {
  const std::string doubt = stage.traffic().doubt(stage.members());
  if (doubt.empty()) {
    row.reasons.push_back(
        fmt::format("no TCP connection went around the proxies in {} samples", stage.traffic().samples()));
    return;
  }
  // Wrong answers stay wrong, but a side that was not really cut off had no reason to refuse.
  const auto services = {demands.majority.reads, demands.majority.writes, demands.minority.reads,
                         demands.minority.writes};
  const bool is_wrong = has_wrong_answers(row, demands) || !stage.broken(row.keyspace).empty();
  if (row.verdict == Verdict::fail && !is_wrong && std::ranges::count(services, check::Service::none) > 0)
    row.verdict = Verdict::inconclusive;
  add_finding(row, Verdict::inconclusive, doubt);
}

experiment::Outcome run_installed(const StoreRun& run, const experiment::RunOptions& options) {
  const experiment::Experiment& wanted = run.plan.experiment;
  if (std::ranges::none_of(wanted.loads, [](const auto& load) { return load.has_workload || load.on_stores; }))
    return unjudged(wanted, Verdict::skipped,
                    wanted.loads.empty() ? "no client used this keyspace" : no_programs_on_stores);
  std::map<std::string, std::string> levels;
  for (std::size_t i = 0; i < wanted.keyspaces.size(); ++i)
    levels[wanted.keyspaces[i].name] = run.plan.recipe->levels[i].name;
  StoreStage stage(
      {.recipe = *run.plan.recipe, .shell = run.shell, .logs = run.logs, .first = run.plan.first, .levels = levels});
  auto outcome = experiment::run_experiment(wanted, stage, options);
  if (!outcome) return unjudged(wanted, Verdict::error, outcome.error().detail);
  const std::string excuse = stage.excuse();
  for (check::Row& row : outcome->results.rows) {
    if (const std::string& why = stage.why_unsettled(row.keyspace); !why.empty()) row.reasons.push_back(why);
    judge_calm_losses(row, *outcome);
    // People compare the figures, even if no expectation depends on them.
    if (!excuse.empty() && std::ranges::count(row.reasons, excuse) == 0) row.reasons.push_back(excuse);
    judge_traffic(row, wanted.demands.at(row.keyspace), stage);
  }
  return std::move(*outcome);
}

}  // namespace

Result<std::string> installed_version(const Recipe& recipe, Shell& shell) {
  auto version = shell.first_line(recipe.version);
  if (version) return version;
  if (version.error().code == Code::timeout)
    return rift::fail(Code::timeout, "the recipe's 'version' command did not finish");
  return rift::fail(Code::unsupported,
                    fmt::format("{} is not installed ({}){}{}", report::printable(recipe.title), version.error().detail,
                                recipe.install.empty() ? "" : "; ", report::printable(recipe.install)));
}

Result<experiment::Outcome> run_on_store(const StoreRun& run, const experiment::RunOptions& options) {
  const Recipe& recipe = *run.plan.recipe;
  const auto version = installed_version(recipe, run.shell);
  experiment::Outcome outcome =
      version ? run_installed(run, options)
              : unjudged(run.plan.experiment, version.error().code == Code::timeout ? Verdict::error : Verdict::skipped,
                         version.error().detail);
  TRY(run.shell.check_not_stopped());
  outcome.results.seed = options.seed;
  for (std::size_t i = 0; i < outcome.results.rows.size(); ++i) {
    check::Row& row = outcome.results.rows[i];
    row.store = report::printable(recipe.title);
    row.store_version = version.value_or("");
    row.store_settings = recipe.settings;
    row.level_description = recipe.levels[i].description;
    row.promises = recipe.levels[i].promises;
  }
  return outcome;
}

}  // namespace rift::chaos::stores
