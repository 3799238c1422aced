// ServiceHost: runs the user's services on any store, as a service manager would. It starts them in
// order, restarts one that exits, and notes what each instance does. Only the driver's thread uses
// it, and must call look() to let anything happen.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/services.h"
#include "chaos/live/network.h"
#include "cluster/process_tree.h"

namespace rift::chaos::live {

class ServiceHost final : public experiment::Services {
 public:
  using Instance = experiment::ServicePlan::Instance;
  // Starts a process in the place of an instance. The last word of its command is a shell script,
  // which lacks only the store's addresses.
  using Launch = std::function<Result<cluster::ProcessTree>(const Instance&, cluster::ProcessOptions)>;
  struct Options {
    std::vector<experiment::ServicePlan> services;
    Network& network;
    std::string folder;  // for the logs; its name is "programs"
    std::string shared_dir;
    Launch launch;
  };
  // Gives each instance an address, and links to it from the nodes, the clients and the others.
  static Result<std::unique_ptr<ServiceHost>> create(Options options);

  void look();
  void note_activity();  // at once, so that what the setup caused does not count for the load
  // The variables with the services' addresses, for an instance or the clients beside `home`.
  std::vector<std::string> addresses_for(NodeId caller, NodeId home) const;
  std::vector<experiment::Lane> lanes(Time zero) const;

  void start() override;
  Result<std::string> awaited() override;
  void stop() override;
  std::string stopping() override;
  Result<void> begin(fault::FaultId id, const fault::Fault& fault) override;
  check::FaultProof end(fault::FaultId id) override;
  std::vector<std::string> incidents() const override;

 private:
  struct Managed {
    const experiment::ServicePlan& service;
    const Instance& instance;
    std::string path;                         // of its logs, without the ending
    std::map<NodeId, std::string> addresses;  // by caller; its own is the one on which it listens
    experiment::Lane lane;
    std::optional<cluster::ProcessTree> tree{};
    std::optional<cluster::ProcessTree> probe{};  // the readiness check
    bool is_ready = false;
    bool was_ready = false;  // ever
    bool is_paused = false;
    Time next_start{};
    Time next_probe{};               // while one runs: when it is given up
    std::optional<Time> ready_by{};  // set when the driver begins to wait for it
    std::optional<Time> stops_by{};  // after SIGTERM
    std::uint64_t data_sent = 0;
    std::uint64_t exits = 0;
    std::string last_exit{};
    bool has_stopped_late = false;
  };
  struct Restart {
    fault::Nodes waiting;
    Managed* current = nullptr;
  };
  explicit ServiceHost(Options options) : options_(std::move(options)) {}
  Result<void> add(const experiment::ServicePlan& service, const Instance& instance);
  Result<cluster::ProcessTree> run(const Managed& one, std::string command, const std::string& log) const;
  bool may_start(const Managed& one) const;
  Result<void> tend(Managed& one, Time now);
  Result<void> reap(Managed& one, Time now);
  Result<void> check_readiness(Managed& one, Time now);
  static void terminate(Managed& one);
  static void discard(Managed& one);
  void continue_restarts();

  const Options options_;
  std::list<Managed> managed_;
  bool is_wanted_ = false;  // from start() to stop()
  fault::ActiveFaults active_;
  std::map<fault::FaultId, Restart> restarts_;
  Time next_look_{};
  Result<void> health_;
};

// Opens a way from one end of a link to a port of the other, and returns its address.
Result<std::string> add_way(Network& network, LinkId link, const std::string& target);

}  // namespace rift::chaos::live
