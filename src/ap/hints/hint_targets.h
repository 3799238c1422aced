// The nodes for which this disk held hints when the process started, by partition. Replicas use
// it to find hints for nodes that lost their ownership while this node was down. One scan serves
// all replicas, because it is slow: the store steps over deleted rows until it has compacted them.
// One per node; used by its ap replicas on the shard's thread.
#pragma once

#include <map>
#include <set>

#include "replica/turn.h"

namespace rift::ap {

class HintTargets {
 public:
  // Empty for a partition that was created since the start.
  Result<std::set<NodeId>> of(Turn& turn, PartitionId partition);

 private:
  Result<void> look(Turn& turn);

  bool has_looked_ = false;
  std::map<PartitionId, std::set<NodeId>> found_;
};

}  // namespace rift::ap
