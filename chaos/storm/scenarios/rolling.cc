// A rolling run tests the rule of health/quorum.h. Amid faults, an operator stops a node whenever
// the rule allows it, and starts it with a later protocol version. While the node is down, each of
// its partitions must serve a write and a read at MAJORITY. Once the faults have ended, the rule
// must allow every node to stop. `rift sim --with rolling` runs it.
#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "chaos/run/judge.h"
#include "chaos/storm/faults/lasting_faults.h"
#include "chaos/storm/faults/mixed_versions.h"
#include "chaos/storm/scenario.h"
#include "health/fresh_survey.h"
#include "health/quorum.h"

namespace rift::chaos::storm {
namespace {

using namespace std::chrono_literals;

constexpr Duration storm_time_per_round = 2s;  // of RunOptions::storm
constexpr int questions_per_round = 4;
constexpr Duration service_time = limits::request_budget_default;
constexpr Duration recovery_time = 90s;
constexpr Duration rolling_step = 100ms;
constexpr std::uint64_t operators_client = 900'000;

sim::Cluster::Options draw_rolling_cluster(Rng& random, const RunOptions& options) {
  sim::Cluster::Options cluster;
  cluster.nodes = random.chance(0.6) ? 3 : 5;
  cluster.disk.make_store = options.make_store;
  cluster.cp.history.large_value_bytes_min = options.large_value_bytes_min();
  cluster.tests_disks = true;
  cluster.ap.compare_every = 2s;
  if (random.chance(0.3)) cluster.cp.compaction.bytes_max = 256 * limits::kibi;  // for snapshots
  return cluster;
}

load::LoadOptions draw_rolling_load(sim::Cluster& cluster) {
  load::Clients bank;
  bank.keyspace = "bank";
  load::Clients carts;
  carts.keyspace = "carts";
  carts.mode = Mode::ap;
  carts.level = Level::majority;
  return {.seed = cluster.world().random().next(),
          .nodes = cluster.ids(),
          .keyspaces = {bank, carts},
          .clients_per_node = 1,
          .period = 200ms,
          .length = 1h};
}

std::string key_in(const topology::Keyspace& keyspace, PartitionId partition) {
  for (int i = 0;; ++i) {
    if (std::string key = fmt::format("probe{}", i); topology::place(keyspace, key).id == partition) return key;
  }
}

class RollingRun {
 public:
  RollingRun(Run& run, sim::Cluster& cluster, MixedVersions& versions)
      : run_(run), cluster_(cluster), versions_(versions) {}

  void play() {
    const auto play_rounds = [this](Time) {
      demand_recovery();
      for (Duration spent{}; spent < run_.options.storm && result_.passed(); spent += storm_time_per_round) {
        play_round();
        demand_recovery();
        if (spent == Duration()) try_new_features();
      }
    };
    run_.play({.actors = {actor_of(store_), actor_of(probes_), actor_of(versions_)},
               .run_until = play_rounds,
               .judge = [this] { judge(); }});
  }

 private:
  void play_round() {
    note(faults_.inject(/*is_healthy=*/true));
    if (world().random().chance(0.4)) note(faults_.inject(/*is_healthy=*/false));
    for (int i = 0; i < questions_per_round && result_.passed(); ++i) {
      if (const auto id = any_node_that_may_stop()) restart(*id);
    }
    faults_.heal();
  }

  void demand_recovery() {
    const Time end = world().now() + recovery_time;
    std::string why = why_unhealthy();
    for (; !why.empty() && world().now() < end; why = why_unhealthy()) run_for(1s);
    if (!why.empty()) result_.failures.push_back("long after the faults, a node still may not stop: " + why);
  }

