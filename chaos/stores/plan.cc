#include "chaos/stores/plan.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/experiment/explain.h"
#include "chaos/experiment/file.h"
#include "chaos/stores/recipe_commands.h"
#include "chaos/stores/recipe_system.h"
#include "chaos/stores/variants.h"

namespace rift::chaos::stores {
namespace {

using experiment::Experiment;

// Of a load's writes. Each key may cost a final read on every node, so their number is limited too.
constexpr double write_once_share_max = 0.2;
constexpr double write_once_keys_max = 1000;

// A store owes what its level promises, and nothing about time.
void demand_promises(const StoreLevel& level, check::Demands& demands) {
  const auto rule = [&](const char* promise) {
    return std::ranges::count(level.promises, promise) > 0 ? check::Violation::forbidden : check::Violation::ignored;
  };
  demands.not_linearizable = demands.stale = demands.objects = rule("linearizable");
  demands.are_locks_exclusive = level.has_exclusive_locks;
  demands.lost = rule("durable");
  demands.lost_while_healthy = check::Violation::forbidden;
  demands.sessions = check::Violation::ignored;
  demands.answered_within = Duration::max();
}

void aim_at(const std::string& keyspace, fault::Where& where) {
  for (auto& group : where.groups) {
    for (fault::Selector& selector : group) selector.keyspace = selector.role == fault::Role::owner ? keyspace : "";
  }
}

bool is_txn_load(const experiment::LoadPlan& load) { return load.workload == load::Workload::txn; }

bool needs_isolation(const experiment::LoadPlan& load) {
  return is_txn_load(load) || load.workload == load::Workload::wallet;
}

bool has_isolation(const Recipe& recipe) {
  return std::ranges::any_of(recipe.levels, [](const StoreLevel& level) { return level.isolation.has_value(); });
}

// Leaves out the levels that the loads have no use for.
Result<void> choose_levels(const std::vector<experiment::LoadPlan>& loads, Recipe& recipe) {
  if (std::ranges::any_of(loads, is_txn_load) && !has_isolation(recipe))
    return rift::fail(Code::invalid, fmt::format("{} cannot run the workload 'txn': no level of its recipe has "
                                                 "transactions ('isolation'); use another workload or store",
                                                 recipe.name));
  if (std::ranges::none_of(loads, needs_isolation)) {
    std::erase_if(recipe.levels, [](const StoreLevel& level) { return level.needs_txn; });
  } else if (std::ranges::all_of(loads, needs_isolation) && has_isolation(recipe)) {
    std::erase_if(recipe.levels, [](const StoreLevel& level) { return !level.isolation; });
  }
  if (!recipe.levels.empty()) return {};
  return rift::fail(Code::invalid,
                    fmt::format("every level of {} needs workload = \"txn\"; add such a [[load]]", recipe.name));
}

check::TotalsRule rule_for_totals(check::Isolation level) {
  return level == check::Isolation::read_committed ? check::TotalsRule::none : check::TotalsRule::anomalies;
}

// `names` are those of the keyspaces that stand for the first levels.
Plan plan_levels(Experiment adapted, const Recipe& recipe, const std::vector<std::string>& names) {
  adapted.protocol = experiment::Protocol::recipe;
  adapted.retries = adapted.tokens = false;
  adapted.redis_keyspace.clear();
  adapted.keyspaces.clear();
  for (std::size_t i = 0; i < names.size(); ++i)
    adapted.keyspaces.push_back(
        {.name = names[i], .mode = recipe.levels[i].mode, .copies = adapted.founders(), .partitions = 1});
  adapted.demands = experiment::default_demands(adapted.keyspaces);
  for (std::size_t i = 0; i < names.size(); ++i) demand_promises(recipe.levels[i], adapted.demands.at(names[i]));
  // Beside plain additions, `lost` leaves out the increments. Those of a cp level are still atomic.
  const bool has_shoppers =
      std::ranges::count(adapted.loads, load::Workload::shopper, &experiment::LoadPlan::workload) > 0;
  for (const auto& spec : adapted.keyspaces) {
    check::Demands& demands = adapted.demands.at(spec.name);
    if (has_shoppers && spec.mode == Mode::cp) demands.additions_lost = demands.lost;
  }
  for (experiment::LoadPlan& load : std::exchange(adapted.loads, {})) {
    load.keyspace.clear();
    load.on_stores |= !load.has_workload && !adapted.hooks.check.empty();
    load.shape.level = load.shape.read_level = Level::unspecified;
    load.shape.max_staleness = {};
    if (!needs_isolation(load) || !has_isolation(recipe)) {
      adapted.loads.push_back(load);
      continue;
    }
    load.shape.txn_form = load::TxnForm::recipe;
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (!recipe.levels[i].isolation) continue;
      adapted.loads.emplace_back(load).keyspace = names[i];
      if (!is_txn_load(load)) adapted.demands.at(names[i]).totals = rule_for_totals(*recipe.levels[i].isolation);
      if (load.on_stores) break;  // its program runs only once
    }
  }
  for (experiment::Step& step : adapted.steps) aim_at(names.front(), step.where);
  return {.experiment = std::move(adapted), .recipe = recipe};
}

// Transactions have no register's order, so a level that must be linearizable owes them its
// isolation in real-time order. Like that of a register, this order must survive the faults.
void demand_real_time(Plan& plan) {
  for (std::size_t i = 0; i < plan.experiment.keyspaces.size(); ++i) {
    check::Demands& demands = plan.experiment.demands.at(plan.experiment.keyspaces[i].name);
    if (demands.not_linearizable != check::Violation::forbidden && demands.stale != check::Violation::forbidden)
      continue;
    if (auto& isolation = plan.recipe->levels[i].isolation) isolation = check::with_real_time(*isolation);
    if (demands.anomalies == check::Violation::promised) demands.anomalies = check::Violation::forbidden;
  }
}

// Another store has no versions, so only a write that nothing replaces can prove a loss.
void add_write_once_keys(Experiment& experiment) {
  const auto forbids_losses = [](const auto& it) { return it.second.lost == check::Violation::forbidden; };
  if (std::ranges::none_of(experiment.demands, forbids_losses)) return;
  for (experiment::LoadPlan& load : experiment.loads) {
    if (!load::may_hide_losses(load.workload, load.shape)) continue;
    const double clients = experiment.nodes * load.clients + load.roaming;
    const double operations = clients * load.rate * to_seconds(load.lasts.value_or(experiment.length));
    load.shape.write_once_share =
        std::min(load.shape.write_share * write_once_share_max, write_once_keys_max / operations);
  }
}

// Reads the file's expectations, and makes the run test all that is then demanded.
Result<void> apply_expectations(const Experiment& experiment, const std::vector<std::string>& levels, Plan& plan) {
  TRY(experiment::read_level_demands(experiment, levels, plan.experiment.demands));
  if (!plan.recipe) return {};
  demand_real_time(plan);
  add_write_once_keys(plan.experiment);
  return {};
}

std::vector<std::string> level_names(const std::vector<Recipe>& recipes) {
  std::vector<std::string> names;
  for (const Recipe& recipe : recipes) {
    for (const StoreLevel& level : recipe.levels) names.push_back(level.name);
  }
  return names;
}

Result<std::vector<Plan>> plan_store(const Experiment& experiment, const std::string& store) {
  if (ascii_lower(store) == "rift") {
    Plan plan{.experiment = without_redis_keyspace(experiment)};
    if (plan.experiment.keyspaces.empty())
      return rift::fail(Code::invalid, "the store 'rift' needs a cp or ap keyspace");
    return std::vector{plan};
  }
  Recipe recipe = TRY(find_recipe(store));
  if (experiment.geography.empty())
    std::erase_if(recipe.levels, [](const StoreLevel& level) { return level.needs_regions; });
  if (recipe.levels.empty())
    return rift::fail(Code::invalid, fmt::format("every level of {} needs regions; add [[region]] tables", store));
  TRY(choose_levels(experiment.loads, recipe));
  for (const experiment::Step& step : experiment.steps) {
    if (step.action == experiment::Action::run) TRY(find_command(recipe, step.command));
  }
  std::vector<Plan> plans;
  for (const Recipe& variant : TRY(variants_of(recipe, experiment.settings)))
    plans.push_back(plan_levels(experiment, variant, level_names({recipe})));
  if (plans.front().experiment.operations() <= experiment::operations_max) return plans;
  return rift::fail(
      Code::invalid,
      fmt::format("the loads generate too many operations for all levels of {}: lower 'rate', 'clients' or 'length'",
                  store));
}

// A setting that no store has would change nothing, and its author would not notice.
Result<void> check_settings(const experiment::Settings& settings, const std::vector<Plan>& plans) {
  std::set<std::string> known;
  for (const Plan& plan : plans) {
    if (!plan.recipe) continue;
    for (const auto& [name, value] : plan.recipe->parameters) known.insert(name);
  }
  for (const auto& [name, values] : settings) {
    if (known.contains(name)) continue;
    return rift::fail(Code::invalid, fmt::format("there is no parameter '{}'; the chosen stores have {}{}",
                                                 printable(name), fmt::join(known, ", "), known.empty() ? "none" : ""));
  }
  return {};
}

}  // namespace

