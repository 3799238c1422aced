// Transactions: a node's part in transactions across partitions (docs/design/transactions.md). It
// starts a Coordinator for each one that Router hands over, and runs their recovery. Used by Node
// on the shard's thread.
#pragma once

#include "node/txn/coordinator.h"
#include "node/txn/recovery.h"

namespace rift::node {

constexpr Duration txn_pause_max = std::chrono::seconds(5);

class Transactions {
 public:
  Transactions(Router& router, ShardLoop& loop, const MapFollower& map);

  void deliver() { shared_.calls.deliver(); }  // before each Router::flush()
  void tick();                                 // several times a second
  // For a backup: this node begins no attempt of a writing transaction across the keyspace's
  // partitions for `length`, at most txn_pause_max. Each call replaces the last one of `holder`, so
  // 0 ends its pause. A restart ends it too: the backup must check what it reads.
  void pause(KeyspaceId keyspace, std::uint64_t holder, Duration length);

  bool is_busy() const { return shared_.calls.is_busy(); }
  const NodeCounters& counters() const { return shared_.counters; }

 private:
  void begin(Request request, const topology::Keyspace& keyspace);

  const MapFollower& map_;
  Coordination shared_;
  TxnRecovery recovery_{shared_};
};

}  // namespace rift::node
