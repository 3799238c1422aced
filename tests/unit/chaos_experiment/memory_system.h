// A system without a cluster: a map answers the clients, and faults are only noted. Tests set who
// leads, what fails, and when this program stands still.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/hash.h"
#include "chaos/experiment/rift_system.h"
#include "tests/unit/chaos_load/map_store.h"

namespace rift::chaos::experiment {

class MemorySystem final : public RiftSystem {
 public:
  struct Begun {
    FaultId id;
    fault::Fault fault;
    Time at;
    std::optional<Time> ended{};
  };

  std::string why_not(const Step& step) const override {
    return cannot.contains(step.action) ? "no such fault here" : "";
  }
  std::string why_not_program(const LoadPlan&) const override { return runs_programs ? "" : "no programs here"; }

  Result<void> set_up(const Experiment& experiment) override {
    if (!set_up_error.empty()) return rift::fail(Code::io, set_up_error);
    std::vector<topology::Member> members;
    for (std::uint32_t n = 1; n <= experiment.nodes; ++n) {
      members.push_back({.node = NodeId(n), .client_address = "a", .peer_address = "a", .disk = {}});
      nodes.emplace_back(n);
    }
    catalog = TRY(topology::found({}, std::move(members), true));
    for (const auto& spec : experiment.keyspaces) catalog = TRY(topology::create_keyspace(catalog, spec));
    return {};
  }
  void start_watching() override {}
  void zero_clock() override {
    now_ = Time();
    next_look_ = Time();
  }
  Time now() const override { return now_; }
  void run_until(Time time) override {
    if (stands_still_at && time >= *stands_still_at) {
      time += stands_still_for;
      stands_still_at.reset();
    }
    for (; next_look_ <= time; next_look_ += std::chrono::milliseconds(100)) {
      now_ = std::max(now_, next_look_);
      if (on_time) on_time(now_);
      observe(statuses());
    }
    now_ = std::max(now_, time);
    memory.now = now_;
  }
  load::Store& store() override { return memory; }

  Result<void> begin(FaultId id, const fault::Fault& fault) override {
    if (!fault_error.empty()) return rift::fail(Code::io, fault_error);
    begun.push_back({.id = id, .fault = fault, .at = now_});
    return {};
  }
  Result<Effect> end(FaultId id) override {
    const auto one = std::find_if(begun.begin(), begun.end(), [id](const Begun& b) { return b.id == id; });
    one->ended = now_;
    Effect effect;
    if (const auto* cut = std::get_if<fault::Cut>(&one->fault)) {
      for (const fault::Link& link : cut->links())
        effect.links.push_back({.from = link.from, .to = link.to, .bytes_held = bytes_held, .connections = 0});
    } else {
      effect.proofs.push_back({.what = std::string(fault::name_of(one->fault)), .count = 1});
    }
    return effect;
  }

  std::vector<NodeId> members() override { return nodes; }
  std::vector<NodeId> running() override {
    std::vector<NodeId> left = nodes;
    for (const Begun& one : begun) {
      for (const NodeId node : one.ended ? fault::Nodes() : fault::stopped_by(one.fault)) std::erase(left, node);
    }
    return left;
  }
  std::optional<topology::Keyspace> keyspace(const std::string& name) override {
    const topology::Keyspace* found = catalog.find(name);
    return found == nullptr ? std::nullopt : std::optional(*found);
  }
  Result<std::vector<InspectedKey>> dump_replicas(NodeId node, const std::string& keyspace) override {
    if (unreadable.contains(node)) return rift::fail(Code::unreachable, "it does not answer");
    std::vector<InspectedKey> keys = only_on[node];
    for (const auto& [key, held] : memory.maps[keyspace])
      keys.push_back({.partition = {}, .key = key, .version = held.version, .value_hash = xxh3_64(held.value)});
    return keys;
  }
  Result<std::vector<ConcurrentLoss>> read_lost_write_log(NodeId, const std::string&) override {
    return std::vector<ConcurrentLoss>();
  }
  void start_sampling() override { sampling_since = now_; }
  std::vector<check::VersionSample> samples(const std::string&) override { return {}; }
  Result<void> start_programs(const LoadPlan& load) override {
    commands.push_back(load.command);
    return {};
  }
  Result<std::vector<ProgramHistory>> stop_programs() override { return recorded; }
  Result<void> start_hook(CommandRole role) override {
    commands.emplace_back(role == CommandRole::setup ? "setup" : "check");
    if (const auto status = role == CommandRole::setup ? 0 : check_status)
      exits.push_back({.role = role, .status = *status});
    return {};
  }
  std::vector<CommandExit> take_exits() override { return std::exchange(exits, {}); }
  Result<bool> check_programs() override {
    if (on_check_programs) on_check_programs();
    return true;
  }
  std::vector<Lane> lanes() override { return activity; }

  // The leader of every cp keyspace.
  std::optional<NodeId> leader = NodeId(1);
  std::vector<NodeId> nodes;
  topology::Catalog catalog;
  load::MapStore memory;
  std::function<void(Time)> on_time;
  std::function<void()> on_check_programs;
  std::set<Action> cannot;
  std::string set_up_error;
  std::string fault_error;
  std::set<NodeId> unreadable;
  std::map<NodeId, std::vector<InspectedKey>> only_on;  // beside what all nodes hold
  std::optional<Time> stands_still_at;
  Duration stands_still_for{};
  bool runs_programs = false;
  std::vector<std::string> commands;
  std::vector<ProgramHistory> recorded;
  std::optional<int> check_status = 0;  // nothing: the check never ends
  std::vector<CommandExit> exits;
  std::vector<Lane> activity;
  std::uint64_t bytes_held = 1;  // by each link of a cut
  std::vector<Begun> begun;
  std::optional<Time> sampling_since;

 private:
  Statuses statuses() const {
    Statuses statuses;
    for (const NodeId node : nodes) {
      NodeStatus& status = statuses[node];
      for (const auto& [name, keyspace] : catalog.keyspaces) {
        if (keyspace.mode != Mode::cp) continue;
        ReplicaStatus& replica = status.replicas.emplace_back();
        replica.partition = keyspace.partitions.front().id;
        replica.role = node == leader ? ReplicaRole::leader : ReplicaRole::follower;
        replica.term = Term(1);
        replica.voters = keyspace.partitions.front().owners;
        replica.settled = true;
      }
    }
    return statuses;
  }

  Time now_{};
  Time next_look_{};
};

}  // namespace rift::chaos::experiment
