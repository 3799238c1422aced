#include "chaos/run/sim_system.h"

#include <algorithm>

#include "chaos/experiment/end_state.h"
#include "chaos/experiment/resting_keys.h"
#include "chaos/load/workload.h"
#include "chaos/run/judge.h"
#include "chaos/run/losses.h"
#include "history/record.h"

namespace rift::chaos::run {
namespace {

constexpr Duration settle_limit = std::chrono::seconds(10);
constexpr Duration observe_every = std::chrono::milliseconds(20);
constexpr Duration restart_time = std::chrono::milliseconds(500);  // of a clean restart
constexpr Duration preferred_leaders_limit = std::chrono::seconds(60);

bool is_led_by_first_owners(sim::Cluster& cluster, const topology::KeyspaceSpec& spec) {
  if (spec.mode == Mode::ap) return true;
  std::map<PartitionId, NodeId> preferred;
  const topology::Keyspace keyspace = cluster.keyspace(spec.name).value();
  for (const topology::Partition& partition : keyspace.partitions) preferred[partition.id] = partition.owners.front();
  return std::ranges::all_of(cluster.ids(), [&](NodeId node) {
    return std::ranges::all_of(cluster.status(node).replicas, [&](const ReplicaStatus& replica) {
      return !preferred.contains(replica.partition) || replica.leader == preferred.at(replica.partition);
    });
  });
}

Result<void> await_preferred_leaders(sim::Cluster& cluster, const experiment::Experiment& experiment) {
  sim::World& world = cluster.world();
  const auto is_settled = [&](const auto& spec) { return is_led_by_first_owners(cluster, spec); };
  for (const Time deadline = world.now() + preferred_leaders_limit; world.now() < deadline;) {
    const bool are_settled = std::ranges::all_of(experiment.keyspaces, is_settled);
    world.run_until(world.now() + std::chrono::seconds(1));  // a new leader must also commit
    if (are_settled) return {};
  }
  return fail(Code::timeout, "the leaders did not move to their preferred nodes");
}

// The keys whose past an owner may have purged: those that were deleted, and those that it lacks.
// Nothing on its disk accounts for their writes any more, so only the history judges them.
std::set<std::string> purged_keys(sim::Cluster& cluster, const std::string& keyspace, const SimStore& store) {
  const auto map = cluster.keyspace(keyspace);
  bool has_purged = false;
  std::set<std::pair<NodeId, std::string>> held;
  for (const NodeId node : cluster.ids()) {
    for (const ReplicaStatus& replica : cluster.status(node).replicas)
      has_purged |= replica.name.starts_with(keyspace + "/") && replica[Counter::horizon_ms] > 0;
    for (const InspectedKey& key : cluster.inspect(node, keyspace).value_or(std::vector<InspectedKey>()))
      held.emplace(node, key.key);
  }
  std::set<std::string> keys;
  for (const Answered& answer : store.answers()) {
    if (!has_purged || answer.keyspace != keyspace) continue;
    const auto lacks = [&](NodeId owner) { return !held.contains({owner, answer.key}); };
    if (answer.kind == history::Kind::erase || std::ranges::any_of(topology::place(*map, answer.key).owners, lacks))
      keys.insert(answer.key);
  }
  return keys;
}

}  // namespace

SimSystem::SimSystem(std::uint64_t seed, sim::World::Narrator narrator) : world_(seed) {
  world_.set_narrator(std::move(narrator));
}
SimSystem::~SimSystem() = default;

std::string SimSystem::why_not(const experiment::Step& step) const {
  if (step.where.names(fault::Role::clients)) return "the simulator does not support faults on client links";
  if (step.where.names(fault::Role::service)) return "the simulator does not run services";
  return fault::why_not(fault::kind_of(step), fault::simulator);
}

Result<void> SimSystem::set_up(const experiment::Experiment& experiment) {
  if (experiment.protocol == experiment::Protocol::redis)
    return fail(Code::unsupported,
                "simulated nodes have no Redis port: run this experiment with --on processes, or remove 'protocol' "
                "from its file");
  sim::Cluster::Options shape;
  shape.nodes = experiment.founders();
  shape.network.geography = experiment.geography;
  // Prevents leadership transfers that the experiment does not ask for. With regions, the place of
  // a leader decides the latency, so it must return as on real nodes.
  if (experiment.geography.empty()) shape.cp.spread_after = std::chrono::hours(1);
  shape.wall_offset_max = std::chrono::duration_cast<std::chrono::milliseconds>(experiment.clocks_apart);
  // The lab keeps the disks of an hour in the memory of a page, and its files must run the same.
  if (!experiment.traffic.empty()) {
    shape.cp.compaction.entries_max = 2000;
    shape.cp.history.revisions_max = 200;
    shape.disk.keeps_tombstones = false;
    shape.cp.sleeps = false;  // the lab shows the election timers, which stand still during a sleep
  }
  shape.check_invariants = shape.disk.keeps_lineage = shape.disk.can_lose_power = is_checked_;
  cluster_ = std::make_unique<sim::Cluster>(world_, shape);
  links_ = std::make_unique<SimLinks>(*cluster_, active_);
  administrator_ = std::make_unique<sim::Administrator>(*cluster_, [this] { return active_.majority_side(members()); });
  keyspaces_ = experiment.keyspaces;
  for (const topology::KeyspaceSpec& spec : experiment.keyspaces)
    resting_[spec.name] = experiment::resting_keys(experiment, spec, Time(experiment.fault_ends()));
  TRY(cluster_->found());
  for (const topology::KeyspaceSpec& spec : keyspaces_) {
    TRY(cluster_->create_keyspace(spec));
    const auto has_leader = [&] { return spec.mode == Mode::ap || cluster_->leader_of(spec.name).has_value(); };
    if (!cluster_->wait(has_leader, settle_limit + experiment.failover_allowance()))
      return fail(Code::timeout, spec.name + " elected no leader");
  }
  if (!experiment.geography.empty()) TRY(await_preferred_leaders(*cluster_, experiment));
  store_ = std::make_unique<SimStore>(
      *cluster_,
      SimStore::Options{
          .retry = experiment.retries, .deduplicate = true, .tokens = experiment.tokens, .keeps_answers = is_checked_},
      world_.now());
  observer_ = std::make_unique<Observer>(world_, *cluster_, Observer::Options{.every = observe_every});
  return {};
}

void SimSystem::start_watching() {
  observer_->start();
  look();
}

void SimSystem::zero_clock() {
  zero_ = world_.now();
  store_->set_start(zero_);
}

void SimSystem::look() {
  experiment::Statuses statuses;
  for (const NodeId node : running()) statuses.emplace(node, cluster_->status(node));
  observe(statuses);
  world_.after(observe_every, [this] { look(); });
}

std::vector<NodeId> SimSystem::members() {
  if (const auto map = cluster_->catalog()) {
    members_ = cluster_->ids();
    std::erase_if(members_, [&](NodeId node) { return !map->members.contains(node); });
  }
  return members_;
}

std::vector<NodeId> SimSystem::running() {
  std::vector<NodeId> running = members();
  std::erase_if(running, [this](NodeId node) { return !cluster_->node(node).is_up() || active_.of(node).is_stopped; });
  return running;
}

void SimSystem::crash(NodeId node, sim::SimDisk::Crash kind) {
  if (!cluster_->node(node).is_up()) return;
  cluster_->node(node).crash(kind);
  store_->node_down(node);
}

void SimSystem::start_node(NodeId node) {
  MUST(cluster_->restart(node));
  clock_offsets_.erase(node);
  set_clock_and_disk(node);
}

void SimSystem::restart_cleanly(experiment::FaultId id, const fault::Nodes& nodes, std::size_t next) {
  if (next == nodes.size()) return;
  const NodeId node = nodes[next];
  if (std::ranges::count(running(), node) == 0) return restart_cleanly(id, nodes, next + 1);
  cluster_->node(node).executor().post([this, id, nodes, next, node] {
    cluster_->node(node).stop_cleanly([this, id, nodes, next, node] {
      ++counts_[id];
      store_->node_down(node);
      world_.after(restart_time, [this, id, nodes, next, node] {
        if (!cluster_->node(node).is_up() && !active_.of(node).is_stopped) start_node(node);
        restart_cleanly(id, nodes, next + 1);
      });
    });
  });
}

void SimSystem::set_clock_and_disk(NodeId node) {
  const fault::NodeCondition now = active_.of(node);
  sim::SimNode& simulated = cluster_->node(node);
  simulated.disk().press(now.is_disk_full ? env::Pressure::disk_full : env::Pressure::none);
  simulated.disk().stall(now.sync_delay);
  simulated.disk().lie(now.sync_lag);
  if (simulated.is_up() && clock_offsets_[node] != now.clock_offset)
    simulated.executor().step_wall(now.clock_offset - std::exchange(clock_offsets_[node], now.clock_offset));
}

void SimSystem::set_garble() {
  const fault::Garble now = active_.garble();
  cluster_->network().set_faults({.repeat = now.repeat, .reorder = now.reorder});
}

void SimSystem::change_members(const fault::ChangeMembers& change) {
  switch (change.move) {
    case fault::MemberMove::add: {
      cluster_->add_node(change.node);
      administrator_->add(change.node, [this, joined = ++joined_] {
        for (const topology::KeyspaceSpec& spec : keyspaces_)
          administrator_->set_copies(spec.name, spec.copies + joined, {});
      });
      return;
    }
    case fault::MemberMove::remove:
      administrator_->remove(change.node, {});
      return;
    case fault::MemberMove::replace:
      cluster_->node(change.node).wipe();
      store_->node_down(change.node);
      start_node(change.node);
      administrator_->replace(change.node, {});
      return;
    case fault::MemberMove::lead:
    case fault::MemberMove::shrink:  // see why_not()
      return;
  }
}

// Whether the cluster map has every change that was asked for, and the leaders have carried it out.
bool SimSystem::have_members_changed() {
  if (administrator_->open_count() > 0) return false;
  return std::all_of(keyspaces_.begin(), keyspaces_.end(), [this](const topology::KeyspaceSpec& spec) {
    const auto map = cluster_->keyspace(spec.name);
    if (spec.mode == Mode::ap) return map && !experiment::is_moving(*map);
    const auto leader = cluster_->leader_of(spec.name);
    if (!map || !leader) return false;
    std::vector<NodeId> wanted = topology::group_spec(*map, map->partitions.front()).voters;
    std::sort(wanted.begin(), wanted.end());
    for (const ReplicaStatus& replica : cluster_->status(*leader).replicas) {
      if (replica.partition != map->partitions.front().id) continue;
      std::vector<NodeId> voters = replica.voters;
      std::sort(voters.begin(), voters.end());
      return replica.settled && voters == wanted;
    }
    return false;
  });
}

Result<void> SimSystem::begin(experiment::FaultId id, const fault::Fault& fault) {
  active_.add(id, fault);
  links_->begin(id, fault);
  if (const auto* restart = std::get_if<fault::Restart>(&fault)) restart_cleanly(id, restart->nodes, 0);
  if (const auto* change = std::get_if<fault::ChangeMembers>(&fault)) return change_members(*change), Result<void>();
  if (std::holds_alternative<fault::Garble>(fault)) {
    counts_[id] = cluster_->network().repeated_or_reordered();
    set_garble();
  }
  for (const NodeId node : fault::nodes_of(fault)) {
    set_clock_and_disk(node);
    if (std::holds_alternative<fault::Kill>(fault)) crash(node, sim::SimDisk::Crash::kill);
    if (std::holds_alternative<fault::PowerLoss>(fault)) crash(node, sim::SimDisk::Crash::power_loss);
    if (std::holds_alternative<fault::Pause>(fault) && cluster_->node(node).is_up())
      cluster_->node(node).executor().suspend();
  }
  return {};
}

Result<experiment::Effect> SimSystem::end(experiment::FaultId id) {
  const fault::Fault fault = active_.remove(id);
  if (std::holds_alternative<fault::Garble>(fault)) {
    set_garble();
    const std::uint64_t count = cluster_->network().repeated_or_reordered() - counts_[id];
    return experiment::Effect{.proofs = {{.what = "duplicated or reordered messages", .count = count}}};
  }
  const fault::Nodes nodes = fault::nodes_of(fault);
  if (nodes.empty()) return links_->end(id, fault, running());
  if (std::holds_alternative<fault::Restart>(fault)) return experiment::effect_on_nodes(fault, counts_[id]);
  if (std::holds_alternative<fault::ChangeMembers>(fault))
    return experiment::effect_on_nodes(fault, have_members_changed() ? 1 : 0);
  for (const NodeId node : nodes) set_clock_and_disk(node);
  for (const NodeId node : fault::stopped_by(fault)) {
    if (active_.of(node).is_stopped) continue;
    cluster_->node(node).is_up() ? cluster_->node(node).executor().resume() : start_node(node);
  }
  return experiment::effect_on_nodes(fault, nodes.size());
}

Result<std::vector<InspectedKey>> SimSystem::dump_replicas(NodeId node, const std::string& keyspace) {
  auto copy = cluster_->inspect(node, keyspace);
  if (!copy) return fail(Code::unreachable, "the node has no replica of " + keyspace);
  return std::move(*copy);
}

Result<std::vector<ConcurrentLoss>> SimSystem::read_lost_write_log(NodeId node, const std::string& keyspace) {
  if (!cluster_->node(node).is_up()) return fail(Code::unreachable, "the node is down");
  return run::ledger_of(cluster_->node(node), keyspace);
}

void SimSystem::start_sampling() {
  for (const topology::KeyspaceSpec& spec : keyspaces_) {
    const auto map = cluster_->keyspace(spec.name);
    if (!map) continue;
    check::VersionSample taken{.at = now(), .versions = {}};
    std::map<NodeId, std::map<std::string, std::string>> copies;
    for (const NodeId node : cluster_->ids()) {
      for (const InspectedKey& key : cluster_->inspect(node, spec.name).value_or(std::vector<InspectedKey>())) {
        if (!load::is_resting(key.key) && std::ranges::count(resting_[spec.name], key.key) == 0) continue;
        copies[node][key.key] = history::version_text(key.version) + ' ' + std::to_string(key.value_hash);
        taken.versions[key.key];
      }
    }
    for (auto& [key, versions] : taken.versions) {
      for (const NodeId owner : topology::place(*map, key).owners) versions.push_back(copies[owner][key]);
    }
    samples_[spec.name].push_back(std::move(taken));
  }
  world_.after(check::sample_period, [this] { start_sampling(); });
}

std::vector<std::string> SimSystem::broken_invariants(const std::string& keyspace) {
  const auto spec =
      std::find_if(keyspaces_.begin(), keyspaces_.end(), [&](const auto& s) { return s.name == keyspace; });
  std::vector<std::string> broken;
  if (spec->mode == Mode::cp) {
    observer_->compare_logs();
    broken = observer_->broken();
  } else {
    // Merges discard no write, and a grace period promises nothing. The history judges both.
    if (spec->merge == topology::Merge::lww && !spec->grace) {
      const std::set<std::string> purged = purged_keys(*cluster_, keyspace, *store_);
      for (const SilentLoss& loss : find_silent_losses(*cluster_, keyspace, *store_)) {
        if (!purged.contains(loss.write.key)) broken.push_back(describe(loss));
      }
    }
    if (has_fallback(*cluster_, keyspace))
      broken.emplace_back("a node still has pending hints long after the network healed");
  }
  return broken;
}

}  // namespace rift::chaos::run
