// A scenario is one kind of run: the shape of a cluster, its keyspaces, and the actors that load it
// and inject faults. Each is a function in scenarios/. It hands these parts to the Run, in that
// order, and then judges what happened.
#pragma once

#include <functional>
#include <optional>

#include "chaos/load/load.h"
#include "chaos/sim/cluster.h"
#include "chaos/storm/runner.h"

namespace rift::chaos::storm {

// What one load or source of faults does in each phase of a run. Every member may be empty.
struct Actor {
  std::function<void()> start{};
  std::function<void()> calm{};  // ends its faults
  std::function<void(NodeId)> node_down{};
  std::function<std::size_t()> open_count{};  // its operations that await a response
  // Its faults, by name.
  std::function<std::map<std::string, std::uint64_t>()> counts{};
};

// Makes an Actor of those functions that `object` has. Without `end`, the actor has no start.
template <class Object>
Actor actor_of(Object& object, std::optional<Time> end = {}) {
  Actor actor;
  if constexpr (requires { object.start(*end); }) {
    if (end) actor.start = [&object, end] { object.start(*end); };
  }
  if constexpr (requires { object.calm(); }) actor.calm = [&object] { object.calm(); };
  if constexpr (requires { object.node_down(NodeId()); })
    actor.node_down = [&object](NodeId id) { object.node_down(id); };
  if constexpr (requires { object.open_count(); }) actor.open_count = [&object] { return object.open_count(); };
  if constexpr (requires { object.counts(); }) actor.counts = [&object] { return object.counts(); };
  return actor;
}

class Run {
 public:
  struct Play {
    std::vector<Actor> actors;  // in each phase, they act in this order
    // Runs the world under load until the given time: once for the storm, and once for the calm.
    std::function<void(Time)> run_until;
    Duration calm{};
    std::function<void()> judge;  // may run the world
  };

  explicit Run(const RunOptions& given);

  sim::Cluster& make_cluster(const sim::Cluster::Options& shape) { return cluster_.emplace(world, shape); }
  Result<void> set_up(const std::vector<topology::KeyspaceSpec>& keyspaces);  // starts the nodes
  // Storm, calm, the last responses, the judge, and then the figures of the run.
  void play(const Play& play);
  // Tells the actors. Call it for every node that has gone down, before it restarts.
  void node_down(NodeId id) const;
  std::function<void(NodeId)> on_down() const { return std::bind_front(&Run::node_down, this); }
  void add_failures(const std::vector<std::string>& found);

  const RunOptions& options;
  sim::World world;
  load::Recorder recorder;  // becomes the history of the run
  RunResult result;

 private:
  void sum_up();

  std::optional<sim::Cluster> cluster_;
  std::vector<Actor> actors_;
};

// The scenarios. Each fails only if its cluster could not be set up.
Result<void> play_everyday(Run& run);
Result<void> play_mixed(Run& run);
Result<void> play_outages(Run& run);
Result<void> play_regional(Run& run);
Result<void> play_rolling(Run& run);
Result<void> play_transactions(Run& run);

}  // namespace rift::chaos::storm
