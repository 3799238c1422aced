#include "node/map/map_upkeep.h"

#include "base/node_list.h"
#include "node/map/replica_factory.h"
#include "topology/changes.h"
#include "topology/loss.h"
#include "topology/moves.h"

namespace rift::node {

MapUpkeep::MapUpkeep(const Context& context, MapEditor& editor)
    : env_(context.env),
      options_(context.options),
      loop_(context.loop),
      map_(context.map),
      router_(context.router),
      editor_(editor) {}

void MapUpkeep::tick() {
  if (!map_.catalog() || router_.is_stopping()) return;
  clear_finished_evictions();
  if (!is_finishing_moves_) finish_moves();
  if (!is_ending_losses_) end_losses();
}

// Clears the evictions that are complete: the committed configuration of a leader on this node no
// longer names the old replica, so the evicted node may start a new one. The change names the
// node's disk too: if the map gets another one for the node meanwhile, the node stays evicted,
// because the group has not reported about that disk.
void MapUpkeep::clear_finished_evictions() {
  std::vector<topology::Departure> departures;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (partition.evicted.empty() || !loop_.runs(partition.id)) continue;
      for (const NodeId node : departed(keyspace.mode, *loop_.replica(partition.id), loop_.now().steady)) {
        const topology::Member* member = map_.catalog()->member(node);
        if (cleared_evictions_.emplace(partition.id, node).second)
          departures.push_back({partition.id, node, member != nullptr ? member->disk : DiskId()});
      }
    }
  }
  if (departures.empty()) return;
  editor_.edit([departures](const topology::Catalog& catalog) { return topology::readmit(catalog, departures); },
               [this, departures](const Result<topology::Catalog>&) {
                 for (const topology::Departure& departure : departures)
                   cleared_evictions_.erase({departure.partition, departure.node});
               });
}

// Ends the moves of ap partitions whose next owners all have the data, many in one change of the
// map.
void MapUpkeep::finish_moves() {
  std::vector<topology::Arrival> arrivals;
  bool has_queue = false;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      has_queue = has_queue || partition.is_move_queued;
      if (partition.next_owners.empty() || !loop_.runs(partition.id)) continue;
      if (const auto found = arrival(partition, *loop_.replica(partition.id))) arrivals.push_back(*found);
    }
  }
  // Every change of the map paces the moves. If a member has failed, no other change may come.
  const bool is_queue_due = has_queue && loop_.runs(topology::system_partition) &&
                            loop_.replica(topology::system_partition)->status().leader == options_.self &&
                            editor_.pace_moves(*map_.catalog()).epoch != map_.catalog()->epoch;
  if (arrivals.empty() && !is_queue_due) return;
  MARK(env_.recorder, "node.finishes_moves");
  if (has_queue) MARK(env_.recorder, "node.begins_queued_moves");
  is_finishing_moves_ = true;
  editor_.edit([arrivals](const topology::Catalog& catalog) { return topology::finish_moves(catalog, arrivals); },
               [this](const Result<topology::Catalog>&) { is_finishing_moves_ = false; });
}

// Records that the owners of ap partitions have resynced after a loss.
void MapUpkeep::end_losses() {
  std::vector<topology::Resynced> reports;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    if (keyspace.mode == Mode::cp) continue;
    for (const topology::Partition& partition : keyspace.partitions) {
      if (!holds(partition.owners, options_.self) || !loop_.hosts(partition.id)) continue;
      if (const auto report = resynced(*loop_.replica(partition.id))) reports.push_back(*report);
    }
  }
  if (reports.empty()) return;
  MARK(env_.recorder, "node.ends_losses");
  is_ending_losses_ = true;
  editor_.edit([reports](const topology::Catalog& catalog) { return topology::end_losses(catalog, reports); },
               [this](const Result<topology::Catalog>&) { is_ending_losses_ = false; });
}

void MapUpkeep::check_invariants() const {
  std::size_t edits = 0;
  if (!cleared_evictions_.empty()) ++edits;
  if (is_finishing_moves_) ++edits;
  if (is_ending_losses_) ++edits;
  ASSERT(edits <= editor_.open_edits());
}

}  // namespace rift::node
