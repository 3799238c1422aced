#include "chaos/runner/processes.h"

#include <filesystem>
#include <utility>

#include <fmt/core.h>

#include "base/address.h"
#include "chaos/live/process_system.h"
#include "chaos/runner/scratch.h"
#include "chaos/stores/store_run.h"

namespace rift::chaos::runner {
namespace {

using live::ProcessSystem;

ProcessSystem::Options cluster_options(const Scratch& scratch, const stores::NetworkChoice& network,
                                       Listener& listener) {
  return {.dir = scratch.path(), .uses_packets = network.kind == check::NetworkKind::packets, .on_down = [&listener] {
            listener.on_cluster_down();
          }};
}

// The checkers would take a person's writes for values from nowhere, so these go to keyspaces of
// their own.
void invite_redis_cli(std::uint32_t nodes, ProcessSystem::Options& options, Listener& listener) {
  options.playground = {{.name = "cache", .mode = Mode::cp, .copies = nodes, .partitions = 1, .redis_db = 0},
                        {.name = "seen",
                         .mode = Mode::ap,
                         .copies = nodes,
                         .partitions = 1,
                         .read = Level::one,
                         .write = Level::one,
                         .redis_db = 1}};
  options.on_ready = [&listener](const cluster::Plan& plan) {
    const auto address = parse_address(plan.nodes.front().redis);
    if (!address) return;
    listener.on_notice(
        fmt::format("connect to n1 with: redis-cli -p {}   (cp keyspace; add -n 1 for ap)", address->port));
  };
}

Failed with_place_of_logs(const Error& error, const std::string& folder) {
  // The detail may end with a program's stderr.
  const char* separator = error.detail.find('\n') == std::string::npos ? "; " : "\n";
  return rift::fail(error.code, fmt::format("{}{}the nodes' logs are in {}", error.detail, separator, folder));
}

}  // namespace

Result<experiment::Outcome> ProcessRun::drive(experiment::RunOptions options) {
  if (run_.plan.recipe) return drive_store(run_.plan, options);
  const experiment::Experiment& whole = run_.plan.experiment;
  experiment::Outcome first = TRY(drive_rift(options));
  if (whole.redis_keyspace.empty()) return first;
  const stores::Plan redis = TRY(stores::plan_redis_keyspace(whole, first));
  options.first_index = stores::index_after(first.history);
  experiment::Outcome second = TRY(drive_store(redis, options));
  return stores::join_runs(whole, std::move(first), std::move(second));
}

Result<experiment::Outcome> ProcessRun::drive_rift(const experiment::RunOptions& options) {
  const stores::Plan ours{.experiment = stores::without_redis_keyspace(run_.plan.experiment)};
  if (ours.experiment.keyspaces.empty()) return experiment::Outcome();
  const Scratch scratch = TRY(Scratch::make(run_.scratch));
  listener_.on_start(ours, scratch.path());
  ProcessSystem::Options nodes = cluster_options(scratch, run_.plan.network, listener_);
  std::error_code error;
  // A program may change its working directory.
  nodes.programs_dir = std::filesystem::absolute(run_.out + "/programs", error);
  if (run_.invites_redis_cli && !nodes.uses_packets) invite_redis_cli(ours.experiment.nodes, nodes, listener_);
  auto finished = [&] {
    ProcessSystem system(std::move(nodes));
    return experiment::run_experiment(ours.experiment, system, options);
  }();

  const bool is_good = finished && check::exit_code(finished->results) == 0;
  const bool stays =
      run_.keep == Keep::always || (run_.keep == Keep::unless_good && !is_good && !listener_.is_stopped());
  if (!stays) scratch.remove();
  if (stays && scratch.remains_unless_empty()) kept_ = scratch.path();
  if (finished || kept_.empty()) return finished;
  return with_place_of_logs(finished.error(), kept_);
}

Result<experiment::Outcome> ProcessRun::drive_store(stores::Plan plan, const experiment::RunOptions& options) {
  plan.network = run_.plan.network;
  const Scratch scratch = TRY(Scratch::make(run_.scratch));
  const auto shell = TRY(stores::Shell::create(
      *plan.recipe, {.dir = scratch.path(), .keeps_dir = run_.keep == Keep::always, .is_stopped = options.is_stopped}));
  listener_.on_start(plan, scratch.path());
  return stores::run_on_store({.plan = plan, .shell = *shell, .out = run_.out}, options);
}

Result<experiment::CartStory> tell_cart_story(const stores::NetworkChoice& network, Listener& listener) {
  const Scratch scratch = TRY(Scratch::make("cart"));
  listener.on_notice("telling a story on three real nodes in " + scratch.path());
  const experiment::Experiment nodes = experiment::cart_story_cluster();
  auto story = [&] {
    ProcessSystem system(cluster_options(scratch, network, listener));
    return experiment::run_cart_story(nodes, system, {.is_stopped = [&listener] { return listener.is_stopped(); }});
  }();
  scratch.remove();
  return story;
}

}  // namespace rift::chaos::runner
