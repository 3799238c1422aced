#include "chaos/run/sim_stage.h"

#include <algorithm>

#include "base/overloaded.h"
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

// The keys whose past an owner may have purged: those that were deleted, and those that it lacks.
// Nothing on its disk accounts for their writes any more, so only the history judges them.
std::set<std::string> purged_keys(sim::Cluster& cluster, const std::string& keyspace, const SimStore& store) {
  const auto map = cluster.keyspace(keyspace);
  bool has_purged = false;
  std::set<std::pair<NodeId, std::string>> held;
  for (const NodeId node : cluster.ids()) {
    for (ReplicaStatus& replica : cluster.status(node).replicas)
      has_purged |= replica.name.starts_with(keyspace + "/") && replica.counters["horizon_ms"] > 0;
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

SimStage::SimStage(std::uint64_t seed, sim::World::Narrator narrator) : world_(seed) {
  world_.set_narrator(std::move(narrator));
}
SimStage::~SimStage() = default;

std::string SimStage::why_not(const experiment::Step& step) const {
  const bool is_failing = step.action == experiment::Action::disk && step.trouble == fault::DiskTrouble::failing_sync;
  if (is_failing) return "the simulator does not support failing disk syncs";
  const auto has_clients = [](const auto& group) {
    return std::any_of(group.begin(), group.end(), [](const auto& one) { return one.role == fault::Role::clients; });
  };
  if (std::any_of(step.where.groups.begin(), step.where.groups.end(), has_clients))
    return "the simulator does not support faults on client links";
  if (step.action == experiment::Action::reset)
    return "the simulator resets connections only when a network partition heals";
  return {};
}

Result<void> SimStage::set_up(const experiment::Experiment& experiment) {
  if (experiment.protocol == experiment::Protocol::redis)
    return fail(Code::unsupported,
                "simulated nodes have no Redis port: run this experiment with --on processes, or remove 'protocol' "
                "from its file");
  sim::Cluster::Options shape;
  shape.nodes = experiment.founders();
  // Prevents leadership transfers that the experiment does not ask for.
  shape.cp.spread_after = std::chrono::hours(1);
  shape.wall_offset_max = std::chrono::duration_cast<std::chrono::milliseconds>(experiment.clocks_apart);
  // The lab keeps the disks of an hour in the memory of a page, and its files must run the same.
  if (!experiment.traffic.empty()) {
    shape.cp.compaction.entries_max = 2000;
    shape.cp.history.revisions_max = 200;
    shape.disk.keeps_tombstones = false;
  }
  shape.check_invariants = shape.disk.keeps_lineage = shape.disk.can_lose_power = is_checked_;
  cluster_ = std::make_unique<sim::Cluster>(world_, shape);
  links_ = std::make_unique<SimLinks>(*cluster_);
  administrator_ = std::make_unique<sim::Administrator>(*cluster_, [this] {
    auto able = members();
    std::erase_if(able, [this](NodeId node) { return !is_with_majority(node); });
    return able;
  });
  keyspaces_ = experiment.keyspaces;
  for (const topology::KeyspaceSpec& spec : experiment.keyspaces)
    resting_[spec.name] = experiment::resting_keys(experiment, spec, Time(experiment.fault_ends()));
  TRY(cluster_->found());
  for (const topology::KeyspaceSpec& spec : keyspaces_) {
    TRY(cluster_->create_keyspace(spec));
    const auto has_leader = [&] { return spec.mode == Mode::ap || cluster_->leader_of(spec.name).has_value(); };
    if (!cluster_->wait(has_leader, settle_limit)) return fail(Code::timeout, spec.name + " elected no leader");
  }
  store_ = std::make_unique<SimStore>(
      *cluster_,
      SimStore::Options{
          .retry = experiment.retries, .deduplicate = true, .tokens = experiment.tokens, .keeps_answers = is_checked_},
      world_.now());
  observer_ = std::make_unique<Observer>(world_, *cluster_, Observer::Options{.every = observe_every});
  return {};
}

void SimStage::start(std::function<void(Time, const experiment::Statuses&)> watch) {
  watch_ = std::move(watch);
  observer_->start();
  look();
}

void SimStage::zero_clock() {
  zero_ = world_.now();
  store_->set_start(zero_);
}

void SimStage::look() {
  experiment::Statuses statuses;
  for (const NodeId node : running()) statuses.emplace(node, cluster_->status(node));
  watch_(now(), statuses);
  world_.after(observe_every, [this] { look(); });
}

std::vector<NodeId> SimStage::members() {
  if (const auto map = cluster_->catalog()) {
    members_ = cluster_->ids();
    std::erase_if(members_, [&](NodeId node) { return !map->members.contains(node); });
  }
  return members_;
}

std::vector<NodeId> SimStage::running() {
  std::vector<NodeId> running = members();
  std::erase_if(running, [this](NodeId node) { return !cluster_->node(node).is_up() || paused_.contains(node); });
  return running;
}

bool SimStage::is_with_majority(NodeId node) {
  const auto all = members();
  const auto reached = std::count_if(all.begin(), all.end(),
                                     [&](NodeId other) { return other == node || links_->are_connected(node, other); });
  return static_cast<std::size_t>(reached) * 2 > all.size();
}

void SimStage::crash(NodeId node, sim::SimDisk::Crash kind) {
  if (!cluster_->node(node).is_up()) return;
  cluster_->node(node).crash(kind);
  store_->node_down(node);
}

void SimStage::restart_cleanly(Begun& begun, const fault::Nodes& nodes, std::size_t next) {
  if (next == nodes.size()) return;
  const NodeId node = nodes[next];
  if (!cluster_->node(node).is_up()) return restart_cleanly(begun, nodes, next + 1);
  cluster_->node(node).executor().post([this, &begun, nodes, next, node] {
    cluster_->node(node).stop_cleanly([this, &begun, nodes, next, node] {
      ++begun.done;
      store_->node_down(node);
      world_.after(restart_time, [this, &begun, nodes, next, node] {
        MUST(cluster_->restart(node));
        restart_cleanly(begun, nodes, next + 1);
      });
    });
  });
}

void SimStage::trouble_disk(const fault::Disk& disk, bool begins) {
  for (const NodeId node : disk.nodes) {
    sim::SimDisk& of_node = cluster_->node(node).disk();
    switch (disk.trouble) {
      case fault::DiskTrouble::full:
        of_node.press(begins ? env::Pressure::disk_full : env::Pressure::none);
        break;
      case fault::DiskTrouble::slow:
        of_node.stall(begins ? disk.by : Duration());
        break;
      case fault::DiskTrouble::lazy_sync:
        of_node.lie(begins ? disk.by : Duration());
        break;
      case fault::DiskTrouble::failing_sync:
        break;
    }
  }
}

void SimStage::change_members(const fault::ChangeMembers& change) {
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
      MUST(cluster_->restart(change.node));
      administrator_->replace(change.node, {});
      return;
  }
}

// Whether the cluster map has every change that was asked for, and the leaders have carried it out.
bool SimStage::have_members_changed() {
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

Result<void> SimStage::begin(experiment::FaultId id, const fault::Fault& fault) {
  faults_.emplace(id, Begun{.fault = fault});
  strike(id);
  return {};
}

void SimStage::strike(experiment::FaultId id) {
  Begun& begun = faults_.at(id);
  const auto each = [&](const fault::Nodes& nodes, auto act) {
    for (const NodeId node : nodes) act(node), ++begun.done;
  };
  std::visit(
      overloaded{
          [&](const fault::Cut& f) { links_->cut(id, f.links()); },
          [&](const fault::Delay& f) { links_->shape(id, f.links, {.delay = f.delay, .jitter = f.jitter}); },
          [&](const fault::Loss& f) { links_->shape(id, f.links, {.packet_loss = f.share}); },
          [&](const fault::Limit& f) { links_->shape(id, f.links, {.bytes_per_second = f.bytes_per_second}); },
          [&](const fault::Garble& f) {
            begun.before = cluster_->network().repeated_or_reordered();
            cluster_->network().set_faults({.repeat = f.repeat, .reorder = f.reorder});
          },
          [&](const fault::Reset&) {},
          [&](const fault::Kill& f) { each(f.nodes, [&](NodeId node) { crash(node, sim::SimDisk::Crash::kill); }); },
          [&](const fault::PowerLoss& f) {
            each(f.nodes, [&](NodeId node) { crash(node, sim::SimDisk::Crash::power_loss); });
          },
          [&](const fault::Pause& f) {
            each(f.nodes, [&](NodeId node) {
              if (cluster_->node(node).is_up()) cluster_->node(node).executor().suspend();
              paused_.insert(node);
            });
          },
          [&](const fault::Restart& f) { restart_cleanly(begun, f.nodes, 0); },
          [&](const fault::StepClock& f) {
            each(f.nodes, [&](NodeId node) { cluster_->node(node).executor().step_wall(f.by); });
          },
          [&](const fault::Disk& f) { trouble_disk(f, true), begun.done = f.nodes.size(); },
          [&](const fault::ChangeMembers& f) { change_members(f), ++begun.done; }},
      begun.fault);
}

Result<experiment::Effect> SimStage::end(experiment::FaultId id) {
  Begun& begun = faults_.at(id);
  experiment::Effect effect;
  const auto proven = [&](const char* what, std::uint64_t count) {
    effect.proofs.push_back({.what = what, .count = count});
  };
  const auto shaped = [&] {
    proven("delayed messages on every link", links_->slowed(id, running()));
    links_->end(id);
  };
  const auto start_again = [&](const fault::Nodes& nodes) {
    for (const NodeId node : nodes) {
      if (!cluster_->node(node).is_up()) MUST(cluster_->restart(node));
    }
  };
  std::visit(
      overloaded{
          [&](const fault::Cut&) { effect.links = links_->end(id); }, [&](const fault::Delay&) { shaped(); },
          [&](const fault::Loss&) { shaped(); }, [&](const fault::Limit&) { shaped(); },
          [&](const fault::Garble&) {
            cluster_->network().set_faults({});
            proven("duplicated or reordered messages", cluster_->network().repeated_or_reordered() - begun.before);
          },
          [&](const fault::Reset&) {},
          [&](const fault::Kill& f) { start_again(f.nodes), proven("killed nodes", begun.done); },
          [&](const fault::PowerLoss& f) { start_again(f.nodes), proven("power losses", begun.done); },
          [&](const fault::Pause& f) {
            for (const NodeId node : f.nodes) {
              paused_.erase(node);
              if (cluster_->node(node).is_up()) cluster_->node(node).executor().resume();
            }
            proven("paused nodes", begun.done);
          },
          [&](const fault::Restart&) { proven("clean restarts", begun.done); },
          [&](const fault::StepClock& f) {
            for (const NodeId node : f.nodes) {
              if (cluster_->node(node).is_up()) cluster_->node(node).executor().step_wall(-f.by);
            }
            proven("clock jumps", begun.done);
          },
          [&](const fault::Disk& f) { trouble_disk(f, false), proven("disk faults", begun.done); },
          [&](const fault::ChangeMembers&) { proven("membership changes", have_members_changed() ? begun.done : 0); }},
      begun.fault);
  return effect;
}

Result<std::vector<InspectedKey>> SimStage::copy_of(NodeId node, const std::string& keyspace) {
  auto copy = cluster_->inspect(node, keyspace);
  if (!copy) return fail(Code::unreachable, "the node has no replica of " + keyspace);
  return std::move(*copy);
}

Result<std::vector<ConcurrentLoss>> SimStage::ledger_of(NodeId node, const std::string& keyspace) {
  if (!cluster_->node(node).is_up()) return fail(Code::unreachable, "the node is down");
  return run::ledger_of(cluster_->node(node), keyspace);
}

void SimStage::start_sampling() { sample(); }

void SimStage::sample() {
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
  world_.after(check::sample_period, [this] { sample(); });
}

std::vector<std::string> SimStage::broken(const std::string& keyspace) {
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

Result<void> SimStage::start_programs(const experiment::LoadPlan&) {
  return fail(Code::unsupported, why_no_programs());
}

}  // namespace rift::chaos::run
