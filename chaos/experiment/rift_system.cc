#include "chaos/experiment/rift_system.h"

#include <algorithm>

#include "chaos/experiment/end_state.h"
#include "topology/durability.h"

namespace rift::chaos::experiment {
namespace {

constexpr Duration leader_limit = std::chrono::seconds(20);

void add_settings(const topology::KeyspaceSpec& spec, check::Evidence& evidence) {
  evidence.atomic = spec.atomic;
  if (spec.merge != topology::Merge::lww) evidence.merge = to_string(spec.merge);
  evidence.grace = spec.grace;
  evidence.quorums_overlap = !spec.sloppy;
  evidence.partitions = spec.partitions;
  evidence.read_level = spec.read;
  evidence.write_level = spec.write;
  evidence.wall_clock = spec.wall_clock;
  // By hybrid clocks, a write that lost to an earlier one makes no read stale.
  const bool by_time = spec.mode == Mode::cp || spec.atomic || spec.wall_clock;
  evidence.newer_by = by_time ? check::NewerBy::time : check::NewerBy::time_and_version;
}

}  // namespace

check::CostWatch watch_costs(const Experiment& experiment) {
  std::map<std::string, check::CostWatch::Rules, std::less<>> rules;
  for (const topology::KeyspaceSpec& spec : experiment.keyspaces) {
    check::Evidence evidence;
    add_settings(spec, evidence);
    rules[spec.name] = {.merges = !evidence.merge.empty(), .newer_by = evidence.newer_by};
  }
  return check::CostWatch(std::move(rules));
}

Result<void> RiftSystem::start(const Experiment& experiment, Watch watch) {
  TRY(set_up(experiment));
  watch_ = std::move(watch);
  for (const auto& spec : experiment.keyspaces) {
    const auto map = keyspace(spec.name);
    if (map && spec.mode == Mode::cp)
      groups_.try_emplace(spec.name, map->partitions.front().id, map->partitions.front().owners);
  }
  start_watching();
  const Time deadline = now() + leader_limit;
  while (!std::ranges::all_of(groups_, [](const auto& group) { return group.second.leader().has_value(); })) {
    if (now() > deadline) return rift::fail(Code::no_leader, "a cp keyspace elected no leader");
    run_until(now() + std::chrono::milliseconds(50));
  }
  return {};
}

void RiftSystem::observe(const Statuses& statuses) {
  Observation seen;
  seen.counts.nodes = statuses.size();
  for (const auto& [node, status] : statuses) {
    for (const ReplicaStatus& replica : status.replicas) {
      if (replica.mode == Mode::ap) seen.counts.hints += replica.hints;
      if (replica.mode == Mode::ap) seen.counts.pending += replica.pending;
      seen.counts.snapshots += replica[Counter::snapshots_installed];
    }
  }
  for (auto& [name, group] : groups_) {
    group.observe(now(), statuses, keyspace(name));
    if (first_fault_) group.begin_fault(*first_fault_);
    seen.groups[name] = {.leader = group.leader(), .voters = group.owners(), .claimants = group.claimants()};
  }
  first_fault_.reset();
  watch_(now(), seen);
}

void RiftSystem::note_last_heal() {
  start_sampling();
  for (auto& [name, group] : groups_) group.end_fault(now());
}

fault::Nodes RiftSystem::replicas_of(const std::string& name, const std::string& key) {
  const auto map = keyspace(name);
  return map ? topology::place(*map, key).owners : fault::Nodes();
}

std::set<fault::Nodes> RiftSystem::quorum_groups(const std::string& name) {
  const topology::Keyspace map = keyspace(name).value_or(topology::Keyspace());
  std::set<fault::Nodes> groups;
  // In a sloppy keyspace, any node may be a fallback replica.
  for (const topology::Partition& partition : map.partitions) groups.insert(map.sloppy ? members() : partition.owners);
  return groups;
}

void RiftSystem::add_evidence(const Inquiry& inquiry, check::Evidence& evidence, check::RowFacts& facts) {
  const std::string& name = inquiry.keyspace.name;
  add_settings(inquiry.keyspace, evidence);
  EndState end = read_end_state(*this, name, inquiry.history, inquiry.settle_limit);
  evidence.final_state = std::move(end.values);
  evidence.owners = end.owners;
  evidence.digests = std::move(end.digests);
  evidence.ledger = std::move(end.ledger);
  evidence.trouble = std::move(end.trouble);
  evidence.samples = samples(name);
  if (const auto group = groups_.find(name); group != groups_.end()) group->second.add_to(facts);
  facts.broken = broken_invariants(name);
}

}  // namespace rift::chaos::experiment