  // Each must work if all nodes have it. MixedVersions objects to a map that some cannot read.
  void try_new_features() {
    const std::string name = fmt::format("sets{}", world().events());
    const auto created = cluster_.create_keyspace(
        {.name = name, .mode = Mode::ap, .copies = 3, .partitions = 1, .merge = topology::Merge::set});
    note(created ? "feature_allowed" : "feature_refused");
    if (!created && versions_.have_all(wire::Feature::merges))
      result_.failures.push_back("a merge policy was refused, although all nodes have them: " + created.error().detail);
    caller::Operation put = probe_of(LastingFaults::cp_keyspace, Verb::put, "long-lived");
    put.operands.ensure().ttl = 400 * 24h;
    if (unserved_of({put}).empty() != versions_.have_all(wire::Feature::bulk))
      result_.failures.emplace_back("a long TTL must be accepted if all nodes have bulk requests, and only then");
  }

  void judge() {
    const auto is_at_rest = [&] {
      return load_->open_count() == 0 && run::has_converged(cluster_, "bank") && run::has_converged(cluster_, "carts");
    };
    if (!cluster_.wait(is_at_rest, 15s)) result_.failures.emplace_back("the cluster has not converged");
    run::judge_cp(cluster_, "bank", run_.recorder.history(), store_.answers(), result_.failures);
    run::judge_ap(cluster_, "carts", run_.recorder.history(), store_, result_.failures);
    versions_.judge(result_.failures);
  }

  sim::World& world() { return cluster_.world(); }
  void run_for(Duration time) { run::run_load(world(), *load_, start_, world().now() + time); }
  void note(const std::string& what) {
    ++result_.faults[what];
    world().tell("rolling: " + what);
  }

  Result<StatusReply> report_of(NodeId id) {
    sim::SimNode& node = cluster_.node(id);
    if (!node.is_up()) return fail(Code::unreachable, "the node is down");
    StatusReply reply{.status = cluster_.status(id), .client_address = {}, .peer_address = {}};
    if (node.disk().pressure() == env::Pressure::disk_full) reply.status.disk = env::Space{.reserve_bytes = 1};
    for (ReplicaStatus& replica : reply.status.replicas) {
      if (node.protocol() == wire::protocol_newest) break;
      replica.counters.erase(Counter::lags);  // earlier releases measure no lag
      for (PeerProgress& peer : replica.peers) peer.lag.reset();
    }
    return reply;
  }

  health::Survey survey() {
    for (health::FreshSurvey fresh(world().now());; run_for(health::FreshSurvey::period)) {
      health::Reports reports;
      for (const NodeId id : cluster_.ids()) reports.emplace(id, report_of(id));
      health::Survey seen = health::make_survey(cluster_.catalog().value(), std::move(reports));
      if (fresh.accepts(seen, {.begun = world().now(), .ended = world().now()})) return seen;
    }
  }

  std::string why_unhealthy() {
    if (!faults_.is_administered()) return "an administrative operation is unfinished";
    const health::Survey seen = survey();
    for (const NodeId id : cluster_.ids()) {
      for (const auto& obstacles : {obstacles_to_stop(seen, id), obstacles_to_count(seen, id)}) {
        if (!obstacles.empty()) return obstacles.front().partition + ": " + obstacles.front().why;
      }
    }
    return {};
  }

  std::optional<NodeId> any_node_that_may_stop() {
    const health::Survey seen = survey();
    std::vector<NodeId> allowed;
    for (const NodeId id : cluster_.ids()) {
      if (!cluster_.node(id).is_up()) continue;
      const bool may_stop = obstacles_to_stop(seen, id).empty();
      ++result_.faults[may_stop ? "stop_allowed" : "stop_refused"];
      if (may_stop) allowed.push_back(id);
    }
    if (allowed.empty()) return std::nullopt;
    return allowed[world().random().below(allowed.size())];
  }

