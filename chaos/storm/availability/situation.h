// Situation: the lasting faults of a run, and what procedures have left unfinished under them. It
// injects those faults, and describes the cluster to the model (model.h). It asks the nodes only
// for the cluster map.
#pragma once

#include "chaos/storm/availability/model.h"
#include "chaos/storm/scenario.h"

namespace rift::chaos::storm {

// How long a fault lasts before the model holds. A disk counts as hanging after two seconds, and an
// election may follow.
constexpr Duration adapt_time = std::chrono::seconds(6);

class Situation {
 public:
  using Maps = std::map<NodeId, topology::Catalog>;  // each running member's own

  Situation(Run& run, sim::Cluster& cluster) : run_(run), cluster_(cluster) {}

  // Injects a random fault. Those that divide the network unevenly need `may_be_partial`.
  void inject(bool may_be_partial);
  // Kills a neighbour of a new disk, so that its region needs that disk. Returns false without one.
  bool kill_beside_new_disk();
  void kill(NodeId id);
  void stop_for_good(NodeId id);
  // Ends all faults, and restarts the nodes that are not gone for good.
  void heal();

  // Call these around a procedure. The second waits for adapt_time, and then keeps in mind what the
  // faults have kept from finishing.
  void begin_procedure();
  const topology::Catalog& before() const { return before_; }
  void give_new_disk(NodeId id);  // to a node that is down, and starts it
  void end_procedure();
  void forget_procedures() { unfinished_.clear(); }  // once a healthy cluster has come to rest

  // A node that runs, but has not joined with its present disk, counts as down.
  model::Faults faults(const topology::Catalog& map) const;
  // A node that has missed the arrival of a member, or of its new disk, must not trust it. So that
  // link counts as cut.
  model::Faults faults_and_distrust(const topology::Catalog& map, const Maps& maps) const;
  model::Replicas replicas(const topology::Keyspace& keyspace, const topology::Partition& partition) const;
  bool is_healthy() const;
  bool is_partial() const { return is_partial_; }
  topology::Catalog map() const;  // the newest that a running node has, or had last
  Maps own_maps() const;
  std::vector<NodeId> running_members() const;
  std::vector<NodeId> members_in_region_of(NodeId id) const;
  void note(const std::string& what);

 private:
  void cut_off(const std::vector<NodeId>& side);
  model::Replicas left_unfinished(const topology::Keyspace& keyspace, const topology::Partition& partition) const;

  Run& run_;
  sim::Cluster& cluster_;
  std::set<NodeId> hanging_;
  std::set<NodeId> gone_;
  bool is_partial_ = false;
  mutable topology::Catalog last_map_;
  topology::Catalog before_;  // the procedure
  std::vector<NodeId> new_disks_;
  std::map<PartitionId, model::Replicas> unfinished_;
};

}  // namespace rift::chaos::storm
