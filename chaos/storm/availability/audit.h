// Audit: sends every kind of request at every level through every running member, and compares the
// responses with the model (model.h). Then it compares what /readyz, status and doctor say with
// those responses. Between audits it keeps a light load at the default levels running.
// In a large cluster, a sample of the members gets all requests. The others get only those that
// decide whether their own partitions have a quorum.
#pragma once

#include <deque>

#include "admin/members.h"
#include "chaos/storm/availability/situation.h"

namespace rift::chaos::storm {

class Audit {
 public:
  // The pairs of node and keyspace for which each partition serves the default levels.
  using Service = std::set<std::pair<NodeId, std::string>>;

  Audit(Run& run, sim::Cluster& cluster, Situation& situation) : run_(run), cluster_(cluster), situation_(situation) {}

  void start_load();
  void stop_load() { is_loading_ = false; }
  void node_down(NodeId id);
  void choose_sample();  // for the audits that follow
  // Runs the world. `survey` is a fresh one. Failures begin with `when`.
  Service run(const std::string& when, const health::Survey& survey);
  // Call these around a procedure. It must fail no request of the load that the cluster served
  // before, except through a node that it has stopped, or after a fault of its own.
  void watch_load();
  void excuse(NodeId id) { excused_.insert(id); }
  void excuse_all() { excused_.insert(NodeId()); }
  void check_service_kept(const Service& before, const Service& after);
  // These two run the world until the response has arrived.
  caller::Completion complete(NodeId through, caller::Operation operation);
  Response ask(NodeId through, caller::Operation operation) { return complete(through, std::move(operation)).response; }
  // Sends it without waiting.
  void send(NodeId through, caller::Operation operation, const std::function<void(const Response&)>& done);
  const Bytes& key_in(const topology::Keyspace& keyspace, PartitionId partition, const std::string& stem);

 private:
  struct Probe {
    model::Ask ask;
    caller::Operation operation;
    std::vector<PartitionId> partitions;
    model::Duty duty = model::Duty::may;
    bool is_served = false;
  };
  // Whether the probes that `is_meant` were served; nothing if the model cannot tell, or none is.
  using Observed = std::optional<bool>;

  // A client holds requests back behind those that hang, so each duty has its own.
  sim::SimClient& client_of(NodeId id, model::Duty duty);
  void load_again();
  void add_probes(NodeId id, const topology::Keyspace& keyspace, const model::Faults& faults);
  void add_probe(const topology::Catalog& map, const model::Faults& faults, Probe probe);
  void send_probe(Probe& probe);
  void check_locks(const health::Survey& survey);
  // audit_health.cc
  Observed observe(const std::function<bool(const Probe&)>& is_meant) const;
  Observed observe_defaults(NodeId id, const topology::Keyspace& keyspace) const;
  Observed observe_anywhere(const topology::Keyspace& keyspace, Level level, const std::vector<NodeId>& nodes) const;
  Service check_readiness();
  bool may_read_from_hanging_disks(const topology::Keyspace& keyspace) const;
  void check_status(const health::Survey& survey);
  void check_doctor(const health::Survey& survey, bool is_quorum_lost);
  void fail(const std::string& what) { run_.result.failures.push_back(when_ + ": " + what); }

  Run& run_;
  sim::Cluster& cluster_;
  Situation& situation_;
  std::map<std::pair<NodeId, model::Duty>, std::unique_ptr<sim::SimClient>> clients_;
  std::map<std::pair<PartitionId, std::string>, Bytes> keys_;
  Situation::Maps maps_;  // at the last audit
  std::set<NodeId> unsampled_;
  std::deque<Probe> probes_;
  std::size_t open_ = 0;
  std::string when_;
  bool is_loading_ = false;
  Time watched_since_{};
  std::set<NodeId> excused_;  // 0: all
  std::map<Service::key_type, std::string> load_failures_;
};

}  // namespace rift::chaos::storm
