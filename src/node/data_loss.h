// What a node does after its store has lost durable batches. The engine leaves one record of the
// loss (engine.h, Options::data_loss). Here it becomes a mark on every replica on this disk. Then
// cp replicas recover as cp/repair/repair.h describes, and ap replicas by a resync
// (ap/repair/resync.h).
//
// The lost batches may have held whole replicas. So this disk may have forgotten an earlier replica
// of any partition, until the node's own replica of `_system` has recovered. The map that it then
// holds was committed after this start: partitions from its next_partition on are created later and
// cannot have been forgotten. Called by Node and the replica factory.
#pragma once

#include "base/ids.h"
#include "env/storage.h"
#include "replica/turn.h"
#include "topology/catalog.h"

namespace rift::node {

// The key of the engine's record in Table::meta.
std::string data_loss_key();

// Returns true if the store has lost data. The batch then holds the marks, and erases the engine's
// record. The caller must skip numbers: those that follow the ones on this disk may be in use.
Result<bool> take_data_loss(env::Reader& reader, env::WriteBatch& batch);
// Where the engine lists the ranges of ap keys that it could not salvage (Options::salvage).
std::string gap_prefix();
// The keys of the ap partitions that `self` alone owns.
std::vector<env::Range> only_copies(const topology::Catalog& catalog, NodeId self);
// Marks the ap replicas that had keys in those ranges, and erases the list.
Result<void> take_gaps(env::Reader& reader, env::WriteBatch& batch);
// True if this disk may have forgotten an earlier replica of the partition. Then a new one must
// begin as recovering, because the earlier one may have voted or acknowledged writes.
Result<bool> may_be_forgotten(PartitionId partition, Turn& turn);
// True while that may be so for every partition: after a data loss, until set_forgotten_limit().
Result<bool> lacks_forgotten_limit(Turn& turn);
// From now on, only partitions below this one may be forgotten. Call it once `_system` has
// recovered, with the next_partition of its map.
void set_forgotten_limit(PartitionId next_partition, Turn& turn);

}  // namespace rift::node
