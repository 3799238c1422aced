// Where the nodes of a test cluster are: their regions, and the round trips between those. This is
// the baseline of the network. Faults add to it, and a heal keeps it. Clients are at their node.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace rift::chaos::fault {

struct Region {
  std::string name;
  std::vector<NodeId> nodes;
  friend bool operator==(const Region&, const Region&) = default;
};

struct Geography {
  std::vector<Region> regions{};  // empty: the cluster has none
  // Between two regions, in either order. A missing pair has no delay.
  std::map<std::pair<std::string, std::string>, Duration> round_trips{};

  bool empty() const { return regions.empty(); }
  // Nodes that no region lists, because they join later, go to the regions in turn. Empty for
  // NodeId(), and if there are no regions.
  const std::string& region_of(NodeId node) const;
  Duration round_trip(const std::string& a, const std::string& b) const;
  Duration one_way(NodeId from, NodeId to) const { return round_trip(region_of(from), region_of(to)) / 2; }
  Duration longest_round_trip() const;
  friend bool operator==(const Geography&, const Geography&) = default;
};

// The regions us, eu and asia, each with a third of the nodes; n1 is in us. `nodes` is at least 3.
Geography three_continents(std::uint32_t nodes);

}  // namespace rift::chaos::fault
