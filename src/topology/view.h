// What a node currently knows about the cluster: the catalog that it has applied, which members
// answer pings, and whether its own clock is wrong. A View is immutable; on every change, node
// passes a new one to all replicas. Reachability chooses routes and hints, and never changes
// ownership.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "topology/catalog.h"

namespace rift::topology {

// This node's wall clock differs from the others', so the node must not stamp writes with it.
struct ClockSkew {
  // Relative to the median of the members that were heard; negative: behind.
  std::chrono::milliseconds ahead{};
  // The members from which it differs by more than the drift bound; sorted.
  std::vector<NodeId> of;
  friend bool operator==(const ClockSkew&, const ClockSkew&) = default;
};
std::string to_string(const ClockSkew& skew);  // "60.000 s ahead of n2, n3"

// The time by which ap versions are stamped after the wall clocks of most members were set back
// (node/peers/stamp_time.h). By those clocks, writes would be refused, or lose to earlier ones.
// This time runs slower than real time, so that the clocks catch up with it, and never goes back.
struct StampLead {
  static constexpr int loses_one_in = 10;
  std::chrono::milliseconds lead{};  // this time minus the node's steady clock, at `since`
  Time since{};                      // by the steady clock
  WallTime time(Time steady) const {
    const Duration lost = (steady - since) / loses_one_in;
    return WallTime(std::chrono::floor<std::chrono::milliseconds>(steady.time_since_epoch() - lost) + lead);
  }
  friend bool operator==(const StampLead&, const StampLead&) = default;
};

struct View {
  std::shared_ptr<const Catalog> catalog;
  NodeId self;
  std::vector<NodeId> reachable;  // sorted; self included
  std::set<NodeId> full = {};     // other nodes whose disks have no room for puts
  // Other nodes that do not reach every member which this node reaches.
  std::set<NodeId> worse_connected = {};
  std::optional<ClockSkew> clock_skew = std::nullopt;
  // Set while the members' wall clocks are behind the stamps.
  std::optional<StampLead> stamp_lead = std::nullopt;
  // A majority of the members has answered, and this node's clock is not behind theirs.
  bool is_clock_checked = true;
  // The usual round trips to the members of other regions. Timers that wait for them grow by these.
  std::map<NodeId, Duration> round_trips = {};
  std::set<NodeId> hanging = {};  // other nodes whose disks hang
  // The version of wire/protocol.h that every member speaks, now and from now on.
  std::uint32_t protocol = 0;

  Duration round_trip(NodeId node) const {
    const auto found = round_trips.find(node);
    return found != round_trips.end() ? found->second : Duration();
  }
  Duration longest_round_trip(const std::vector<NodeId>& nodes) const {
    Duration longest{};
    for (const NodeId node : nodes) longest = std::max(longest, round_trip(node));
    return longest;
  }

  // The time by which versions of ap keyspaces are stamped (node/peers/stamp_time.h). Stamp no
  // write with it while clock_skew is set, whether or not there is a stamp_lead.
  WallTime stamp_time(const Now& now) const { return stamp_lead ? stamp_lead->time(now.steady) : now.wall; }
  bool reaches(NodeId node) const { return std::binary_search(reachable.begin(), reachable.end(), node); }
  std::size_t count_reachable(const std::vector<NodeId>& nodes) const {
    return static_cast<std::size_t>(std::count_if(nodes.begin(), nodes.end(), [this](NodeId n) { return reaches(n); }));
  }
};

using ViewPtr = std::shared_ptr<const View>;

}  // namespace rift::topology
