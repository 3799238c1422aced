#include "chaos/storm/runner.h"

#include <fmt/format.h>

#include "base/assert_note.h"
#include "chaos/storm/scenario.h"

namespace rift::chaos::storm {
namespace {

constexpr Duration drain_time = std::chrono::seconds(4);  // for late answers and hints

Result<void> play_scenario(Run& run) {
  const std::optional<Extra> extra = run.options.extra;
  if (extra == Extra::mixed) return play_mixed(run);
  if (extra == Extra::rolling) return play_rolling(run);
  if (extra == Extra::regions) return play_regional(run);
  if (extra == Extra::transactions) return play_transactions(run);
  if (extra == Extra::outages || extra == Extra::residency) return play_outages(run);
  return play_everyday(run);
}

}  // namespace

Run::Run(const RunOptions& given) : options(given), world(given.seed) {
  result.seed = given.seed;
  world.set_narrator(given.narrator);
}

Result<void> Run::set_up(const std::vector<topology::KeyspaceSpec>& keyspaces) {
  TRY(cluster_->found());
  for (const topology::KeyspaceSpec& keyspace : keyspaces) TRY(cluster_->create_keyspace(keyspace));
  return {};
}

void Run::play(const Play& play) {
  actors_ = play.actors;
  const Time end = world.now() + options.storm;
  for (const Actor& actor : actors_) {
    if (actor.start) actor.start();
  }
  play.run_until(end);
  for (const Actor& actor : actors_) {
    if (actor.calm) actor.calm();
  }
  if (play.calm > Duration::zero()) play.run_until(end + play.calm);
  const auto open_count = [this] {
    std::size_t sum = 0;
    for (const Actor& actor : actors_) sum += actor.open_count ? actor.open_count() : 0;
    return sum;
  };
  if (!cluster_->wait([&] { return open_count() == 0; }, drain_time))
    result.failures.push_back(fmt::format("{} operations got no response long after their deadline", open_count()));
  play.judge();
  sum_up();
}

void Run::node_down(NodeId id) const {
  for (const Actor& actor : actors_) {
    if (actor.node_down) actor.node_down(id);
  }
}

void Run::add_failures(const std::vector<std::string>& found) {
  result.failures.insert(result.failures.end(), found.begin(), found.end());
}

void Run::sum_up() {
  result.trace_hash = world.trace_hash();
  result.events = world.events();
  result.simulated = world.now().time_since_epoch();
  result.history = recorder.history();
  result.operations += result.history.operations.size();
  for (const auto& [id, node] : cluster_->nodes())
    result.steps_max = std::max(result.steps_max, node->worst_tombstone_scan().rows);
  for (const Actor& actor : actors_) {
    if (!actor.counts) continue;
    for (const auto& [name, count] : actor.counts()) result.faults[name] += count;
  }
  for (const auto& [name, count] : world.recorder().marks()) result.marks[name] += count;
}

RunResult run_seed(const RunOptions& options) {
  const AssertNote note(fmt::format("seed {}{}{}{}", options.seed, options.extra ? " with " : "",
                                    options.extra ? to_string(*options.extra) : "",
                                    options.nodes > 0 ? fmt::format(" on {} nodes", options.nodes) : ""));
  Run run(options);
  if (const auto played = play_scenario(run); !played)
    run.result.failures.push_back("setting up: " + played.error().detail);
  return std::move(run.result);
}

}  // namespace rift::chaos::storm
