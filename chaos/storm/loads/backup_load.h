// The backups and restores of a mixed run, by the code of src/backup but without files. MergeLoad
// judges each backup like a read of all keys at MAJORITY. A restore whose writes were all done must
// equal its backup. Each function runs the world.
#pragma once

#include "backup/records.h"
#include "chaos/storm/loads/merge_load.h"
#include "chaos/storm/loads/sim_backup_nodes.h"

namespace rift::chaos::storm {

class BackupLoad {
 public:
  BackupLoad(sim::Cluster& cluster, MergeLoad& merges) : cluster_(cluster), merges_(merges), nodes_(cluster) {}

  Result<void> set_up();  // creates the keyspace into which it restores
  void node_down(NodeId node) { nodes_.node_down(node); }
  void act();  // during the storm, so it may fail
  // Call this at rest. Then backups must succeed.
  void judge(std::vector<std::string>& failures);

 private:
  using Saved = std::vector<backup::Record>;
  Result<Saved> read(const std::string& name);
  Result<Saved> back_up(const MergeLoad::Keyspace& keyspace);
  Result<void> restore();
  Result<void> check_at_rest();
  Rng& random() { return cluster_.world().random(); }

  sim::Cluster& cluster_;
  MergeLoad& merges_;
  SimBackupNodes nodes_;
  const MergeLoad::Keyspace& original_ = MergeLoad::keyspaces[random().below(MergeLoad::keyspaces.size())];
  bool has_begun_restore_ = false;
  std::optional<backup::Digest> restored_;
};

}  // namespace rift::chaos::storm
