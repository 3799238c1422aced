#include "chaos/storm/scenarios/transactions.h"

#include <algorithm>

#include <fmt/format.h>

#include "backup/cut.h"
#include "backup/filler.h"
#include "backup/torn.h"
#include "chaos/run/judge.h"
#include "chaos/run/observer.h"
#include "chaos/storm/faults/mixed_versions.h"
#include "chaos/storm/faults/storm.h"
#include "chaos/storm/loads/sim_backup_nodes.h"
#include "chaos/storm/loads/sim_watcher.h"
#include "chaos/storm/loads/txn_load.h"
#include "chaos/storm/scenario.h"

namespace rift::chaos::storm {
namespace {

using namespace std::chrono_literals;

enum class TxnVariant : std::uint8_t { regions, backups, wrong_clock_rates, upgrade };

sim::Cluster::Options draw_txn_cluster(Rng& random, const RunOptions& options, TxnVariant variant) {
  sim::Cluster::Options cluster;
  cluster.nodes = random.chance(0.5) ? 4 : 5;
  cluster.disk.make_store = options.make_store;
  cluster.cp.history.large_value_bytes_min = options.large_value_bytes_min();
  cluster.cp.history.yields_to_full_disk = false;  // the judge needs every event and tombstone
  cluster.shards = random.chance(0.3) ? 3 : 1;
  if (random.chance(0.7)) cluster.cp.compaction.entries_max = 20 + random.below(60);
  cluster.cp.compaction.patience = 1;
  cluster.cp.snapshot.chunk_records_max = 32 + random.below(200);
  cluster.cp.verify_every = 64;
  if (variant == TxnVariant::wrong_clock_rates) cluster.clock_rate_error_max = 0.5;
  // Only between regions does a new leader propose writes before it has applied its log.
  fault::Geography& geography = cluster.network.geography;
  for (std::uint32_t n = 1; variant == TxnVariant::regions && n <= cluster.nodes; ++n) {
    const std::string name = fmt::format("r{}", n);
    for (const fault::Region& other : geography.regions) geography.round_trips[{other.name, name}] = 16ms;
    geography.regions.push_back({.name = name, .nodes = {NodeId(n)}});
  }
  return cluster;
}

Result<void> during(std::string_view what, const Result<void>& result) {
  if (result) return {};
  return fail(result.error().code, fmt::format("{}: {}", what, result.error().detail));
}

class TxnRun {
 public:
  TxnRun(Run& run, sim::Cluster& cluster, MixedVersions& versions, TxnVariant variant)
      : run_(run), cluster_(cluster), versions_(versions), variant_(variant) {}

  Result<void> play() {
    observer_.start();
    TRY(during("opening the accounts", load_.open_accounts()));
    const Time end = world_.now() + run_.options.storm;
    watcher_.start();
    Actor storm = actor_of(storm_, end);
    storm.calm = {};  // on time, also during a backup
    Result<void> played;
    run_.play({.actors = {actor_of(store_), actor_of(load_, end + 500ms), actor_of(watcher_), actor_of(backup_nodes_),
                          actor_of(versions_), storm},
               .run_until = [&](Time until) { played = play_storm(until); },
               .judge = [&] { judge(played ? during("after the storm", come_to_rest()) : played); }});
    return {};
  }

 private:
  using Saved = std::vector<backup::Record>;

  void judge(const Result<void>& played) {
    result_.operations = load_.exchanges().size();
    run_.add_failures(observer_.broken());
    run_.add_failures(watcher_.failures());
    versions_.judge(result_.failures);
    if (!played) return result_.failures.push_back(played.error().detail);
    judge_transactions({.exchanges = load_.exchanges(),
                        .events = watcher_.events(),
                        .end = world_.now(),
                        .has_true_clock_rates = variant_ != TxnVariant::wrong_clock_rates},
                       result_);
    if (result_.marks["sim.txn_done"] == 0) result_.failures.emplace_back("no transaction across partitions was done");
  }

