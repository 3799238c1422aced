#include "topology/moves.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/node_list.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::topology {
namespace {

using Nodes = std::vector<NodeId>;

// Gives each region the most replicas that a partition has there.
void adopt_present_shares(const Catalog& catalog, Keyspace& keyspace) {
  RegionCopies present;
  for (Partition& partition : keyspace.partitions) {
    for (const auto& [region, owners] : by_region(catalog, partition.owners)) {
      auto share = std::ranges::find(present, region, &RegionShare::region);
      if (share == present.end()) share = present.insert(share, {.region = region});
      share->copies = std::max(share->copies, static_cast<std::uint32_t>(owners.size()));
    }
    if (partition.full_copies != 0) continue;
    partition.full_copies = keyspace.copies;
    ++partition.placement;
  }
  keyspace.copies = total_of(present);
  keyspace.region_copies = std::move(present);
}

bool exceeds_shares(const Catalog& catalog, const Keyspace& keyspace) {
  return std::ranges::any_of(keyspace.partitions, [&](const Partition& partition) {
    return std::ranges::any_of(by_region(catalog, partition.owners), [&](const auto& region) {
      return region.second.size() > copies_in(keyspace.region_copies, region.first);
    });
  });
}

}  // namespace

const Nodes& final_owners(const Partition& partition) {
  return partition.next_owners.empty() ? partition.owners : partition.next_owners;
}

Nodes holders_of(const Partition& partition) {
  Nodes holders = partition.owners;
  for (const NodeId node : partition.next_owners) {
    if (!holds(holders, node)) holders.push_back(node);
  }
  return holders;
}

std::uint32_t full_copies_of(const Keyspace& keyspace, const Partition& partition) {
  if (partition.resynced_copies != 0) return partition.resynced_copies;
  return partition.full_copies != 0 ? partition.full_copies : keyspace.copies;
}

bool may_keep_copies(const Catalog& catalog, const Keyspace& keyspace, const Partition& partition, NodeId node) {
  const Member* member = catalog.member(node);
  return may_be_fallback(catalog, keyspace, node) ||
         (partition.placement > 0 && member != nullptr && member->state != MemberState::lost);
}

void move_to(const Keyspace& keyspace, Partition& partition, Nodes owners) {
  if (keyspace.mode == Mode::cp) {
    partition.owners = std::move(owners);
    return;
  }
  if (owners == final_owners(partition)) return;
  if (partition.full_copies == 0) partition.full_copies = keyspace.copies;
  ++partition.placement;
  partition.next_owners = owners == partition.owners ? Nodes() : std::move(owners);
}

void restart_move(Partition& partition) {
  if (!partition.next_owners.empty()) ++partition.placement;
}

void abort_moves(const Catalog& catalog, Keyspace& keyspace) {
  std::size_t copies = 0;
  for (Partition& partition : keyspace.partitions) {
    if (partition.next_owners.empty()) continue;
    // Otherwise the move was no change of the number of copies, and that stays.
    if (partition.full_copies != keyspace.copies && full_copies_of(keyspace, partition) != keyspace.copies)
      copies = std::max<std::size_t>(copies, partition.full_copies);
    move_to(keyspace, partition, partition.owners);
  }
  if (keyspace.region_copies.empty()) {
    if (copies != 0) keyspace.copies = static_cast<std::uint32_t>(copies);
  } else if (copies != 0 || exceeds_shares(catalog, keyspace)) {
    adopt_present_shares(catalog, keyspace);
  }
}

Catalog pace_moves(const Catalog& before, Catalog changed, const std::function<bool(NodeId)>& is_ready) {
  std::set<PartitionId> begun;
  for (const auto& [name, keyspace] : before.keyspaces) {
    for (const Partition& partition : keyspace.partitions) {
      if (!partition.next_owners.empty() && !partition.is_move_queued) begun.insert(partition.id);
    }
  }
  std::size_t moving = 0;
  std::vector<Partition*> queue;
  for (auto& [name, keyspace] : changed.keyspaces) {
    for (Partition& partition : keyspace.partitions) {
      if (partition.next_owners.empty()) {
        partition.is_move_queued = false;
      } else if (begun.contains(partition.id)) {
        ++moving;
      } else {
        queue.push_back(&partition);
      }
    }
  }
  const bool may_queue = std::ranges::all_of(changed.members, [&](const auto& member) {
    return member.second.state == MemberState::lost || is_ready(member.first);
  });
  const std::size_t moving_max = std::max(concurrent_moves_min, changed.members.size() / 2);
  for (Partition* partition : queue) {
    const bool waits = may_queue && moving++ >= moving_max;
    if (!std::exchange(partition->is_move_queued, waits) || waits) continue;
    ++partition->placement;
    changed.epoch = std::max(changed.epoch, MapEpoch(before.epoch.value() + 1));
  }
  return changed;
}

Catalog finish_moves(const Catalog& catalog, const std::vector<Arrival>& arrivals) {
  Catalog result = catalog;
  for (auto& [name, keyspace] : result.keyspaces) {
    for (Partition& partition : keyspace.partitions) {
      const Arrival arrival{.partition = partition.id, .placement = partition.placement};
      const bool has_arrived = std::find(arrivals.begin(), arrivals.end(), arrival) != arrivals.end();
      if (!has_arrived || partition.next_owners.empty()) continue;
      partition.owners = std::exchange(partition.next_owners, {});
      partition.full_copies = static_cast<std::uint32_t>(partition.owners.size());
      partition.lost.clear();
      partition.resynced_copies = 0;
      ++partition.placement;
      result.epoch = MapEpoch(catalog.epoch.value() + 1);
    }
  }
  return result;
}

}  // namespace rift::topology
