// When the links were cut and healed in one run, and which nodes were on which side, as the
// checkers need it. These are the times at which things had happened, not the schedule
// (chaos/fault). chaos/live and chaos/run fill it in. If a fault cuts no link, `cut` and `heal` are
// its begin and end, and the nodes that it hits (killed, paused, slow, with a wrong clock) can be
// the minority.
#pragma once

#include <algorithm>
#include <vector>

#include "chaos/check/history.h"

namespace rift::chaos::check {

// The time after the cut and after each other change in which a missing answer does not count. It
// covers a failover, 1 s and six round trips, and one split vote, 1 s and four more.
constexpr Duration grace_after(Duration round_trip) { return std::chrono::milliseconds(2500) + 10 * round_trip; }

struct NodeSpan {
  NodeId node{};
  Time from{};
  Time to{};
};

struct Timeline {
  Time start{};
  Time cut{};   // the time at which the last link had been cut
  Time heal{};  // when the first link was restored
  Time end{};   // when the load had stopped
  // Other disturbances, such as kills and pauses. A grace period follows each.
  std::vector<Time> changes{};
  std::vector<NodeId> majority{};
  std::vector<NodeId> minority{};
  // When each node of the minority was set apart. With several faults, that is not all the time
  // from `cut` to `heal`. Empty: it is.
  std::vector<NodeSpan> apart{};
  Duration round_trip{};  // the longest between two regions

  Duration grace() const { return grace_after(round_trip); }
  Side side_of(NodeId node) const {
    if (std::find(majority.begin(), majority.end(), node) != majority.end()) return Side::majority;
    return std::find(minority.begin(), minority.end(), node) != minority.end() ? Side::minority : Side::none;
  }
  bool is_cut_at(Time time) const { return time >= cut && time < heal; }
  // Whether the node was apart from the other side for all of this time.
  bool is_apart(NodeId node, Time from, Time to) const {
    const bool is_minority = side_of(node) == Side::minority;
    if (apart.empty()) return from >= cut && to < heal;
    return std::any_of(apart.begin(), apart.end(), [&](const NodeSpan& span) {
      return (span.node == node || !is_minority) && from >= span.from && to < span.to;
    });
  }
  std::vector<NodeId> nodes() const {
    std::vector<NodeId> all = majority;
    all.insert(all.end(), minority.begin(), minority.end());
    std::sort(all.begin(), all.end());
    return all;
  }
};

}  // namespace rift::chaos::check
