// The usual round trip to each member of another region, from pings. It is a median, so that one
// late answer changes no timer. Pure; used by Liveness.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "base/limits.h"
#include "topology/regions.h"

namespace rift::node {

class RoundTrips {
 public:
  static constexpr std::size_t samples_max = 5;

  void set_members(const topology::Catalog& map, NodeId self) {
    std::map<NodeId, std::vector<Duration>> distant;
    const bool has_regions = topology::has_regions(map);
    for (const auto& [node, member] : map.members) {
      if (has_regions && member.region != topology::region_of(map, self)) distant[node] = std::move(samples_[node]);
    }
    samples_ = std::move(distant);
    std::erase_if(usual_, [this](const auto& entry) { return !samples_.contains(entry.first); });
  }

  // Returns true if usual() has changed. Small changes are ignored: each wakes every replica.
  bool note(NodeId peer, Duration round_trip) {
    const auto found = samples_.find(peer);
    if (found == samples_.end()) return false;
    std::vector<Duration>& samples = found->second;
    if (samples.size() == samples_max) samples.erase(samples.begin());
    samples.push_back(std::min(round_trip, limits::round_trip_max));
    std::vector<Duration> sorted = samples;
    std::ranges::sort(sorted);
    const Duration median = sorted[(sorted.size() - 1) / 2];
    Duration& usual = usual_[peer];
    if (std::chrono::abs(median - usual) <= std::max<Duration>(usual / 8, std::chrono::milliseconds(3))) return false;
    usual = median;
    return true;
  }

  const std::map<NodeId, Duration>& usual() const { return usual_; }

 private:
  std::map<NodeId, std::vector<Duration>> samples_;  // oldest first
  std::map<NodeId, Duration> usual_;
};

}  // namespace rift::node
