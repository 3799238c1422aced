// RemoteReads: on a leader, the ReadIndex queries of its followers (Reads sends them). Each is
// answered when a quorum has confirmed its read round, or at once if the leader and that follower
// are a quorum. CpReplica owns it, on the shard's thread.
#pragma once

#include <deque>

#include "cp/core.h"
#include "cp/repair/hash_check.h"

namespace rift::cp {

class RemoteReads {
 public:
  RemoteReads(Core& core, const HashCheck& hash_check) : core_(core), hash_check_(hash_check) {}

  // Answers now, or in confirm(). The follower repeats a query without an answer.
  Result<void> on_query(NodeId from, const wire::ReadIndexRequest& query, Round& round);
  void confirm(const raft::ReadReady& ready, Turn& turn);
  void refuse_all(Turn& turn);     // leadership is lost
  void clear() { open_.clear(); }  // without answers: a recovering replica is silent
  void check_invariants() const;

 private:
  struct Query {
    raft::ReadRound read_round{};
    NodeId from{};
    std::uint64_t call_id = 0;
  };

  Core& core_;
  const HashCheck& hash_check_;
  std::deque<Query> open_;
};

}  // namespace rift::cp
