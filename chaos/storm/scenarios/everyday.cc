// The everyday scenario: cp and ap keyspaces under load and a storm of random faults (storm.h),
// then a calm. Some seeds add an extra (extras.h).
#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "chaos/load/load.h"
#include "chaos/run/judge.h"
#include "chaos/run/observer.h"
#include "chaos/run/sim_store.h"
#include "chaos/sim/cluster.h"
#include "chaos/storm/faults/misreader.h"
#include "chaos/storm/faults/mixed_versions.h"
#include "chaos/storm/faults/storm.h"
#include "chaos/storm/loads/lease_load.h"
#include "chaos/storm/loads/lives.h"
#include "chaos/storm/loads/object_load.h"
#include "chaos/storm/loads/sim_watcher.h"
#include "chaos/storm/loads/trials.h"
#include "chaos/storm/scenario.h"

namespace rift::chaos::storm {
namespace {

constexpr Duration calm_time = std::chrono::seconds(2);  // no faults; the storm's last timers fire
constexpr Duration progress_time = std::chrono::seconds(5);
constexpr Duration progress_grace = std::chrono::seconds(1);
constexpr Duration progress_pause = std::chrono::milliseconds(50);
constexpr Duration reconcile_time = std::chrono::seconds(20);
constexpr Duration converge_time = std::chrono::seconds(15);
constexpr std::uint64_t watcher_count = 2;
constexpr std::uint64_t first_watcher_sink = 800'000;  // no client uses these

struct Shape {
  sim::Cluster::Options cluster;
  std::uint32_t cp_copies = 3;
  std::uint32_t ap_copies = 3;
  std::uint32_t things_partitions = 3;
  std::uint32_t ap_partitions = 4;
  load::LoadOptions load;
  run::SimStore::Options store;  // how the clients of the load retry and use tokens
};

Shape draw_shape(sim::World& world, const RunOptions& options, std::optional<Extra> extra) {
  Rng& random = world.random();
  Shape shape;
  const bool is_large = extra && needs_five_nodes(*extra);
  shape.cluster.nodes = random.chance(0.5) && !is_large ? 3 : 5;
  shape.cp_copies = shape.cluster.nodes;
  if (options.nodes > 0) {
    shape.cluster.nodes = options.nodes;
    shape.cluster.check_invariants = options.seed % 8 == 0;  // small clusters pay for that
    shape.cp_copies = 5;
    shape.things_partitions = std::max(3U, options.nodes / 8);
    shape.ap_partitions = std::max(4U, options.nodes / 3);  // so that most nodes own one
  }
  shape.cluster.disk.make_store = options.make_store;
  shape.cluster.cp.history.large_value_bytes_min = options.large_value_bytes_min();
  shape.cluster.shards = options.seed % 2 == 0 ? 3 : 1;
  // Comparisons would mend what a mistake in hints or resyncs has left. Mixed runs have them.
  shape.cluster.ap = {.compare_every = {}, .scrub_every = {}};
  // Small limits, so that logs are compacted and snapshots are sent within seconds.
  shape.cluster.cp.compaction.entries_max = random.between(std::uint64_t{20}, std::uint64_t{120});
  // Sometimes logs are never compacted and travel in many small messages, so that a replica is
  // observed while it is still replaying the log.
  if (random.chance(0.3)) shape.cluster.cp.compaction.entries_max = 100'000;
  if (random.chance(0.5)) shape.cluster.cp.append_bytes_max = random.between(std::uint64_t{1}, std::uint64_t{2000});
  shape.cluster.cp.compaction.patience = 1;  // compacts although a follower lags
  shape.cluster.cp.snapshot.chunk_records_max = random.between(std::uint64_t{4}, std::uint64_t{64});
  // A few chunks, as most records are far smaller than 256 bytes. So the receiver syncs several
  // times in a transfer, and the sender waits for it.
  shape.cluster.cp.snapshot.unsynced_bytes_max = 256 * shape.cluster.cp.snapshot.chunk_records_max;
  // Small pages, so that a watch from the first revision lags behind for a while.
  if (random.chance(0.5)) {
    shape.cluster.cp.watch = {.page_bytes = random.between(std::uint64_t{1}, std::uint64_t{2000}),
                              .pages_per_round = random.between(std::uint64_t{1}, std::uint64_t{4})};
  }
  // Short history, so that an interrupted watch may find its next revision compacted.
  if (random.chance(0.3))
    shape.cluster.cp.history.revisions_max = random.between(std::uint64_t{16}, std::uint64_t{256});
  shape.cluster.cp.verify_every = 64;
  shape.cluster.cp.spread_after = random.between(Duration(std::chrono::seconds(2)), Duration(std::chrono::seconds(10)));
  shape.ap_copies = random.chance(0.5) || is_large ? 3 : shape.cp_copies;
  shape.store.retry = random.chance(0.7);
  shape.store.deduplicate = shape.store.retry || random.chance(0.5);
  shape.load.seed = random.next();
  for (std::uint32_t n = 1; n <= shape.cluster.nodes; ++n) shape.load.nodes.push_back(NodeId(n));
  load::Clients bank;
  bank.keyspace = "bank";
  bank.cas_share = 0.3;
  load::Clients carts;
  carts.keyspace = "carts";
  carts.mode = Mode::ap;
  carts.level = random.chance(0.5) ? Level::one : Level::majority;
  // With level ANY, a node that reaches no owner stores the write as a fallback replica.
  if (random.chance(0.3)) {
    carts.read_level = carts.level;
    carts.level = Level::any;
  }
  shape.load.keyspaces = {bank, carts};
  shape.load.clients_per_node = static_cast<std::uint32_t>(random.between(std::uint64_t{1}, std::uint64_t{2}));
  shape.load.period = random.between(Duration(std::chrono::milliseconds(20)), Duration(std::chrono::milliseconds(100)));
  shape.load.period *= shape.cluster.nodes / shape.cp_copies;  // more clients, but no more requests
  const Duration timeout =
      random.between(Duration(std::chrono::milliseconds(200)), Duration(std::chrono::milliseconds(1500)));
  shape.load.length = options.storm + calm_time;
  const auto keys = static_cast<std::uint32_t>(random.between(std::uint64_t{4}, std::uint64_t{26}));
  for (load::Clients& clients : shape.load.keyspaces) clients.timeout = timeout, clients.keys = keys;
  shape.store.tokens = random.chance(0.5);
  if (shape.store.tokens && random.chance(0.5)) {  // all clients roam
    shape.load.roaming_clients = shape.load.clients_per_node * shape.cluster.nodes;
    shape.load.clients_per_node = 0;
  }
  return shape;
}

// The load uses `bank` and `carts`, and ObjectLoad keeps counters, lists and locks in `things`. The
// storm and others have these names as defaults of their options.
std::vector<topology::KeyspaceSpec> everyday_keyspaces(const Shape& shape) {
  return {{.name = "bank", .mode = Mode::cp, .copies = shape.cp_copies},
          {.name = "things", .mode = Mode::cp, .copies = shape.cp_copies, .partitions = shape.things_partitions},
          {.name = "carts", .mode = Mode::ap, .copies = shape.ap_copies, .partitions = shape.ap_partitions}};
}

// The loads and trials of the seed's extra, beside the storm.
struct Extras {
  Extras(sim::Cluster& cluster, std::optional<Extra> drawn, std::function<void(NodeId)> down)
      : extra(drawn), recreated(cluster, {}), leases(cluster, "things"), trials(cluster, std::move(down)) {}
  bool is(Extra wanted) const { return extra == wanted; }

