// Moves of partitions between members. A cp group follows its owners in the map by itself. An ap
// partition moves in two changes of the map. The first names Partition::next_owners: from then on a
// level must be met on the old and on the next owners, and the next ones fetch the data. The second
// makes them the owners. Pure; node writes the results into `_system`.
// If the first change only queues the move (pace_moves()), a further one begins it.
#pragma once

#include <functional>
#include <vector>

#include "topology/catalog.h"

namespace rift::topology {

// The owners that the partition has once its move, if any, is finished.
const std::vector<NodeId>& final_owners(const Partition& partition);
// The owners, and after them the next owners that are none yet.
std::vector<NodeId> holders_of(const Partition& partition);
// The number of owners of which a majority holds each write that was acknowledged at MAJORITY.
std::uint32_t full_copies_of(const Keyspace& keyspace, const Partition& partition);

// Whether `node` hosts a replica of the ap partition even if it is no owner: as a fallback replica,
// or because it may have been an owner. Then it has records to hand over, and tells coordinators
// with an old map that the partition has moved.
bool may_keep_copies(const Catalog& catalog, const Keyspace& keyspace, const Partition& partition, NodeId node);

// Gives the partition other owners. This replaces a move that is under way. `keyspace` must still
// have the number of copies from before the change.
void move_to(const Keyspace& keyspace, Partition& partition, std::vector<NodeId> owners);
// Makes the next owners fetch the data again, because one of the nodes has lost its disk.
void restart_move(Partition& partition);

// Returns `copies`. Errors: invalid, if there are fewer active members. But a cp keyspace that
// keeps its replication factor after a loss uses all the members that there are. With replicas
// per region, the same holds in each region, and `copies` must be their sum.
Result<std::uint32_t> copies_to_place(const Catalog& catalog, const Keyspace& keyspace, std::uint32_t copies);
// Gives each partition `copies` active owners, with as few moves as it takes. With Spread::even,
// also spreads them over the regions, and until no member has two more of the keyspace than another
// of its region. `keyspace` is part of `catalog`.
// Errors: those of copies_to_place().
enum class Spread : std::uint8_t { as_it_is, even };
Result<void> place_copies(const Catalog& catalog, Keyspace& keyspace, std::uint32_t copies, Spread spread);
// The partitions that are moving keep their owners. Those that have moved stay where they are.
// Replicas per region then name every region that keeps data.
void abort_moves(const Catalog& catalog, Keyspace& keyspace);

// A moving partition has more replicas to write and to ask, so only a few move at a time. Queues
// the moves that `changed` has added to `before` beyond that number, and begins queued ones.
//
// `is_ready` tells whether a member is reachable, has disk space and knows of queued moves. Unless
// all are, every move begins: one that is stuck must not hold up the others.
constexpr std::size_t concurrent_moves_min = 4;
Catalog pace_moves(const Catalog& before, Catalog changed, const std::function<bool(NodeId)>& is_ready);

// Reports that every next owner of the partition has the data.
struct Arrival {
  PartitionId partition{};
  std::uint32_t placement = 0;  // of the move
  friend auto operator<=>(const Arrival&, const Arrival&) = default;
};
// Ends the moves. Skips one that was aborted or replaced since. Returns the same catalog if there
// is nothing to change.
Catalog finish_moves(const Catalog& catalog, const std::vector<Arrival>& arrivals);

}  // namespace rift::topology
