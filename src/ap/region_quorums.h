// The owners of one partition, grouped by region, and what LOCAL_MAJORITY and EACH_MAJORITY need of
// them. A value; Placement has one for the present owners and one for the next ones.
//
// `lost` are the owners that were given up, and whose writes the others may not have exchanged yet.
// Each enlarges the quorum of its region.
#pragma once

#include <algorithm>

#include "topology/loss.h"
#include "topology/regions.h"

namespace rift::ap {

class RegionQuorums {
 public:
  using Lost = std::span<const topology::LostOwner>;
  struct Shortfall {
    std::string_view region;  // empty: the owners of all regions together
    std::size_t counted = 0;
    std::size_t needed = 0;
  };

  RegionQuorums() = default;
  RegionQuorums(const topology::Catalog& catalog, const std::vector<NodeId>& owners, NodeId self)
      : each_(topology::by_region(catalog, owners)) {
    const auto own = each_.find(topology::region_of(catalog, self));
    // A move may take all replicas out of this region. Its writes must then reach a majority of the
    // next owners, where later reads and moves find them.
    local_ = own != each_.end() ? Groups{*own} : Groups{{"", owners}};
  }

  // The first region in which too few owners count; nothing if the level is met.
  std::optional<Shortfall> shortfall(Level level, const auto& is_counted, Lost lost = {}) const {
    for (const auto& [region, owners] : groups(level)) {
      const Shortfall found{region, count(owners, is_counted), majority_of(owners, count_lost_in(lost, region))};
      if (found.counted < found.needed) return found;
    }
    return std::nullopt;
  }
  std::size_t needed(Level level, Lost lost = {}) const {
    std::size_t sum = 0;
    for (const auto& [region, owners] : groups(level)) sum += majority_of(owners, count_lost_in(lost, region));
    return sum;
  }
  const std::vector<NodeId>& local() const { return local_.begin()->second; }
  bool is_local(NodeId node) const { return std::ranges::count(local(), node) > 0; }

  // Whether every local majority has a counted owner. A region with a single owner is exempt: its
  // level promises no more than ONE, and one dead node must not block a move.
  bool meets_every_majority(const auto& is_counted, Lost lost) const {
    return std::ranges::all_of(each_, [&](const auto& region) {
      const std::size_t full = region.second.size() + count_lost_in(lost, region.first);
      return full == 1 || count(region.second, is_counted) >= std::min(full - full / 2, region.second.size());
    });
  }

 private:
  using Groups = std::map<std::string, std::vector<NodeId>>;
  const Groups& groups(Level level) const { return level == Level::local_majority ? local_ : each_; }
  static std::size_t count(const std::vector<NodeId>& owners, const auto& is_counted) {
    return static_cast<std::size_t>(std::ranges::count_if(owners, is_counted));
  }
  static std::size_t majority_of(const std::vector<NodeId>& owners, std::size_t lost) {
    return std::min((owners.size() + lost) / 2 + 1, owners.size());
  }

  Groups each_;
  Groups local_;  // one entry
};

}  // namespace rift::ap