  Result<void> play_storm(Time end) {
    world_.at(end, [this] { storm_.calm(); });
    while (world_.now() < end + 500ms || !versions_.have_all(wire::Feature::two_phase)) {
      world_.run_for(world_.random().between(100ms, 700ms));
      TRY(upgrade_a_node());
      // A backup may fail during the storm.
      if (variant_ == TxnVariant::backups && world_.now() < end && back_up()) MARK(&world_.recorder(), "sim.backed_up");
    }
    return {};
  }

  Result<void> upgrade_a_node() {
    for (const auto& [id, node] : cluster_.nodes()) {
      if (!node->is_up() || node->protocol() == wire::protocol_newest) continue;
      for (const ReplicaStatus& replica : cluster_.status(id).replicas) {
        if (!has_feature(node->protocol(), wire::Feature::two_phase) && replica.counters.contains(Counter::intents))
          return fail(Code::invalid, "an earlier release has got an intent");
      }
      node->crash(sim::SimDisk::Crash::kill);
      run_.node_down(id);
      node->set_protocol(wire::protocol_newest);
      return cluster_.restart(id);
    }
    return {};
  }

  Result<void> come_to_rest() {
    // Ten seconds by the slowest clock.
    TRY(await_end_of_transactions(cluster_, variant_ == TxnVariant::wrong_clock_rates ? 20s : 10s));
    if (!cluster_.wait([this] { return load_.is_idle() && storm_.is_administered(); }, 30s))
      return fail(Code::timeout,
                  "requests are still open; the last refusal of an administrator: " + storm_.last_refusal());
    TRY(during("the last requests", load_.close()));
    TRY(await_end_of_transactions(cluster_));
    if (variant_ == TxnVariant::backups) TRY(during("backup and restore", restore()));
    for (const Time end = world_.now() + 20s; !run::has_converged(cluster_, "bank") || !has_watched_all();
         world_.run_for(200ms)) {
      if (world_.now() >= end)
        return fail(Code::timeout, "the watch or a replica stays behind: " + run::find_disagreement(cluster_, "bank"));
    }
    return {};
  }

  bool has_watched_all() {
    auto position = watcher_.position();
    const auto is_watched = [&](const InspectedKey& key) {
      return key.version.modify_revision <= position[key.partition];
    };
    return std::ranges::all_of(cluster_.ids(), [&](NodeId id) {
      return std::ranges::all_of(cluster_.inspect(id, "bank").value_or(std::vector<InspectedKey>()), is_watched);
    });
  }

  Result<Saved> read_and_audit(const std::string& name) {
    const topology::Keyspace& keyspace = *backup_nodes_.catalog()->find(name);
    const auto cut = TRY(backup::Cut::take(backup_nodes_, keyspace, 500ms));
    Saved saved;
    std::map<Bytes, Bytes> values;
    for (const topology::Partition& partition : keyspace.partitions) {
      const backup::LiveRecords live = TRY(cut->read(partition));
      while (auto record = TRY(live.records())) {
        values[record->item.key] = record->item.value;
        saved.push_back(std::move(*record));
      }
    }
    if (!has_right_total(values)) result_.failures.push_back(fmt::format("a backup of {} has a wrong total", name));
    return saved;
  }

  Result<void> back_up() {
    const NodeId first(1 + static_cast<std::uint32_t>(world_.random().below(4)));
    TRY(backup_nodes_.connect(first, world_.random().chance(0.3)));
    if (backup_nodes_.catalog()->find("bank") == nullptr) return fail(Code::unknown_keyspace, "bank");
    saved_ = TRY(read_and_audit("bank"));
    return {};
  }

