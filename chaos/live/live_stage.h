// LiveStage: runs an experiment (chaos/experiment) on a local cluster of real processes, in real
// time. Cuts and slow lines go through the link proxies, the rest through the supervisor. What
// takes long, such as a restart or a change of members, happens on a thread of its own, so that the
// load goes on.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "chaos/experiment/stage.h"
#include "chaos/live/cpu_wait.h"
#include "chaos/live/link_faults.h"
#include "chaos/live/live_store.h"
#include "chaos/live/local_cluster.h"
#include "chaos/live/node_watch.h"
#include "chaos/live/programs.h"

namespace rift::chaos::live {

class LiveStage final : public experiment::Stage {
 public:
  struct Options {
    std::string dir{};                        // of the cluster; must be new
    std::string programs_dir{};               // for what the user's programs print and record
    std::string binary{};                     // empty: this program
    std::function<void()> on_down = nullptr;  // see LocalClusterOptions
    // Keyspaces for a person to try things in. They get no load and no verdict.
    std::vector<topology::KeyspaceSpec> playground{};
    std::function<void(const cluster::Plan&)> on_ready = nullptr;  // called at the end of set_up()
  };
  explicit LiveStage(Options options) : options_(std::move(options)) {}
  ~LiveStage() override;

  std::string_view name() const override { return "processes"; }
  std::string why_not(const experiment::Step& step) const override;
  std::string why_no_programs() const override { return {}; }
  Result<void> set_up(const experiment::Experiment& experiment) override;
  void start(std::function<void(Time, const experiment::Statuses&)> watch) override;
  void zero_clock() override { clock_ = RunClock(); }
  Time now() const override { return clock_.now(); }
  void run_until(Time time) override;
  load::Store& store() override { return *store_; }
  Result<void> begin(experiment::FaultId id, const fault::Fault& fault) override;
  Result<experiment::Effect> end(experiment::FaultId id) override;
  std::vector<NodeId> members() override;
  std::vector<NodeId> running() override;
  std::optional<topology::Keyspace> keyspace(const std::string& name) override;
  Result<std::vector<InspectedKey>> copy_of(NodeId node, const std::string& keyspace) override;
  Result<std::vector<ConcurrentLoss>> ledger_of(NodeId node, const std::string& keyspace) override;
  void start_sampling() override;
  std::vector<check::VersionSample> samples(const std::string& keyspace) override { return watch_->samples(keyspace); }
  std::vector<std::string> broken(const std::string&) override { return {}; }
  std::string excuse() override { return cpu_wait_.excuse(); }
  Result<void> start_programs(const experiment::LoadPlan& load) override;
  Result<bool> check_programs() override { return programs_->check(); }
  std::uint64_t count_program_operations() override { return programs_->count_operations(); }
  Result<std::vector<Recorded>> stop_programs() override;

  LocalCluster& cluster() { return *cluster_; }

 private:
  // One action of the supervisor or an administrator that takes long.
  struct Job {
    std::atomic<bool> is_done = false;
    std::string error;  // read only when is_done
    std::jthread thread;
  };
  struct Begun {
    fault::Fault fault;
    std::uint64_t done = 0;  // how often it had its effect
    std::vector<std::shared_ptr<Job>> jobs{};
    bool is_ended = false;
  };
  Result<void> lead_from_first_owners(const std::vector<std::string>& endpoints);
  Result<void> connect_by_redis();
  Result<void> strike(Begun& begun);
  Result<void> each(Begun& begun, const fault::Nodes& nodes, const std::function<Result<void>(NodeId)>& act);
  std::shared_ptr<Job> run_job(std::function<Result<void>()> work);
  Result<void> change_members(const fault::ChangeMembers& change, const std::vector<std::string>& endpoints);
  Result<void> renew_others();
  bool is_held(NodeId node) const;
  std::vector<std::string> endpoints_of_majority();
  void follow_map(const experiment::Statuses& statuses);
  const std::vector<cluster::NodeReport>& processes();
  void look();

  Options options_;
  experiment::Experiment experiment_;
  std::unique_ptr<LocalCluster> cluster_;
  Mailbox mailbox_;
  RunClock clock_;
  std::map<NodeId, std::string> endpoints_;  // direct ones
  std::unique_ptr<load::Store> store_;
  std::optional<LinkFaults> link_faults_;
  std::unique_ptr<NodeWatch> watch_;
  std::function<void(Time, const experiment::Statuses&)> on_status_;
  std::chrono::steady_clock::time_point next_look_{};
  std::optional<topology::Catalog> catalog_;  // the newest that is known
  std::map<experiment::FaultId, Begun> faults_;
  std::vector<std::shared_ptr<Job>> jobs_;  // that may still run
  std::vector<cluster::NodeReport> processes_;
  std::unique_ptr<Programs> programs_;
  CpuWait cpu_wait_;
};

}  // namespace rift::chaos::live
