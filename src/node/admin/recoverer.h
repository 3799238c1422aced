// Recoverer does this node's part of a quorum recovery, after an operator has accepted a loss
// (topology/loss.h). The map says which groups start again, how often each has done so, and from
// which survivor. Each node does its part when it applies that map. Only `_system` differs: without
// its majority no map can be written, so it is recovered first, by the operator's call. Used on the
// shard's thread.
//
// Invariant, between rounds: once follow_map() has succeeded for the applied map, no replica of a
// replaced group runs here. It could otherwise vote in the old group.
#pragma once

#include <cstdint>

#include "kv/admin.h"
#include "node/context.h"
#include "node/map/map_editor.h"
#include "node/map/replica_keeper.h"

namespace rift::node {

class Recoverer {
 public:
  Recoverer(const Context& context, MapEditor& editor, ReplicaKeeper& replicas);

  void recover(topology::AcceptedLoss loss, MapEditor::Done done);  // as in Admin
  // Call it with each new map, before the missing replicas are started.
  void follow_map(Turn& turn);
  // A peer has sent a message for a partition that is not hosted here.
  void on_unhosted_message(PartitionId id, std::uint64_t generation, const Bytes& bytes);

  const NodeCounters& counters() const { return counters_; }
  void check_invariants() const;

 private:
  void recover_damaged(topology::AcceptedLoss loss, MapEditor::Done done);
  Result<Mode> accept_damage(const topology::AcceptedLoss& loss, Turn& turn);
  void recover_groups(topology::AcceptedLoss loss, MapEditor::Done done);
  void write_loss(topology::AcceptedLoss loss, MapEditor::Done done);
  Result<void> recover_system(Turn& turn);
  Result<void> recover_quorum_here(const topology::Partition& partition, std::uint32_t times, Turn& turn);
  Result<void> follow_recovery(const topology::Partition& partition, Turn& turn);
  Result<void> restart_as_learner(const topology::Partition& partition, Turn& turn);

  Env& env_;
  const Options& options_;
  ShardLoop& loop_;
  MapFollower& map_;
  MapEditor& editor_;
  ReplicaKeeper& replicas_;
  MapEpoch followed_;  // the newest map whose recoveries this node has all followed
  NodeCounters counters_;
};

}  // namespace rift::node
