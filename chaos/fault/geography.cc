#include "chaos/fault/geography.h"

#include <algorithm>

#include "base/node_list.h"

namespace rift::chaos::fault {

const std::string& Geography::region_of(NodeId node) const {
  static const std::string none;
  if (empty() || node == NodeId()) return none;
  for (const Region& region : regions) {
    if (holds(region.nodes, node)) return region.name;
  }
  return regions[(node.value() - 1) % regions.size()].name;
}

Duration Geography::round_trip(const std::string& a, const std::string& b) const {
  for (const auto& [ends, time] : round_trips) {
    if ((ends.first == a && ends.second == b) || (ends.first == b && ends.second == a)) return time;
  }
  return {};
}

Duration Geography::longest_round_trip() const {
  Duration longest{};
  for (const auto& [ends, time] : round_trips) longest = std::max(longest, time);
  return longest;
}

// Round figures for Virginia, Frankfurt and Singapore.
Geography three_continents(std::uint32_t nodes) {
  using std::chrono::milliseconds;
  Geography world{.regions = {{"us", {}}, {"eu", {}}, {"asia", {}}}};
  world.round_trips[{"us", "eu"}] = milliseconds(90);
  world.round_trips[{"eu", "asia"}] = milliseconds(160);
  world.round_trips[{"us", "asia"}] = milliseconds(220);
  for (std::uint32_t i = 0; i < nodes; ++i) world.regions[i * 3 / nodes].nodes.emplace_back(i + 1);
  return world;
}

}  // namespace rift::chaos::fault