  void restart(NodeId id) {
    sim::SimNode& node = cluster_.node(id);
    note("stopped");
    if (world().random().chance(0.5)) {
      node.crash(sim::SimDisk::Crash::kill);
      run_.node_down(id);
    } else {
      node.executor().post([this, &node] { node.stop_cleanly([this, &node] { run_.node_down(node.id()); }); });
      while (node.is_up()) run_for(rolling_step);
    }
    for (const caller::Operation& probe : unserved_of(probes_for(id))) {
      result_.failures.push_back(fmt::format("the rule allowed {} to stop, but then no node served a {} in {}",
                                             to_string(id), name_of(probe.verb), probe.keyspace));
    }
    MUST(cluster_.restart(id));
  }

  static caller::Operation probe_of(const std::string& keyspace, Verb verb, const std::string& key) {
    load::Clients clients;
    clients.keyspace = keyspace;
    clients.level = Level::majority;
    clients.timeout = service_time;
    return load::request_of(clients, verb, key);
  }

  // A put into `bank` or `carts` would leave a value that is not in the history.
  std::vector<caller::Operation> probes_for(NodeId id) {
    std::vector<caller::Operation> probes;
    const topology::Catalog map = cluster_.catalog().value();
    for (const auto& [name, keyspace] : map.keyspaces) {
      const bool takes_puts = name == LastingFaults::cp_keyspace || name == LastingFaults::ap_keyspace;
      for (const topology::Partition& partition : keyspace.partitions) {
        if (!holds(partition.owners, id) || partition.id == topology::system_partition) continue;
        for (const Verb verb : {takes_puts ? Verb::put : Verb::del, Verb::get})
          probes.push_back(probe_of(name, verb, key_in(keyspace, partition.id)));
      }
    }
    return probes;
  }

  // Repeats each probe through all nodes. Returns those that none has served in time.
  std::vector<caller::Operation> unserved_of(const std::vector<caller::Operation>& probes) {
    const auto open = std::make_shared<std::map<std::size_t, caller::Operation>>();
    for (const caller::Operation& probe : probes) open->emplace(open->size(), probe);
    for (const Time end = world().now() + service_time; !open->empty() && world().now() < end; run_for(500ms)) {
      for (const auto& [number, probe] : std::map(*open)) {
        for (const NodeId id : cluster_.ids()) {
          caller::Operation request = probe;
          request.deadline = end - world().now();
          probes_.submit({.client = operators_client, .node = id, .request = request},
                         [open, served = number](const Response& response, Time) {
                           if (response.outcome == Outcome::done && !response.receipt.degraded) open->erase(served);
                         });
        }
      }
    }
    std::vector<caller::Operation> unserved;
    for (const auto& [number, probe] : *open) unserved.push_back(probe);
    return unserved;
  }

  Run& run_;
  sim::Cluster& cluster_;
  MixedVersions& versions_;
  RunResult& result_ = run_.result;
  const Time start_ = world().now();
  run::SimStore store_{cluster_, {}, start_};
  run::SimStore probes_{cluster_, {.retry = false, .deduplicate = false, .keeps_answers = false}, start_};
  std::unique_ptr<load::Load> load_ = load::Load::create(draw_rolling_load(cluster_), run_.recorder, store_).value();
  LastingFaults faults_{cluster_, probes_, {.down = run_.on_down(), .run = [this](Duration time) { run_for(time); }}};
};

}  // namespace

Result<void> play_rolling(Run& run) {
  sim::Cluster& cluster = run.make_cluster(draw_rolling_cluster(run.world.random(), run.options));
  MixedVersions versions(cluster, run.world.random().fork(),
                         run.options.seed % 2 == 1 ? wire::protocol_oldest : wire::protocol_newest);
  TRY(run.set_up({{.name = "bank", .mode = Mode::cp, .copies = 3},
                  {.name = "carts", .mode = Mode::ap, .copies = 3, .partitions = 2},
                  {.name = LastingFaults::cp_keyspace, .mode = Mode::cp, .copies = 3},
                  {.name = LastingFaults::ap_keyspace, .mode = Mode::ap, .copies = 3, .partitions = 1}}));
  RollingRun(run, cluster, versions).play();
  return {};
}

}  // namespace rift::chaos::storm
