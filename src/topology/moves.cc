#include "topology/moves.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/node_list.h"
#include "topology/owners.h"

namespace rift::topology {
namespace {

using Nodes = std::vector<NodeId>;

// The owners that the partitions of one keyspace are to get.
class Plan {
 public:
  Plan(const Catalog& catalog, const Keyspace& keyspace) : members_(active_members(catalog)) {
    for (const auto& [name, other] : catalog.keyspaces) {
      if (other.id == system_keyspace) continue;
      for (const Partition& partition : other.partitions) {
        for (const NodeId owner : final_owners(partition))
          ++(other.id == keyspace.id ? loads_[owner].here : loads_[owner].elsewhere);
      }
    }
    for (const Partition& partition : keyspace.partitions) owners_.push_back(final_owners(partition));
  }

  // A substitute takes the position of the owner that goes, so that first owners stay spread.
  void set_copies(std::size_t copies) {
    for (Nodes& owners : owners_) {
      while (owners.size() > copies) remove(owners, most_dispensable(owners));
      for (NodeId& owner : owners) {
        if (!holds(members_, owner)) replace(owner, least_loaded(owners));
      }
      while (owners.size() < copies) {
        const NodeId added = least_loaded(owners);
        replace(owners.emplace_back(), added);
      }
    }
  }

  void spread() {
    while (true) {
      const NodeId from = *std::max_element(members_.begin(), members_.end(), by_load());
      const NodeId to = least_loaded({});
      if (loads_[from].here <= loads_[to].here + 1) return;
      // `from` owns more partitions than `to`, so one of them lacks `to`.
      Nodes& owners = *std::find_if(owners_.begin(), owners_.end(),
                                    [&](const Nodes& each) { return holds(each, from) && !holds(each, to); });
      replace(*std::find(owners.begin(), owners.end(), from), to);
    }
  }

  const Nodes& owners(std::size_t partition) const { return owners_[partition]; }

 private:
  struct Load {  // in copies
    std::size_t here = 0;
    std::size_t elsewhere = 0;
    friend auto operator<=>(const Load&, const Load&) = default;
  };
  struct ByLoad {
    std::map<NodeId, Load>& loads;
    bool operator()(NodeId a, NodeId b) const { return loads[a] < loads[b]; }
  };
  ByLoad by_load() { return {loads_}; }

  NodeId least_loaded(const Nodes& except) {
    Nodes others = members_;
    std::erase_if(others, [&](NodeId node) { return holds(except, node); });
    return *std::min_element(others.begin(), others.end(), by_load());
  }
  NodeId most_dispensable(const Nodes& owners) {
    const auto gone = std::find_if(owners.begin(), owners.end(), [&](NodeId node) { return !holds(members_, node); });
    return gone != owners.end() ? *gone : *std::max_element(owners.rbegin(), owners.rend(), by_load());
  }
  void remove(Nodes& owners, NodeId node) {
    std::erase(owners, node);
    --loads_[node].here;
  }
  void replace(NodeId& owner, NodeId substitute) {
    if (owner != NodeId()) --loads_[owner].here;
    ++loads_[substitute].here;
    owner = substitute;
  }

  Nodes members_;  // the active ones
  std::map<NodeId, Load> loads_;
  std::vector<Nodes> owners_;  // by partition
};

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
  partition.full_copies = full_copies_of(keyspace, partition);
  ++partition.placement;
  partition.next_owners = owners == partition.owners ? Nodes() : std::move(owners);
}

void restart_move(Partition& partition) {
  if (!partition.next_owners.empty()) ++partition.placement;
}

Result<void> place_copies(const Catalog& catalog, Keyspace& keyspace, std::uint32_t copies, Spread spread) {
  if (const auto nodes = active_members(catalog).size(); copies > nodes)
    return fail(Code::invalid,
                fmt::format("replication factor {} needs {} nodes, but the cluster has {}", copies, copies, nodes));
  Plan plan(catalog, keyspace);
  plan.set_copies(copies);
  if (spread == Spread::even) plan.spread();
  for (std::size_t i = 0; i < keyspace.partitions.size(); ++i) {
    Partition& partition = keyspace.partitions[i];
    move_to(keyspace, partition, plan.owners(i));
    // An accepted loss has left it with as many owners as are wanted now.
    if (keyspace.mode == Mode::ap && copies != keyspace.copies && partition.full_copies == 0) {
      partition.full_copies = keyspace.copies;
      ++partition.placement;
    }
  }
  keyspace.copies = copies;
  return {};
}

void abort_moves(Keyspace& keyspace) {
  std::size_t copies = 0;
  for (Partition& partition : keyspace.partitions) {
    if (partition.next_owners.empty()) continue;
    // Otherwise the move was no change of the number of copies, and that stays.
    if (partition.full_copies != keyspace.copies) copies = std::max<std::size_t>(copies, partition.full_copies);
    move_to(keyspace, partition, partition.owners);
  }
  if (copies != 0) keyspace.copies = static_cast<std::uint32_t>(copies);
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
      ++partition.placement;
      result.epoch = MapEpoch(catalog.epoch.value() + 1);
    }
  }
  return result;
}

}  // namespace rift::topology
