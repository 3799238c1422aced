// SimStage: runs an experiment (chaos/experiment) on a simulated cluster, in virtual time. The run
// depends on the experiment and the seed alone. The rules of Raft and the fate of every ap write
// are checked beside the answers.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "chaos/experiment/stage.h"
#include "chaos/run/observer.h"
#include "chaos/run/sim_links.h"
#include "chaos/run/sim_store.h"
#include "chaos/sim/administrator.h"

namespace rift::chaos::run {

class SimStage final : public experiment::Stage {
 public:
  explicit SimStage(std::uint64_t seed, sim::World::Narrator narrator = {});
  ~SimStage() override;

  std::string_view name() const override { return "sim"; }
  std::string why_not(const experiment::Step& step) const override;
  std::string why_no_programs() const override {
    return "the simulator runs only built-in workloads, not external programs";
  }
  Result<void> set_up(const experiment::Experiment& experiment) override;
  void start(std::function<void(Time, const experiment::Statuses&)> watch) override;
  void zero_clock() override;
  Time now() const override { return Time(world_.now() - zero_); }
  void run_until(Time time) override { world_.run_until(zero_ + time.time_since_epoch()); }
  load::Store& store() override { return *store_; }
  Result<void> begin(experiment::FaultId id, const fault::Fault& fault) override;
  Result<experiment::Effect> end(experiment::FaultId id) override;
  std::vector<NodeId> members() override;
  std::vector<NodeId> running() override;
  std::optional<topology::Keyspace> keyspace(const std::string& name) override { return cluster_->keyspace(name); }
  Result<std::vector<InspectedKey>> copy_of(NodeId node, const std::string& keyspace) override;
  Result<std::vector<ConcurrentLoss>> ledger_of(NodeId node, const std::string& keyspace) override;
  void start_sampling() override;
  std::vector<check::VersionSample> samples(const std::string& keyspace) override { return samples_[keyspace]; }
  std::vector<std::string> broken(const std::string& keyspace) override;
  std::string excuse() override { return {}; }
  Result<void> start_programs(const experiment::LoadPlan& load) override;
  std::uint64_t count_program_operations() override { return 0; }
  Result<std::vector<Recorded>> stop_programs() override { return std::vector<Recorded>(); }

  sim::World& world() { return world_; }
  sim::Cluster& cluster() { return *cluster_; }
  // For a long run without broken() and power losses; call it first. The history is the same.
  void skip_internal_checks() { is_checked_ = false; }

 private:
  struct Begun {
    fault::Fault fault;
    std::uint64_t done = 0;    // how often it had its effect
    std::uint64_t before = 0;  // a counter when it began
  };
  void look();
  void sample();
  void strike(experiment::FaultId id);
  void crash(NodeId node, sim::SimDisk::Crash kind);
  void restart_cleanly(Begun& begun, const fault::Nodes& nodes, std::size_t next);
  void trouble_disk(const fault::Disk& disk, bool begins);
  void change_members(const fault::ChangeMembers& change);
  bool have_members_changed();
  bool is_with_majority(NodeId node);

  sim::World world_;
  std::unique_ptr<sim::Cluster> cluster_;
  std::unique_ptr<SimStore> store_;
  std::unique_ptr<Observer> observer_;
  std::unique_ptr<SimLinks> links_;
  std::unique_ptr<sim::Administrator> administrator_;
  std::vector<topology::KeyspaceSpec> keyspaces_;
  std::map<std::string, std::vector<std::string>> resting_;  // by keyspace
  std::uint32_t joined_ = 0;                                 // nodes that steps have added
  bool is_checked_ = true;
  Time zero_{};
  std::function<void(Time, const experiment::Statuses&)> watch_;
  std::map<experiment::FaultId, Begun> faults_;
  std::vector<NodeId> members_;  // as last seen; while all nodes are down, none has the map
  std::set<NodeId> paused_;
  std::map<std::string, std::vector<check::VersionSample>> samples_;
};

}  // namespace rift::chaos::run
