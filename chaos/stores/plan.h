// Turns an experiment into one plan for each store and variant. Reads recipes, and runs nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/run.h"
#include "chaos/stores/recipe.h"

namespace rift::chaos::stores {

struct NetworkChoice {
  check::NetworkKind kind = check::NetworkKind::proxies;
  std::string why_not_packets{};  // if they were wanted
};

struct Plan {
  // With a recipe, keyspace i stands for its level i.
  experiment::Experiment experiment;
  std::optional<Recipe> recipe{};  // nothing: RiftKV
  NodeId first{1};                 // the node with NODE=1
  NetworkChoice network{};         // see network_choice.h
  std::string name() const;        // "rift", "redis", "redis@down_after=30s"
};

// An experiment without stores becomes one plan, unchanged.
Result<std::vector<Plan>> make_plans(const experiment::Experiment& experiment);
std::string explain(const Plan& plan);

// An experiment with a keyspace of mode "redis" is two runs with one report. The second one, on
// Redis, has the faults of the first on the same nodes, and its primary where the leader was.
experiment::Experiment without_redis_keyspace(experiment::Experiment experiment);
Result<Plan> plan_redis_keyspace(const experiment::Experiment& experiment, const experiment::Outcome& first);
// The history of `second` must be numbered from index_after(first.history) on.
std::uint64_t index_after(const history::History& history);
experiment::Outcome join_runs(const experiment::Experiment& experiment, experiment::Outcome first,
                              experiment::Outcome second);

}  // namespace rift::chaos::stores
