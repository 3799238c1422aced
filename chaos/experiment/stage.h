// A stage: where an experiment runs. chaos/live has one of real processes, chaos/run one in virtual
// time. The driver (run.h) decides what happens and when; the stage carries it out and lets it be
// observed. Only the driver's thread calls it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/load/store.h"
#include "history/history.h"
#include "kv/admin.h"

namespace rift::chaos::experiment {

using Statuses = std::map<NodeId, NodeStatus>;  // of the nodes that answer

// What a fault has done: the proof that it had an effect.
struct Effect {
  std::vector<check::LinkProof> links{};    // of a cut
  std::vector<check::FaultProof> proofs{};  // of anything else
};
using FaultId = std::uint64_t;

using Dump = std::map<std::string, std::string>;  // the keys and values of one replica

class Stage {
 public:
  virtual ~Stage() = default;
  virtual std::string_view name() const = 0;  // "processes", "sim"
  // Why the stage cannot do what a step wants; empty if it can.
  virtual std::string why_not(const Step& step) const = 0;
  virtual std::string why_no_programs() const = 0;

  // Starts the cluster, founds it and creates the keyspaces.
  virtual Result<void> set_up(const Experiment& experiment) = 0;
  // From now on the nodes are watched: `watch` gets their status several times a second. It is
  // called inside run_until().
  virtual void start(std::function<void(Time, const Statuses&)> watch) = 0;
  // From now on all times count from here. Nothing may be in progress.
  virtual void zero_clock() = 0;
  virtual Time now() const = 0;
  // Lets time pass. Answers to the load arrive meanwhile.
  virtual void run_until(Time time) = 0;
  virtual load::Store& store() = 0;

  // Begins a fault, or does it if it is instant. end() ends it, and tells what it has done.
  virtual Result<void> begin(FaultId id, const fault::Fault& fault) = 0;
  virtual Result<Effect> end(FaultId id) = 0;

  virtual std::vector<NodeId> members() = 0;  // the nodes that belong to the cluster now
  virtual std::vector<NodeId> running() = 0;  // neither dead nor paused
  virtual std::optional<topology::Keyspace> keyspace(const std::string& name) = 0;
  virtual Result<std::vector<InspectedKey>> copy_of(NodeId node, const std::string& keyspace) = 0;
  virtual Result<std::vector<ConcurrentLoss>> ledger_of(NodeId node, const std::string& keyspace) = 0;
  // From now on, keeps the versions of the resting keys (load/workload.h) every sample_period.
  virtual void start_sampling() = 0;
  virtual std::vector<check::VersionSample> samples(const std::string& keyspace) = 0;

  // With Protocol::recipe, this replaces copy_of(): what all replicas hold once they agree. Nothing
  // if they do not. It lets time pass.
  virtual Result<std::optional<Dump>> settled_dump(const std::string& /*keyspace*/) { return std::optional<Dump>(); }

  // Violated rules of the protocol that clients cannot see.
  virtual std::vector<std::string> broken(const std::string& keyspace) = 0;
  // Why missing and late answers prove nothing; empty if they do (check::Evidence::excuse).
  virtual std::string excuse() = 0;

  // Runs a program of the user's once for each node. stop_programs() returns what they recorded,
  // with the moment of their clock at which this run began.
  virtual Result<void> start_programs(const LoadPlan& load) = 0;
  // Whether the programs have begun their work. An error means that one has failed.
  virtual Result<bool> check_programs() { return true; }
  virtual std::uint64_t count_program_operations() = 0;  // so far, to show progress
  struct Recorded {
    history::History history;
    Time zero;
  };
  virtual Result<std::vector<Recorded>> stop_programs() = 0;
};

}  // namespace rift::chaos::experiment
