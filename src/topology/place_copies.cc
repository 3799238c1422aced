// The part of moves.h that chooses new owners for all partitions of a keyspace.
#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/node_list.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::topology {
namespace {

using Nodes = std::vector<NodeId>;

// The owners that the partitions of one keyspace are to get.
class Plan {
 public:
  Plan(const Catalog& catalog, const Keyspace& keyspace)
      : catalog_(catalog), keyspace_(keyspace), members_(active_members(catalog)) {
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
      if (!keyspace_.region_copies.empty()) remove_beyond_shares(owners);
      while (owners.size() > copies) remove(owners, most_dispensable(owners));
      for (NodeId& owner : owners) {
        if (!holds(members_, owner)) replace(owner, best_addition(owners));
      }
      while (owners.size() < copies) {
        const NodeId added = best_addition(owners);
        replace(owners.emplace_back(), added);
      }
    }
  }

  void spread() {
    while (true) {
      const NodeId from = *std::max_element(members_.begin(), members_.end(), by_load());
      const NodeId to = best_addition({});
      if (loads_[from].here <= loads_[to].here + 1) return;
      // `from` owns more partitions than `to`, so one of them lacks `to`.
      Nodes& owners = *std::find_if(owners_.begin(), owners_.end(),
                                    [&](const Nodes& each) { return holds(each, from) && !holds(each, to); });
      replace(*std::find(owners.begin(), owners.end(), from), to);
    }
  }

  // Each replacement lowers the crowding, or else evens out the load, so this ends.
  void spread_over_regions() {
    const auto improve_any = [this](auto is_gain) {
      bool has_improved = false;
      for (Nodes& owners : owners_) has_improved = improve(owners, is_gain) || has_improved;
      return has_improved;
    };
    while (improve_any([](NodeId, NodeId) { return false; })) continue;
    while (improve_any([this](NodeId from, NodeId to) { return loads_[from].here > loads_[to].here + 1; })) continue;
  }

  // Puts an owner in the leader region first. With Spread::even, one that leads few partitions.
  void choose_leaders(Spread spread) {
    std::map<NodeId, std::size_t> leads;
    for (Nodes& owners : owners_) {
      put_leader_first(catalog_, keyspace_.leader_region, owners);
      ++leads[owners.front()];
    }
    for (bool has_changed = spread == Spread::even; std::exchange(has_changed, false);) {
      for (Nodes& owners : owners_) {
        for (NodeId& other : owners) {
          if (leads[other] + 1 >= leads[owners.front()] || crowding({other}) > crowding({owners.front()})) continue;
          --leads[owners.front()];
          ++leads[other];
          std::swap(owners.front(), other);
          has_changed = true;
        }
      }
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

  // Of these owners, after one has left and one has come; 0: none.
  Crowding crowding(Nodes owners, NodeId leaver = NodeId(), NodeId newcomer = NodeId()) const {
    std::erase(owners, leaver);
    owners.push_back(newcomer);
    return crowding_of(catalog_, keyspace_.leader_region, owners);
  }
  // 0: every member is an owner.
  NodeId best_addition(Nodes owners, NodeId leaver = NodeId()) {
    Nodes candidates = members_;
    std::erase(candidates, leaver);
    std::erase(owners, leaver);
    const Nodes best = least_crowding(catalog_, keyspace_, owners, std::move(candidates));
    return best.empty() ? NodeId() : std::ranges::min(best, by_load());
  }
  NodeId most_dispensable(const Nodes& owners) {
    const auto gone = std::find_if(owners.begin(), owners.end(), [&](NodeId node) { return !holds(members_, node); });
    if (gone != owners.end()) return *gone;
    return *std::max_element(owners.rbegin(), owners.rend(), [&](NodeId a, NodeId b) {
      return std::pair(crowding(owners, b), loads_[a]) < std::pair(crowding(owners, a), loads_[b]);
    });
  }
  // The busiest go first.
  void remove_beyond_shares(Nodes& owners) {
    Nodes leavers = owners;
    std::stable_sort(leavers.begin(), leavers.end(), by_load());
    for (auto owner = leavers.rbegin(); owner != leavers.rend(); ++owner) {
      if (holds(members_, *owner) && room_beside(catalog_, keyspace_, owners, *owner) < 0) remove(owners, *owner);
    }
  }
  // Replaces one owner if that lowers the crowding, or keeps it and `is_gain`. Busy ones go first.
  bool improve(Nodes& owners, const auto& is_gain) {
    Nodes leavers = owners;
    std::stable_sort(leavers.begin(), leavers.end(), by_load());
    for (auto from = leavers.rbegin(); from != leavers.rend(); ++from) {
      const NodeId to = best_addition(owners, *from);
      if (to == NodeId()) continue;
      const auto change = crowding(owners, *from, to) <=> crowding(owners);
      if (change > 0 || (change == 0 && !is_gain(*from, to))) continue;
      replace(*std::ranges::find(owners, *from), to);
      return true;
    }
    return false;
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

  const Catalog& catalog_;
  const Keyspace& keyspace_;
  Nodes members_;  // the active ones
  std::map<NodeId, Load> loads_;
  std::vector<Nodes> owners_;  // by partition
};

}  // namespace

Result<std::uint32_t> copies_to_place(const Catalog& catalog, const Keyspace& keyspace, std::uint32_t copies) {
  if (!keyspace.region_copies.empty()) {
    const std::uint32_t possible = total_of(reduced_to_members(catalog, keyspace.region_copies));
    if (keyspace.mode == Mode::ap || possible == 0) TRY(check_regions_can_hold(catalog, keyspace.region_copies));
    return possible;
  }
  const auto nodes = static_cast<std::uint32_t>(active_members(catalog).size());
  if (copies <= nodes || (keyspace.mode == Mode::cp && copies == keyspace.copies)) return std::min(copies, nodes);
  return fail(Code::invalid,
              fmt::format("replication factor {} needs {} nodes, but the cluster has {}", copies, copies, nodes));
}

Result<void> place_copies(const Catalog& catalog, Keyspace& keyspace, std::uint32_t copies, Spread spread) {
  const std::uint32_t placed = TRY(copies_to_place(catalog, keyspace, copies));
  Plan plan(catalog, keyspace);
  plan.set_copies(placed);
  if (spread == Spread::even) has_regions(catalog) ? plan.spread_over_regions() : plan.spread();
  if (keyspace.mode == Mode::cp && has_regions(catalog)) plan.choose_leaders(spread);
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

}  // namespace rift::topology
