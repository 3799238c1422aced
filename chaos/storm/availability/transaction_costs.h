// What transactions across partitions may cost a healthy cluster: bytes of commit records, and
// copies that a client sends.
#pragma once

#include "chaos/storm/availability/audit.h"

namespace rift::chaos::storm {

// Creates a keyspace of many partitions, and runs the world. Returns the first broken limit.
// `fills_records` also runs enough transactions to reach the limit of a partition's commit records.
Result<void> check_transaction_costs(sim::Cluster& cluster, Audit& audit, NodeId through, bool fills_records);

}  // namespace rift::chaos::storm
