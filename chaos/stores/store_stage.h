// StoreStage: runs an experiment on another store. To the driver, each level is a cp keyspace with
// one partition, a replica on every node, and the store's leader.
#pragma once

#include <map>

#include "chaos/live/link_faults.h"
#include "chaos/stores/store_programs.h"

namespace rift::chaos::stores {

// Why other stores cannot suffer this step; empty if they can.
std::string why_not_on_stores(const experiment::Step& step);
constexpr const char* no_programs_on_stores = "programs run only on RiftKV; add a 'workload' for other stores";

class StoreStage final : public experiment::Stage {
 public:
  struct Options {
    const Recipe& recipe;
    Shell& shell;
    std::string logs;
    NodeId first;                               // the node with NODE=1
    std::map<std::string, std::string> levels;  // by keyspace
  };
  explicit StoreStage(Options options) : options_(std::move(options)) {}

  std::string_view name() const override { return "processes"; }
  std::string why_not(const experiment::Step& step) const override { return why_not_on_stores(step); }
  Result<void> set_up(const experiment::Experiment& experiment) override;
  void start(std::function<void(Time, const experiment::Statuses&)> watch) override;
  void zero_clock() override { clock_ = live::RunClock(); }
  Time now() const override { return clock_.now(); }
  void run_until(Time time) override;
  load::Store& store() override { return cluster_->clients(); }
  Result<void> begin(experiment::FaultId id, const fault::Fault& fault) override;
  Result<experiment::Effect> end(experiment::FaultId id) override;
  std::vector<NodeId> members() override { return members_; }
  std::vector<NodeId> running() override;
  std::optional<topology::Keyspace> keyspace(const std::string& name) override;
  Result<std::optional<experiment::Dump>> settled_dump(const std::string& keyspace) override;
  std::vector<std::string> broken(const std::string& keyspace) override { return broken_[keyspace]; }
  std::string excuse() override { return cluster_->cpu_wait().excuse(); }
  Result<bool> check_programs() override;  // the nodes and their clients
  Result<void> start_programs(const experiment::LoadPlan& load) override;
  Result<std::vector<Recorded>> stop_programs() override;

  // Other stores show no versions, and run only the programs that are meant for them.
  Result<std::vector<InspectedKey>> copy_of(NodeId, const std::string&) override { return lacks_versions(); }
  Result<std::vector<ConcurrentLoss>> ledger_of(NodeId, const std::string&) override { return lacks_versions(); }
  void start_sampling() override {}
  std::vector<check::VersionSample> samples(const std::string&) override { return {}; }
  std::string why_no_programs() const override { return no_programs_on_stores; }
  std::uint64_t count_program_operations() override { return programs_.count_operations(); }

  const TrafficWatch& traffic() const { return cluster_->traffic(); }
  // Why settled_dump() has returned nothing; empty if it has not.
  const std::string& why_unsettled(const std::string& keyspace) { return unsettled_[keyspace]; }

 private:
  struct Active {
    fault::Fault fault;
    std::size_t restarts = 0;  // begun so far
  };
  static tl::unexpected<Error> lacks_versions() { return rift::fail(Code::unsupported, "the store shows no versions"); }
  Result<void> apply_node_faults();
  void continue_restarts();
  void report_leaders();

  const Options options_;
  live::RunClock clock_;
  std::vector<NodeId> members_;
  std::unique_ptr<StoreCluster> cluster_;
  StorePrograms programs_;
  std::optional<live::LinkFaults> link_faults_;
  std::map<experiment::FaultId, Active> active_;
  std::function<void(Time, const experiment::Statuses&)> watch_;
  Time next_report_{};
  std::map<std::string, std::vector<std::string>> broken_;
  std::map<std::string, std::string> unsettled_;
};

}  // namespace rift::chaos::stores