  // Restores the last backup of the storm, if it had one. At rest, a backup must succeed.
  Result<void> restore() {
    TRY(backup_nodes_.connect(NodeId(1), false));
    const Saved at_rest = TRY(read_and_audit("bank"));
    const backup::TornReport report = backup::find_torn(backup_nodes_, *backup_nodes_.catalog()->find("bank"), 2s);
    if (!report.torn.empty() || report.whole == 0)
      return fail(Code::corruption,
                  fmt::format("{} transactions count as torn, {} as whole", report.torn.size(), report.whole));
    backup::Filler filler(backup_nodes_, *backup_nodes_.catalog()->find("restored"));
    for (const backup::Record& record : saved_.empty() ? at_rest : saved_) TRY(filler.add(record));
    TRY(filler.flush());
    TRY(read_and_audit("restored"));
    MARK(&world_.recorder(), "sim.restored");
    return {};
  }

  Run& run_;
  sim::Cluster& cluster_;
  MixedVersions& versions_;
  TxnVariant variant_;
  RunResult& result_ = run_.result;
  sim::World& world_ = cluster_.world();
  TxnLoad load_{cluster_};
  SimWatcher watcher_{world_, cluster_.nodes(), SinkId(800'000), {.keyspace = "bank", .from = Revision(1)}};
  SimBackupNodes backup_nodes_{cluster_};
  Saved saved_;
  load::Recorder probes_;
  run::SimStore store_{cluster_, {}, Time()};
  Prober prober_{world_, probes_, store_, Time()};
  Storm storm_{cluster_,
               prober_,
               {.gap_max = world_.random().between(700ms, 1800ms), .extra = Extra::transactions},
               run_.on_down()};
  run::Observer observer_{world_, cluster_, {.every = 20ms, .logs_every = 2s}};
};

}  // namespace

std::optional<std::vector<ReplicaStatus>> bank_leaders(sim::Cluster& cluster) {
  const auto bank = cluster.keyspace("bank");
  if (!bank) return std::nullopt;
  std::vector<ReplicaStatus> leaders(bank->partitions.size());
  for (const NodeId id : cluster.ids()) {
    for (const ReplicaStatus& replica : cluster.status(id).replicas) {
      for (std::size_t i = 0; i < leaders.size(); ++i) {
        if (replica.partition == bank->partitions[i].id && replica.leader == id && replica.term > leaders[i].term)
          leaders[i] = replica;
      }
    }
  }
  if (std::ranges::count(leaders, NodeId(), &ReplicaStatus::leader) > 0) return std::nullopt;
  return leaders;
}

Result<void> await_end_of_transactions(sim::Cluster& cluster, Duration limit) {
  sim::World& world = cluster.world();
  std::string why = "a partition has no leader";
  for (Time end = world.now() + 30s; world.now() <= end; world.run_for(200ms)) {
    const auto leaders = bank_leaders(cluster);
    if (!leaders) continue;
    end = std::min(end, world.now() + limit);
    const auto busy = std::ranges::find_if(*leaders, [](const ReplicaStatus& leader) {
      return leader[Counter::intents] + leader[Counter::txn_decisions] > 0 || leader.applied < leader.last;
    });
    if (busy == leaders->end()) return {};
    why = fmt::format("{} still has {} intents and {} decisions", busy->name, busy->counters[Counter::intents],
                      busy->counters[Counter::txn_decisions]);
  }
  return fail(Code::timeout, why);
}

Result<void> play_transactions(Run& run) {
  Rng& random = run.world.random();
  const auto variant = static_cast<TxnVariant>(run.options.seed % 4);
  sim::Cluster& cluster = run.make_cluster(draw_txn_cluster(random, run.options, variant));
  MixedVersions versions(
      cluster, random.fork(),
      variant == TxnVariant::upgrade ? first_protocol_with(wire::Feature::bulk) : wire::protocol_newest);
  std::vector<topology::KeyspaceSpec> keyspaces = {
      {.name = "bank", .mode = Mode::cp, .copies = 3, .partitions = random.chance(0.7) ? 3U : 4U}};
  if (variant == TxnVariant::backups)
    keyspaces.push_back({.name = "restored", .mode = Mode::cp, .copies = 1, .partitions = 2, .is_restoring = true});
  TRY(run.set_up(keyspaces));
  return TxnRun(run, cluster, versions, variant).play();
}

}  // namespace rift::chaos::storm
