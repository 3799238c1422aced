#include "chaos/storm/mixed_run.h"

#include <fmt/format.h>

#include "base/assert_note.h"
#include "chaos/check/zone.h"
#include "chaos/load/load.h"
#include "chaos/run/judge.h"
#include "chaos/run/sim_store.h"
#include "chaos/storm/faults/misreader.h"
#include "chaos/storm/faults/mover.h"
#include "chaos/storm/faults/storm.h"
#include "chaos/storm/loads/backup_load.h"
#include "chaos/storm/loads/merge_load.h"
#include "chaos/storm/loads/redis_load.h"
#include "chaos/storm/run_end.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration mixed_calm_time = seconds(1);
constexpr Duration mixed_drain_time = seconds(4);
constexpr Duration backup_period = milliseconds(100);

sim::Cluster::Options draw_cluster(Rng& random, const RunOptions& options) {
  sim::Cluster::Options cluster;
  cluster.disk.make_store = options.make_store;
  cluster.cp.history.large_value_bytes_min = options.large_value_bytes_min();
  cluster.ap = {.compare_every = random.between(Duration(milliseconds(80)), Duration(milliseconds(400))),
                .purge_after = random.between(Duration(milliseconds(10)), Duration(milliseconds(600))),
                .repair_bytes_per_second = random.chance(0.3) ? 20'000 : limits::mebi,
                .scrub_every = seconds(3)};
  return cluster;
}

// The storm needs `bank` and `carts`. Clients of `carts` race for few keys, so its ledger has work.
Result<void> set_up(sim::Cluster& cluster, bool is_atomic, std::uint32_t partitions) {
  TRY(cluster.found());
  TRY(cluster.create_keyspace({.name = "bank", .mode = Mode::cp, .copies = 3}));
  TRY(cluster.create_keyspace(
      {.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = partitions, .atomic = is_atomic}));
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces) {
    TRY(cluster.create_keyspace(
        {.name = keyspace.name, .mode = Mode::ap, .copies = 3, .partitions = 1, .merge = keyspace.merge}));
  }
  return cluster.create_keyspace(RedisLoad::keyspace());
}

load::LoadOptions draw_carts(sim::Cluster& cluster, bool is_atomic, Duration length) {
  Rng& random = cluster.world().random();
  load::Clients carts;
  carts.keyspace = "carts";
  carts.mode = Mode::ap;
  carts.level = is_atomic || random.chance(0.6) ? Level::majority : Level::one;
  carts.timeout = milliseconds(800);
  carts.keys = 6;
  load::LoadOptions load;
  load.seed = random.next();
  load.nodes = cluster.ids();
  load.keyspaces = {carts};
  load.clients_per_node = 1;
  load.period = milliseconds(60);
  load.length = length;
  return load;
}

void judge_atomic(const check::History& history, std::vector<std::string>& failures) {
  const auto report = check::check_linearizable(history.operations, "carts");
  if (report.answer != check::Linearizable::no) return;
  failures.push_back(
      fmt::format("the keyspace carts is not linearizable, although it was created with --atomic: key {}: {}",
                  report.findings.front().key, report.findings.front().reason));
}

}  // namespace

RunResult run_mixed(const RunOptions& options) {
  RunResult result;
  result.seed = options.seed;
  const AssertNote note(fmt::format("mixed seed {}", options.seed));
  sim::World world(options.seed);
  world.set_narrator(options.narrator);
  sim::Cluster cluster(world, draw_cluster(world.random(), options));
  const bool is_atomic = world.random().chance(0.25);
  MergeLoad merges(cluster);
  BackupLoad backups(cluster, merges);
  // With many partitions, some moves are queued.
  auto ready = set_up(cluster, is_atomic, options.seed % 5 == 0 ? 12 : 2);
  if (ready) ready = backups.set_up();
  if (!ready) {
    result.failures.push_back("setting up: " + ready.error().detail);
    return result;
  }
  const Time start = world.now();
  const Time end = start + options.storm;
  load::Recorder recorder;
  run::SimStore store(cluster, {}, start);
  const auto carts =
      MUST(load::Load::create(draw_carts(cluster, is_atomic, options.storm + mixed_calm_time), recorder, store));
  Prober prober(world, recorder, store, start);
  RedisLoad redis(cluster);
  const auto node_down = [&](NodeId id) {
    store.node_down(id);
    merges.node_down(id);
    redis.node_down(id);
    backups.node_down(id);
  };
  std::vector<std::string> keyspaces = {"carts"};
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces) keyspaces.emplace_back(keyspace.name);
  // Longer pauses than in other runs, because a purge needs moments in which all members answer.
  Storm storm(cluster, prober, {.gap_max = seconds(world.random().chance(0.5) ? 1 : 3), .extra = Extra::mixed},
              node_down);
  Mover mover(cluster, keyspaces, node_down);
  storm.start(end);
  mover.start(end);
  // Not beside the loss of a disk, and not in `carts`, whose judge follows each version.
  Misreader misreader(cluster, options.seed, node_down);
  misreader.start({mover.may_harm() ? keyspaces.end() : keyspaces.begin() + 1, keyspaces.end()}, end);
  merges.start(end + mixed_calm_time);
  redis.start(end + mixed_calm_time);
  while (world.now() < end) {
    run::run_load(world, *carts, start, std::min(end, world.now() + backup_period));
    backups.act();
  }
  storm.calm();
  misreader.calm();
  run::run_load(world, *carts, start, end + mixed_calm_time);
  if (!cluster.wait([&] { return carts->open_count() + merges.open_count() == 0; }, mixed_drain_time))
    result.failures.push_back("operations got no response long after their deadline");
  await_rest(cluster, mover, &merges, keyspaces, result.failures);
  backups.judge(result.failures);
  redis.judge(result.failures);
  merges.judge(mover.harmed(), result.failures);
  run::judge_ap(cluster, "carts", recorder.history(), store, result.failures);
  if (is_atomic) judge_atomic(recorder.history(), result.failures);
  run::judge_steps(cluster, result.failures);

  result.operations = merges.done_count();
  result.faults = mover.counts();
  sum_up(world, storm, recorder.history(), result);
  return result;
}

}  // namespace rift::chaos::storm
