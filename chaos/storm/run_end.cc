#include "chaos/storm/run_end.h"

#include <fmt/format.h>

#include "chaos/run/judge.h"

namespace rift::chaos::storm {

void await_rest(sim::Cluster& cluster, Mover& mover, MergeLoad* merges, const std::vector<std::string>& keyspaces,
                std::vector<std::string>& failures) {
  // Clocks that the storm has set ahead leave stamps for which the purge has to wait.
  const Time end = cluster.world().now() + std::chrono::seconds(60);
  while (true) {
    mover.mend_last_copies();
    std::string why = mover.unfinished();
    for (auto name = keyspaces.begin(); why.empty() && name != keyspaces.end(); ++name) {
      why = run::find_disagreement(cluster, *name);
      if (!why.empty()) why = fmt::format("{}: {}", *name, why);
    }
    if (why.empty() && merges != nullptr) why = merges->find_refusal();
    if (why.empty()) return;
    if (cluster.world().now() >= end)
      return failures.push_back("the cluster has not settled long after the network healed: " + why);
    cluster.world().run_for(std::chrono::milliseconds(200));
  }
}

void sum_up(sim::World& world, const Storm& storm, const check::History& history, RunResult& result) {
  result.trace_hash = world.trace_hash();
  result.events = world.events();
  result.simulated = world.now().time_since_epoch();
  result.operations += history.operations.size();
  for (const auto& [name, count] : storm.counts()) result.faults[name] += count;
  result.marks = world.recorder().marks();
  result.history = history;
}

}  // namespace rift::chaos::storm
