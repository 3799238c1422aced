// TxnRecovery: ends the transactions that their coordinators have left open, in the partitions that
// this node leads. For an overdue intent, it asks the home partition. An overdue decision it
// delivers to the writers. Time only decides when: each step is safe at any moment, also beside a
// coordinator that still runs. Used on the shard's thread.
#pragma once

#include <set>

#include "node/txn/coordinator.h"

namespace rift::node {

class TxnRecovery {
 public:
  explicit TxnRecovery(Coordination& shared) : shared_(shared) {}
  // Call it several times a second. What fails is tried again then.
  void tick(const topology::Catalog& catalog);

 private:
  using Task = std::pair<PartitionId, wire::TxnId>;
  void end_intent(const std::string& keyspace, const Task& task, const wire::TxnRecord& intent);
  void deliver_decision(const std::string& keyspace, const Task& task, const wire::TxnRecord& decision);
  Time deadline() const;

  Coordination& shared_;
  std::set<Task> running_;
  std::map<Task, std::size_t> delivered_;  // of a decision: the participants that need it no more
};

}  // namespace rift::node
