// Procedures: an operator who follows the guides, through the code of the commands in src/admin and
// src/backup. Each function runs the world until its commands have returned.
#pragma once

#include "chaos/storm/availability/audit.h"
#include "chaos/storm/availability/sim_calls.h"
#include "chaos/storm/loads/sim_backup_nodes.h"

namespace rift::chaos::storm {

class Procedures {
 public:
  Procedures(Run& run, sim::Cluster& cluster, Situation& situation, Audit& audit)
      : run_(run), cluster_(cluster), situation_(situation), audit_(audit) {}

  // Draws a procedure, and returns its name. A refusal is no failure, unless the cluster is healthy
  // and the guide promises that it works.
  std::string run_one();
  // On a healed cluster: repeats the commands that faults have interrupted, and waits for its rest.
  Result<void> finish();
  // Adds nodes until each region is as large as in `first`, and rebalances.
  Result<void> regrow(const topology::Catalog& first);
  health::Survey survey() { return MUST(members().fresh_survey(run_.world.now())); }
  void node_down(NodeId id) { backup_nodes_.node_down(id); }

 private:
  admin::Members members();
  Result<void> stop_a_node();
  Result<void> restart_in_turn();
  Result<void> stop_cleanly(NodeId id);
  Result<void> add(const std::string& region);
  Result<void> rebalance();
  Result<void> relocate();
  Result<void> set_shares(const std::string& keyspace, const topology::RegionCopies& shares);
  Result<void> remove(NodeId id);
  Result<void> replace();
  Result<void> recover();
  Result<void> label();
  Result<void> label_regions();
  Result<void> back_up();
  void transfer_again();
  Result<void> create(const topology::KeyspaceSpec& spec);  // and waits for its leaders
  Result<void> drop(const std::string& keyspace);
  NodeId any_of(const std::vector<NodeId>& nodes) { return nodes[run_.world.random().below(nodes.size())]; }
  std::vector<NodeId> dead_members();

  Run& run_;
  sim::Cluster& cluster_;
  Situation& situation_;
  Audit& audit_;
  std::shared_ptr<SimCalls> calls_ = std::make_shared<SimCalls>(cluster_);
  SimBackupNodes backup_nodes_{cluster_, limits::request_budget_default};
  std::vector<NodeId> to_add_;      // they run, but have not joined
  std::vector<NodeId> to_replace_;  // likewise
  std::vector<NodeId> to_remove_;
  bool owes_recovery_ = false;  // a plan said to repeat it once a replica is back
  bool is_contending_ = false;  // clients compete for locks during a backup
  int transferring_ = 0;        // those that have not stopped yet
};

}  // namespace rift::chaos::storm