std::string Plan::name() const {
  if (!recipe) return "rift";
  return recipe->variant.empty() ? recipe->name : recipe->name + '@' + recipe->variant;
}

Result<std::vector<Plan>> make_plans(const Experiment& experiment) {
  std::vector<Plan> plans;
  for (const std::string& store : experiment.stores) {
    for (Plan& plan : TRY(plan_store(experiment, store))) plans.push_back(std::move(plan));
  }
  TRY(check_settings(experiment.settings, plans));
  if (plans.empty()) return std::vector{Plan{.experiment = experiment}};
  std::vector<Recipe> known = built_in_recipes();  // a file may have expectations for more stores
  for (const Plan& plan : plans) {
    if (plan.recipe) known.push_back(*plan.recipe);
    if (std::ranges::count(plans, plan.name(), &Plan::name) > 1)
      return rift::fail(Code::invalid, fmt::format("two stores are called '{}'; remove or rename one", plan.name()));
  }
  for (Plan& plan : plans) TRY(apply_expectations(experiment, level_names(known), plan));
  return plans;
}

std::string explain(const Plan& plan) {
  if (!plan.recipe) return experiment::explain(plan.experiment);
  std::string text =
      fmt::format("{}\nstore      {}\n", experiment::explain(plan.experiment), printable(plan.recipe->title));
  for (const auto& [name, value] : plan.recipe->parameters) text += fmt::format("parameter  {}={}\n", name, value);
  for (const StoreLevel& level : plan.recipe->levels) {
    text += fmt::format("level      {}: {}\n           promises: {}{}\n", level.name, printable(level.description),
                        fmt::join(level.promises, ", "), level.promises.empty() ? "none" : "");
    if (level.isolation && std::ranges::any_of(plan.experiment.loads, needs_isolation))
      text += fmt::format("           isolation: {}\n", to_string(*level.isolation));
  }
  const auto writes_once = [](const experiment::LoadPlan& load) {
    return load.has_workload && load.shape.write_once_share > 0;
  };
  if (std::ranges::any_of(plan.experiment.loads, writes_once))
    text += "losses     the clients also write keys that nothing overwrites, so that a loss shows\n";
  for (const experiment::Step& step : plan.experiment.steps) {
    if (const std::string why = why_not_on_stores(step); !why.empty())
      text += fmt::format("skipped    {}: {}\n", printable(step.text), why);
  }
  return text;
}

