#include "chaos/storm/regional_run.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/assert_note.h"
#include "chaos/run/judge.h"
#include "chaos/run/observer.h"
#include "chaos/storm/run_end.h"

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

Result<void> set_up_regions(sim::Cluster& cluster, std::uint32_t copies, bool has_merges) {
  TRY(cluster.found());
  TRY(cluster.create_keyspace({.name = "bank", .mode = Mode::cp, .copies = 3, .leader_region = "r1"}));
  TRY(cluster.create_keyspace({.name = "carts", .mode = Mode::ap, .copies = copies, .partitions = 1}));
  if (!has_merges) return {};
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces) {
    TRY(cluster.create_keyspace(
        {.name = keyspace.name, .mode = Mode::ap, .copies = copies, .partitions = 1, .merge = keyspace.merge}));
  }
  return {};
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
  bool is_idle() const {
    return std::ranges::all_of(loads_, [](const auto& load) { return load->open_count() == 0; });
  }

 private:
  std::vector<std::unique_ptr<load::Load>> loads_;
};

}  // namespace

RunResult run_regional(const RunOptions& options) {
  RunResult result;
  result.seed = options.seed;
  const AssertNote note(fmt::format("regional seed {}", options.seed));
  sim::World world(options.seed);
  world.set_narrator(options.narrator);
  sim::Cluster cluster(world, draw_regions(world.random(), options));
  const bool has_merges = options.seed % 8 == 0;
  MergeLoad merges(cluster);
  run::SimStore store(cluster, {.tokens = options.seed % 3 == 0}, Time());
  const auto node_down = [&](NodeId id) {
    store.node_down(id);
    merges.node_down(id);
  };
  std::vector<std::string> keyspaces = {"carts"};
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces) {
    if (has_merges) keyspaces.emplace_back(keyspace.name);
  }
  Mover mover(cluster, keyspaces, node_down);
  if (const auto ready = set_up_regions(cluster, mover.draw_copies(), has_merges); !ready) {
    result.failures.push_back("setting up: " + ready.error().detail);
    return result;
  }
  const Time start = world.now();
  const Time end = start + options.storm;
  constexpr Duration calm = seconds(2);
  store.set_start(start);
  load::Recorder recorder;
  MixedLevels loads(cluster, recorder, store, options.storm + calm);
  Prober prober(world, recorder, store, start);
  Storm storm(cluster, prober, {.gap_max = seconds(world.random().chance(0.5) ? 1 : 3), .extra = Extra::regions},
              node_down);
  run::Observer observer(world, cluster, {});
  observer.start();
  storm.start(end);
  mover.start(end);
  if (has_merges) merges.start(end + calm);
  loads.run(world, start, end);
  storm.calm();
  loads.run(world, start, end + calm);
  if (!cluster.wait([&] { return loads.is_idle() && merges.open_count() == 0; }, seconds(4)))
    result.failures.push_back("operations got no response long after their deadline");
  keyspaces.emplace_back("bank");
  await_rest(cluster, mover, has_merges ? &merges : nullptr, keyspaces, result.failures);
  run::judge_cp(cluster, "bank", recorder.history(), store.answers(), result.failures);
  if (has_merges) merges.judge(mover.harmed(), result.failures);
  run::judge_ap(cluster, "carts", recorder.history(), store, result.failures,
                {.has_two_replicas_per_region = mover.keeps_two_per_region()});
  result.failures.insert(result.failures.end(), observer.broken().begin(), observer.broken().end());

  result.operations = merges.done_count();
  result.faults = mover.counts();
  sum_up(world, storm, recorder.history(), result);
  return result;
}

}  // namespace rift::chaos::storm
