// A mixed run (`rift sim --with mixed`): years of an ap cluster in some seconds. Keyspaces of all
// merge policies are written and deleted from (merge_load.h) under the everyday storm, while
// partitions move and disks fail (mover.h). Owners compare, purge and scrub many times a second. At
// the end all copies must be equal, all tombstones gone, nothing lost silently, and nothing back
// from the dead.
#include <fmt/format.h>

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
#include "chaos/storm/scenario.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration mixed_calm_time = seconds(1);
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
std::vector<topology::KeyspaceSpec> mixed_keyspaces(bool is_atomic, std::uint32_t partitions) {
  std::vector<topology::KeyspaceSpec> all = {
      {.name = "bank", .mode = Mode::cp, .copies = 3},
      {.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = partitions, .atomic = is_atomic}};
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces)
    all.push_back({.name = keyspace.name, .mode = Mode::ap, .copies = 3, .partitions = 1, .merge = keyspace.merge});
  all.push_back(RedisLoad::keyspace());
  return all;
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

Result<void> play_mixed(Run& run) {
  const RunOptions& options = run.options;
  sim::World& world = run.world;
  sim::Cluster& cluster = run.make_cluster(draw_cluster(world.random(), options));
  const bool is_atomic = world.random().chance(0.25);
  MergeLoad merges(cluster);
  BackupLoad backups(cluster, merges);
  // With many partitions, some moves are queued.
  TRY(run.set_up(mixed_keyspaces(is_atomic, options.seed % 5 == 0 ? 12 : 2)));
  TRY(backups.set_up());
  const Time start = world.now();
  const Time end = start + options.storm;
  run::SimStore store(cluster, {}, start);
  const auto carts =
      MUST(load::Load::create(draw_carts(cluster, is_atomic, options.storm + mixed_calm_time), run.recorder, store));
  Prober prober(world, run.recorder, store, start);
  RedisLoad redis(cluster);
  std::vector<std::string> keyspaces = {"carts"};
  for (const MergeLoad::Keyspace& keyspace : MergeLoad::keyspaces) keyspaces.emplace_back(keyspace.name);
  // Longer pauses than in other runs, because a purge needs moments in which all members answer.
  Storm storm(cluster, prober, {.gap_max = seconds(world.random().chance(0.5) ? 1 : 3), .extra = Extra::mixed},
              run.on_down());
  Mover mover(cluster, keyspaces, run.on_down());
  // Not beside the loss of a disk, and not in `carts`, whose judge follows each version.
  Misreader misreader(cluster, options.seed,
                      {mover.may_harm() ? keyspaces.end() : keyspaces.begin() + 1, keyspaces.end()}, run.on_down());
  const auto run_until = [&](Time until) {
    while (until == end && world.now() < end) {
      run::run_load(world, *carts, start, std::min(end, world.now() + backup_period));
      backups.act();
    }
    run::run_load(world, *carts, start, until);
  };
  const auto judge = [&] {
    std::vector<std::string>& failures = run.result.failures;
    mover.await_rest(
        keyspaces, [&] { return merges.find_refusal(); }, failures);
    backups.judge(failures);
    redis.judge(failures);
    merges.judge(mover.harmed(), failures);
    run::judge_ap(cluster, "carts", run.recorder.history(), store, failures);
    if (is_atomic) judge_atomic(run.recorder.history(), failures);
    run::judge_steps(cluster, failures);
    run.result.operations = merges.done_count();
  };
  run.play({.actors = {actor_of(store), actor_of(*carts), actor_of(storm, end), actor_of(mover, end),
                       actor_of(misreader, end), actor_of(merges, end + mixed_calm_time),
                       actor_of(redis, end + mixed_calm_time), actor_of(backups)},
            .run_until = run_until,
            .calm = mixed_calm_time,
            .judge = judge});
  return {};
}

}  // namespace rift::chaos::storm
