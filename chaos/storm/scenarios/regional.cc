// A run of `rift sim --with regions`: two or three distant regions under the storm and the Mover.
// Clients use the regional levels, follower reads and max_staleness.
#include <algorithm>

#include <fmt/format.h>

#include "chaos/run/judge.h"
#include "chaos/run/observer.h"
#include "chaos/storm/faults/mover.h"
#include "chaos/storm/faults/storm.h"
#include "chaos/storm/loads/merge_load.h"
#include "chaos/storm/scenario.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Two regions of three nodes, three of two, or three of three. Most are close, so that moves finish
// within the storm.
sim::Cluster::Options draw_regions(Rng& random, const RunOptions& options) {
  constexpr std::pair<std::uint32_t, std::uint32_t> shapes[] = {{2, 3}, {2, 3}, {3, 2}, {3, 2}, {3, 3}};
  const auto [count, size] = shapes[random.below(std::size(shapes))];
  sim::Cluster::Options cluster;
  cluster.nodes = count * size;
  cluster.disk.make_store = options.make_store;
  cluster.cp.history.large_value_bytes_min = options.large_value_bytes_min();
  cluster.shards = options.seed % 2 == 0 ? 3 : 1;
  cluster.cp.spread_after = seconds(2);
  cluster.ap = {.compare_every = milliseconds(700), .purge_after = milliseconds(300), .scrub_every = seconds(3)};
  fault::Geography& geography = cluster.network.geography;
  const Duration longest = milliseconds(random.chance(0.3) ? 300 : 60);
  for (std::uint32_t i = 0; i < count; ++i) {
    fault::Region region{.name = fmt::format("r{}", i + 1), .nodes = {}};
    for (std::uint32_t n = 1; n <= size; ++n) region.nodes.emplace_back(i * size + n);
    for (const fault::Region& other : geography.regions)
      geography.round_trips[{other.name, region.name}] = random.between(longest / 6, longest);
    geography.regions.push_back(std::move(region));
  }
  return cluster;
}

std::vector<topology::KeyspaceSpec> regional_keyspaces(std::uint32_t copies, bool has_merges) {
  std::vector<topology::KeyspaceSpec> all = {{.name = "bank", .mode = Mode::cp, .copies = 3, .leader_region = "r1"},
                                             {.name = "carts", .mode = Mode::ap, .copies = copies, .partitions = 1}};
  if (!has_merges) return all;
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces)
    all.push_back(
        {.name = keyspace.name, .mode = Mode::ap, .copies = copies, .partitions = 1, .merge = keyspace.merge});
  return all;
}

// Clients of several levels, which share a few keys.
class MixedLevels {
 public:
  MixedLevels(sim::Cluster& cluster, load::Recorder& recorder, load::Store& store, Duration length) {
    Rng& random = cluster.world().random();
    const auto add = [&](load::Clients clients, Duration period) {
      clients.keys = 3;
      clients.timeout = milliseconds(1200);
      const load::LoadOptions options{.seed = random.next(),
                                      .nodes = cluster.ids(),
                                      .keyspaces = {clients},
                                      .clients_per_node = 1,
                                      .period = period,
                                      .length = length,
                                      .first_client = 1 + 100 * loads_.size()};
      loads_.push_back(MUST(load::Load::create(options, recorder, store)));
    };
    const Duration bound = milliseconds(random.between(100, 1500));
    add({.keyspace = "bank", .write_share = 0.3}, milliseconds(200));
    add({.keyspace = "bank", .write_share = 0, .max_staleness = bound}, milliseconds(300));
    add({.keyspace = "carts", .mode = Mode::ap, .level = Level::local_majority, .write_share = 0.3}, milliseconds(150));
    for (const Level level : {Level::each_majority, Level::majority})
      add({.keyspace = "carts", .mode = Mode::ap, .level = level, .write_share = 0.3}, milliseconds(600));
  }

  void run(sim::World& world, Time start, Time end) {
    while (world.now() < end) {
      for (const auto& load : loads_) load->run_due(Time(world.now() - start));
      world.run_for(milliseconds(2));
    }
  }
  std::size_t open_count() const {
    std::size_t sum = 0;
    for (const auto& load : loads_) sum += load->open_count();
    return sum;
  }

 private:
  std::vector<std::unique_ptr<load::Load>> loads_;
};

}  // namespace

Result<void> play_regional(Run& run) {
  const RunOptions& options = run.options;
  sim::World& world = run.world;
  sim::Cluster& cluster = run.make_cluster(draw_regions(world.random(), options));
  const bool has_merges = options.seed % 8 == 0;
  MergeLoad merges(cluster);
  std::vector<std::string> keyspaces = {"carts"};
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces) {
    if (has_merges) keyspaces.emplace_back(keyspace.name);
  }
  Mover mover(cluster, keyspaces, run.on_down());
  TRY(run.set_up(regional_keyspaces(mover.draw_copies(), has_merges)));
  const Time start = world.now();
  const Time end = start + options.storm;
  constexpr Duration calm = seconds(2);
  run::SimStore store(cluster, {.tokens = options.seed % 3 == 0}, start);
  MixedLevels loads(cluster, run.recorder, store, options.storm + calm);
  Prober prober(world, run.recorder, store, start);
  Storm storm(cluster, prober, {.gap_max = seconds(world.random().chance(0.5) ? 1 : 3), .extra = Extra::regions},
              run.on_down());
  run::Observer observer(world, cluster, {});
  observer.start();
  std::vector<Actor> actors = {actor_of(store), actor_of(loads), actor_of(storm, end), actor_of(mover, end)};
  if (has_merges) actors.push_back(actor_of(merges, end + calm));
  const auto judge = [&] {
    std::vector<std::string>& failures = run.result.failures;
    keyspaces.emplace_back("bank");
    mover.await_rest(
        keyspaces, [&] { return has_merges ? merges.find_refusal() : ""; }, failures);
    run::judge_cp(cluster, "bank", run.recorder.history(), store.answers(), failures);
    if (has_merges) merges.judge(mover.harmed(), failures);
    run::judge_ap(cluster, "carts", run.recorder.history(), store, failures,
                  {.has_two_replicas_per_region = mover.keeps_two_per_region()});
    run.add_failures(observer.broken());
    run.result.operations = merges.done_count();
  };
  run.play({.actors = actors,
            .run_until = [&](Time until) { loads.run(world, start, until); },
            .calm = calm,
            .judge = judge});
  return {};
}

}  // namespace rift::chaos::storm