  std::optional<Extra> extra;
  RecreatedKeyspaceLoad recreated;
  LeaseLoad leases;
  Trials trials;
};

std::vector<NodeId> members_of(sim::Cluster& cluster) {
  std::vector<NodeId> members;
  if (const auto map = cluster.catalog()) {
    for (const auto& [id, member] : map->members) members.push_back(id);
  }
  return members;
}

// Returns why a cp keyspace differs from the cluster map, or an empty text. Each owner must have a
// replica that knows exactly the voters which the map demands.
std::string map_mismatch(sim::Cluster& cluster, const std::string& name) {
  const auto keyspace = cluster.keyspace(name);
  if (!keyspace) return "no running node has the cluster map";
  for (const topology::Partition& partition : keyspace->partitions) {
    auto wanted = topology::group_spec(*keyspace, partition).voters;
    std::sort(wanted.begin(), wanted.end());
    for (const NodeId owner : partition.owners) {
      const auto replicas = cluster.status(owner).replicas;
      const auto replica = std::find_if(replicas.begin(), replicas.end(),
                                        [&](const ReplicaStatus& held) { return held.partition == partition.id; });
      if (replica == replicas.end())
        return fmt::format("{} has no replica of {}", to_string(owner), partition.id.value());
      auto voters = replica->voters;
      std::sort(voters.begin(), voters.end());
      if (replica->settled && voters == wanted) continue;
      return fmt::format("{} has the voters {} for partition {}, {}; the cluster map specifies {}", to_string(owner),
                         names_of(voters), partition.id.value(), replica->settled ? "settled" : "changing",
                         names_of(wanted));
    }
  }
  return {};
}

// All administrative requests must be complete, and every cp group must match the cluster map.
void demand_reconciled(sim::Cluster& cluster, const Storm& storm, std::vector<std::string>& failures) {
  if (!cluster.wait([&] { return storm.is_administered(); }, reconcile_time)) {
    failures.push_back("an administrative operation is still unfinished long after the network healed: " +
                       storm.last_refusal());
    return;
  }
  const auto map = cluster.catalog();
  if (!map) return;  // demand_convergence() reports it
  for (const auto& [name, keyspace] : map->keyspaces) {
    if (keyspace.mode != Mode::cp) continue;
    // map_mismatch() reads the map each time, because it still changes: a replaced disk joins again
    // once its group has removed the old one.
    if (cluster.wait([&, &name = name] { return map_mismatch(cluster, name).empty(); }, reconcile_time)) continue;
    failures.push_back(fmt::format("{}: the replicas do not match the cluster map long after the network healed: {}",
                                   name, map_mismatch(cluster, name)));
  }
}

// Repeats `ask` until it is done, because the leadership may move at any time. Returns an empty
// text, or the last refusal when the time is over.
std::string retry_until_done(sim::Cluster& cluster, run::SimStore& store, load::Ask ask) {
  std::string last = "no answer";
  const Time end = cluster.world().now() + progress_time;
  while (cluster.world().now() < end) {
    auto answer = std::make_shared<std::optional<Response>>();
    ask.request.deadline = end - cluster.world().now();
    store.submit(ask, [answer](const Response& got, Time) { *answer = got; });
    if (!cluster.wait([&] { return answer->has_value(); }, ask.request.deadline + progress_grace)) return last;
    if ((**answer).outcome == Outcome::done) return {};
    last = fmt::format("{} {}", to_string((**answer).code), (**answer).why);
    cluster.world().run_for(progress_pause);
  }
  return last;
}

// After the storm the healed cluster must make progress through every node.
void demand_progress(sim::Cluster& cluster, run::SimStore& store, bool is_clock_off,
                     std::vector<std::string>& failures) {
  std::uint64_t client = 900'000;
  const auto demand = [&](const std::string& keyspace, NodeId id, Verb verb) {
    load::Clients clients;
    clients.keyspace = keyspace;
    const load::Ask ask{.client = ++client, .node = id, .request = load::request_of(clients, verb, "progress")};
    const std::string why = retry_until_done(cluster, store, ask);
    if (why.empty()) return;
    // The clock of this node jumped ahead while it was cut off, and its stamps are still ahead.
    if (is_clock_off && why.starts_with(to_string(Code::clock_skewed))) return;
    failures.push_back(fmt::format("{}: {}s through {} still fail after the network healed: {}", keyspace,
                                   verb == Verb::get ? "read" : "delete", to_string(id), why));
  };
  for (const NodeId id : members_of(cluster)) {
    demand("bank", id, Verb::get);
    demand("carts", id, Verb::get);
    // A delete is stamped and merged like any write. A put would leave a value that is not in the
    // history, and judge_ap() would report it.
    demand("carts", id, Verb::del);
  }
}

void demand_convergence(sim::Cluster& cluster, const std::string& keyspace, std::vector<std::string>& failures) {
  if (cluster.wait([&] { return run::has_converged(cluster, keyspace); }, converge_time)) return;
  failures.push_back(fmt::format("{} has not converged after the network healed: {}", keyspace,
                                 run::find_disagreement(cluster, keyspace)));
}

// Whether every watch has delivered all acknowledged writes.
bool have_caught_up(const std::vector<std::unique_ptr<SimWatcher>>& watching, const topology::Keyspace& keyspace,
                    const std::vector<run::Answered>& answers) {
  std::map<PartitionId, Revision> heads;
  for (const run::Answered& answer : answers) {
    if (answer.keyspace != keyspace.name || !answer.is_write()) continue;
    Revision& head = heads[topology::place(keyspace, answer.key).id];
    head = std::max(head, answer.version.modify_revision);
  }
  return std::all_of(watching.begin(), watching.end(), [&](const auto& watcher) {
    if (watcher->ended()) return true;
    const auto position = watcher->position();
    return std::all_of(heads.begin(), heads.end(), [&](const auto& head) {
      const auto at = position.find(head.first);
      return at != position.end() && at->second >= head.second;
    });
  });
}

void demand_watched(sim::Cluster& cluster, const std::vector<std::unique_ptr<SimWatcher>>& watching,
                    const std::vector<run::Answered>& answers, std::vector<std::string>& failures) {
  const auto bank = cluster.keyspace("bank");
  if (!bank || !cluster.wait([&] { return have_caught_up(watching, *bank, answers); }, converge_time)) {
    failures.push_back(
        "long after the network healed, a watcher of the keyspace bank has still not received all acknowledged writes");
  }
  for (const auto& watcher : watching) watcher->stop();
  if (bank) judge_watchers(watching, *bank, answers, failures);
}

}  // namespace

Result<void> play_everyday(Run& run) {
  const RunOptions& options = run.options;
  sim::World& world = run.world;
  const std::optional<Extra> extra = options.extra ? options.extra : draw_extra(options.seed);
  if (extra) world.tell(fmt::format("storm with {}", to_string(*extra)));
  const Shape shape = draw_shape(world, options, extra);
  sim::Cluster& cluster = run.make_cluster(shape.cluster);
  // The storm moves partitions, which nodes of still older versions refuse.
  const bool is_upgrading = !extra && options.seed % 4 == 1;
  MixedVersions versions(cluster, Rng(options.seed),
                         is_upgrading ? first_protocol_with(wire::Feature::merges) : wire::protocol_newest);
  ObjectLoad objects(cluster, {});
  TRY(run.set_up(everyday_keyspaces(shape)));
  if (extra == Extra::rebirths) {
    TRY(cluster.create_keyspace(
        {.name = "reborn", .mode = world.random().chance(0.7) ? Mode::cp : Mode::ap, .copies = 3, .partitions = 1}));
  }
  TRY(objects.open());
  const Time start = world.now();
  const Time end = start + options.storm;
  run::SimStore store(cluster, shape.store, start);
  const auto load = MUST(load::Load::create(shape.load, run.recorder, store));
  std::vector<Actor> actors = {actor_of(store), actor_of(*load), actor_of(versions)};
  Prober prober(world, run.recorder, store, start);  // for single requests of the storm
  std::vector<std::unique_ptr<SimWatcher>> watching;
  for (std::uint64_t i = 0; i < watcher_count; ++i) {
    watching.push_back(std::make_unique<SimWatcher>(world, cluster.nodes(), SinkId(first_watcher_sink + i),
                                                    caller::WatchRange{.keyspace = "bank", .from = Revision(1)}));
    watching.back()->start();
    actors.push_back(actor_of(*watching.back()));
  }
  Extras extras(cluster, extra, run.on_down());
  Storm storm(cluster, prober,
              {.extra = extra, .loses_configurations = !extra && options.seed % 4 == 2, .cp_copies = shape.cp_copies},
              run.on_down());
  run::Observer observer(world, cluster, {});
  observer.start();
  // A group that has given up is spared the rest of the storm, so only some seeds have that.
  const bool rejects_records = !extra && options.seed % 4 == 3;
  Misreader misreader(cluster, options.seed,
                      rejects_records ? std::vector<std::string>{"bank"} : std::vector<std::string>(), run.on_down());
  actors.insert(actors.end(), {actor_of(storm, end), actor_of(misreader, end), actor_of(objects, end + calm_time)});
  if (extras.is(Extra::rebirths)) actors.push_back(actor_of(extras.recreated, end + calm_time));
  // Nobody judges the answers to this load, so it need not go on in the calm.
  if (extras.is(Extra::expiries)) actors.push_back(actor_of(extras.leases, end));

  const auto judge = [&] {
    std::vector<std::string>& failures = run.result.failures;
    demand_reconciled(cluster, storm, failures);
    if (extras.is(Extra::slow_syncs)) extras.trials.slow_syncs("bank", failures);
    if (extras.is(Extra::open_questions)) extras.trials.forgotten_outcome("things", failures);
    demand_progress(cluster, store, extras.is(Extra::far_clocks), failures);
    for (const std::string keyspace : {"bank", "things", "carts"}) demand_convergence(cluster, keyspace, failures);
    demand_watched(cluster, watching, store.answers(), failures);
    if (extras.is(Extra::rebirths)) {
      // A drop whose answer was lost may have taken effect late. Then the keyspace is gone.
      if (cluster.keyspace("reborn")) demand_convergence(cluster, "reborn", failures);
      extras.recreated.judge(failures);
    }
    if (extras.is(Extra::expiries)) extras.leases.judge(failures);
    objects.judge(failures);
    versions.judge(failures);
    observer.compare_logs();
    run.add_failures(observer.broken());
    run::judge_cp(cluster, "bank", run.recorder.history(), store.answers(), failures);
    run::judge_ap(cluster, "carts", run.recorder.history(), store, failures);
    run::judge_steps(cluster, failures);
    if (shape.store.tokens) run::judge_sessions("carts", run.recorder.history(), failures);
    // Last, because its writes are not in the history.
    if (extras.is(Extra::far_clocks)) extras.trials.short_lived_writes("carts", failures);
    run.result.operations = objects.done_count();
    run.result.acknowledged_writes =
        static_cast<std::uint64_t>(std::ranges::count_if(store.answers(), &run::Answered::is_write));
  };
  run.play({.actors = actors,
            .run_until = [&](Time until) { run::run_load(world, *load, start, until); },
            .calm = calm_time,
            .judge = judge});
  return {};
}

}  // namespace rift::chaos::storm
