// A simulated cluster as a system under test, in virtual time. A run depends on the experiment and
// the seed alone. Its invariants are the rules of Raft, and that ap loses no write silently.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/rift_system.h"
#include "chaos/run/observer.h"
#include "chaos/run/sim_links.h"
#include "chaos/run/sim_store.h"
#include "chaos/sim/administrator.h"

namespace rift::chaos::run {

class SimSystem final : public experiment::RiftSystem {
 public:
  explicit SimSystem(std::uint64_t seed, sim::World::Narrator narrator = {});
  ~SimSystem() override;

  std::string why_not(const experiment::Step& step) const override;
  std::string why_not_program(const experiment::LoadPlan&) const override {
    return "the simulator runs only built-in workloads, not external programs";
  }
  Result<void> set_up(const experiment::Experiment& experiment) override;
  void zero_clock() override;
  Time now() const override { return Time(world_.now() - zero_); }
  void run_until(Time time) override { world_.run_until(zero_ + time.time_since_epoch()); }
  load::Store& store() override { return *store_; }
  Result<void> begin(experiment::FaultId id, const fault::Fault& fault) override;
  Result<experiment::Effect> end(experiment::FaultId id) override;
  std::vector<NodeId> members() override;
  std::vector<NodeId> running() override;
  std::optional<topology::Keyspace> keyspace(const std::string& name) override { return cluster_->keyspace(name); }
  Result<std::vector<InspectedKey>> dump_replicas(NodeId node, const std::string& keyspace) override;
  Result<std::vector<ConcurrentLoss>> read_lost_write_log(NodeId node, const std::string& keyspace) override;

  sim::World& world() { return world_; }
  sim::Cluster& cluster() { return *cluster_; }
  // For a long run without invariants and power losses; call it first. The history is the same.
  void skip_internal_checks() { is_checked_ = false; }

 private:
  void start_watching() override;
  void start_sampling() override;
  std::vector<check::VersionSample> samples(const std::string& keyspace) override { return samples_[keyspace]; }
  std::vector<std::string> broken_invariants(const std::string& keyspace) override;
  void look();
  void crash(NodeId node, sim::SimDisk::Crash kind);
  void start_node(NodeId node);
  void restart_cleanly(experiment::FaultId id, const fault::Nodes& nodes, std::size_t next);
  void set_clock_and_disk(NodeId node);
  void set_garble();
  void change_members(const fault::ChangeMembers& change);
  bool have_members_changed();

  sim::World world_;
  std::unique_ptr<sim::Cluster> cluster_;
  std::unique_ptr<SimStore> store_;
  std::unique_ptr<Observer> observer_;
  fault::ActiveFaults active_;
  std::unique_ptr<SimLinks> links_;
  std::unique_ptr<sim::Administrator> administrator_;
  std::vector<topology::KeyspaceSpec> keyspaces_;
  std::map<std::string, std::vector<std::string>> resting_;  // by keyspace
  std::uint32_t joined_ = 0;                                 // nodes that steps have added
  bool is_checked_ = true;
  Time zero_{};
  // Of a restart, the nodes that have stopped. Of a garble, the network's counter when it began.
  std::map<experiment::FaultId, std::uint64_t> counts_;
  std::map<NodeId, std::chrono::milliseconds> clock_offsets_;  // as the running nodes have them
  std::vector<NodeId> members_;  // as last seen; while all nodes are down, none has the map
  std::map<std::string, std::vector<check::VersionSample>> samples_;
};

}  // namespace rift::chaos::run
