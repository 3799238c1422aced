#include "chaos/stores/store_run.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "chaos/stores/installation.h"
#include "chaos/stores/network_choice.h"
#include "chaos/stores/recipe_system.h"

namespace rift::chaos::stores {
namespace {

using check::Verdict;

experiment::Outcome unjudged(const experiment::Experiment& experiment, Verdict verdict, const std::string& why) {
  experiment::Outcome outcome;
  outcome.timeline.end = Time(experiment.length);
  if (!experiment.hooks.check.empty() || !experiment.services.empty()) {
    // A command's stderr follows.
    const std::size_t line_end = std::min(why.find('\n'), why.size());
    outcome.results.application = {.verdict = verdict,
                                   .reasons = {why.substr(0, line_end)},
                                   .command = experiment.hooks.check,
                                   .output = why.substr(std::min(line_end + 1, why.size()))};
    return outcome;
  }
  for (const auto& spec : experiment.keyspaces) {
    check::Row& row = outcome.results.rows.emplace_back();
    row.id = experiment.name;
    row.keyspace = spec.name;
    row.measured.has_versions = false;
    row.verdict = verdict;
    row.reasons = {why};
  }
  return outcome;
}

bool has_only_wallets(const experiment::Experiment& experiment) {
  return !experiment.loads.empty() && experiment.hooks.check.empty() && experiment.services.empty() &&
         std::ranges::all_of(experiment.loads, [](const experiment::LoadPlan& load) {
           return load.workload == load::Workload::wallet && !load.on_stores;
         });
}

// Only its replies tell that a client lacks these calls.
void skip_unsupported_wallets(experiment::Outcome& outcome) {
  for (check::Row& row : outcome.results.rows) {
    const auto is_unsupported = [&row](const history::Operation& op) {
      return op.keyspace == row.keyspace && op.code == Code::unsupported && op.kind != history::Kind::write;
    };
    if (row.verdict != Verdict::inconclusive || std::ranges::none_of(outcome.history.operations, is_unsupported))
      continue;
    row.verdict = Verdict::skipped;
    row.reasons = {"the workload 'wallet' needs the calls 'transfer' and 'audit'; add them to the recipe's client"};
  }
}

experiment::Outcome run_installed(const StoreRun& run, const experiment::RunOptions& options) {
  const experiment::Experiment& wanted = run.plan.experiment;
  if (wanted.services.empty() &&
      std::ranges::none_of(wanted.loads, [](const auto& load) { return load.has_workload || load.on_stores; }))
    return unjudged(wanted, Verdict::skipped,
                    wanted.loads.empty() ? "no client used this keyspace" : no_programs_on_stores);
  if (has_only_wallets(wanted) && wanted.loads.front().shape.txn_form != load::TxnForm::recipe)
    return unjudged(wanted, Verdict::skipped,
                    "the workload 'wallet' needs transactions, and no level of the recipe has them ('isolation')");
  if (const std::string why = why_not_on(run.plan.network, *run.plan.recipe); !why.empty())
    return unjudged(wanted, Verdict::skipped, why);
  std::map<std::string, std::string> levels;
  for (std::size_t i = 0; i < wanted.keyspaces.size(); ++i)
    levels[wanted.keyspaces[i].name] = run.plan.recipe->levels[i].name;
  RecipeSystem system({.recipe = *run.plan.recipe,
                       .shell = run.shell,
                       .out = run.out,
                       .uses_packets = run.plan.network.kind == check::NetworkKind::packets,
                       .first = run.plan.first,
                       .levels = levels,
                       .seed = options.seed});
  auto outcome = experiment::run_experiment(wanted, system, options);
  if (!outcome) return unjudged(wanted, Verdict::error, outcome.error().detail);
  if (has_only_wallets(wanted)) skip_unsupported_wallets(*outcome);
  return std::move(*outcome);
}

}  // namespace

Result<experiment::Outcome> run_on_store(const StoreRun& run, const experiment::RunOptions& options) {
  const Recipe& recipe = *run.plan.recipe;
  const auto version = installed_version(recipe, run.shell);
  experiment::Outcome outcome =
      version ? run_installed(run, options)
              : unjudged(run.plan.experiment, version.error().code == Code::timeout ? Verdict::error : Verdict::skipped,
                         version.error().detail);
  TRY(run.shell.check_not_stopped());
  outcome.results.seed = options.seed;
  outcome.results.subject = {.store = printable(recipe.title),
                             .variant = recipe.variant,
                             .version = version.value_or(""),
                             .failure_timeout = recipe.failure_timeout,
                             .settings = recipe.settings};
  for (check::Row& row : outcome.results.rows) {
    const auto i =
        static_cast<std::size_t>(run.plan.experiment.find(row.keyspace) - run.plan.experiment.keyspaces.data());
    row.store = printable(recipe.title);
    row.store_version = version.value_or("");
    row.store_settings = recipe.settings;
    row.level_description = recipe.levels[i].description;
    row.promises = recipe.levels[i].promises;
  }
  return outcome;
}

}  // namespace rift::chaos::stores
