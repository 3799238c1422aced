// MapUpkeep records in the cluster map what the replicas on this node have finished: evictions,
// moves, and resyncs after a loss. No administrator asks for these edits. If one fails, a later
// tick() tries again. Used on the shard's thread.
//
// Invariant, between rounds: work counts as being written only while MapEditor has an edit open for
// it. Work that stayed marked would never be recorded.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "node/context.h"
#include "node/map/map_editor.h"

namespace rift::node {

class MapUpkeep {
 public:
  MapUpkeep(const Context& context, MapEditor& editor);

  void tick();  // several times a second
  void check_invariants() const;

 private:
  void clear_finished_evictions();
  void finish_moves();
  void end_losses();

  Env& env_;
  const Options& options_;
  const ShardLoop& loop_;
  const MapFollower& map_;
  const Router& router_;
  MapEditor& editor_;
  // What this node is writing into the map.
  std::set<std::pair<PartitionId, NodeId>> cleared_evictions_;
  bool is_finishing_moves_ = false;
  bool is_ending_losses_ = false;
};

}  // namespace rift::node