Experiment without_redis_keyspace(Experiment experiment) {
  const std::string name = std::exchange(experiment.redis_keyspace, {});
  if (name.empty()) return experiment;
  std::erase_if(experiment.keyspaces, [&](const auto& spec) { return spec.name == name; });
  std::erase_if(experiment.loads, [&](const auto& load) { return load.keyspace == name; });
  return experiment;
}

Result<Plan> plan_redis_keyspace(const Experiment& experiment, const experiment::Outcome& first) {
  const std::string& name = experiment.redis_keyspace;
  Experiment part = experiment;
  std::erase_if(part.loads, [&](const auto& load) { return !load.keyspace.empty() && load.keyspace != name; });
  for (const experiment::InjectedFault& injected : first.injected) {
    if (injected.fault) part.steps.at(injected.step).repeated.push_back(*injected.fault);
  }
  const Recipe redis = TRY(find_recipe("redis"));
  Plan plan = plan_levels(part, TRY(variants_of(redis, {})).front(), {name});
  TRY(apply_expectations(experiment, {}, plan));
  const auto cp = std::ranges::find(first.results.rows, Mode::cp, &check::Row::mode);
  for (const experiment::Leader& leader : first.leaders) {
    if (cp != first.results.rows.end() && leader.keyspace == cp->keyspace && leader.at <= first.timeline.cut)
      plan.first = leader.node;
  }
  return plan;
}

std::uint64_t index_after(const history::History& history) {
  return 2 * history.operations.size() + history.faults.size();
}

experiment::Outcome join_runs(const Experiment& experiment, experiment::Outcome first, experiment::Outcome second) {
  if (first.results.rows.empty()) return second;
  const auto position = experiment.find(experiment.redis_keyspace) - experiment.keyspaces.data();
  first.results.rows.insert(first.results.rows.begin() + position, std::move(second.results.rows.front()));
  std::ranges::move(second.history.operations, std::back_inserter(first.history.operations));
  // The records about its keyspace: the leaders and the promise.
  for (history::FaultRecord& record : second.history.faults) {
    if (!record.keyspace.empty()) first.history.faults.push_back(std::move(record));
  }
  std::ranges::move(second.leaders, std::back_inserter(first.leaders));
  std::ranges::move(second.claims, std::back_inserter(first.claims));
  std::ranges::stable_sort(first.claims, {}, &experiment::LeaderClaim::from);
  if (!first.results.application) first.results.application = std::move(second.results.application);
  std::ranges::stable_sort(first.leaders, {}, &experiment::Leader::at);
  return first;
}

}  // namespace rift::chaos::stores
